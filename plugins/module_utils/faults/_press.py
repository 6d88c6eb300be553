# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pressure made by the load program: on memory, processors, a disk and tasks."""

from __future__ import annotations

import math
import shutil
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar, Optional

from ..linux import own_limits
from . import _load
from .disk_fill import HOSTS, MEMORY, is_hosts, mount_at

# When a target counts as reached: within so many percent of the limit, or at this share of the target.
MEMORY_TOLERANCE, SHARE_OF_TARGET = 5.0, 0.8
# How far the testbed's own load may exceed its target, in percent of the limit.
CPU_TOLERANCE = 10.0
# How far the number of tasks left may be off, as other tasks start and end.
PIDS_TOLERANCE = 8
NO_LIMIT = (
    "resource: this container has no {0} limit of its own, and the fault would harm the host; allowed: a "
    "node with a limit (docs/reference/cluster.md, resource_limits), a machine"
)


class Press:
    """Pressure on one resource by a child of the agent; `name` marks the child's processes."""

    # See `Fault.evidence_kind`.
    evidence_kind: ClassVar[str] = "seen"

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        self.name, self.program = name, program
        self.end_s = time.monotonic() + left_s
        self.child: Optional[_load.Child] = None
        self.began_s = 0.0

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Return why this node cannot apply this pressure, empty if it can."""
        return []

    def before(self) -> dict[str, Any]:
        """Return what `revert` needs besides the name."""
        return {}

    def job(self) -> dict[str, Any]:
        """Return the job for the load program."""
        raise NotImplementedError

    def apply(self) -> None:
        """Start the load program; raises RuntimeError if it ends at once."""
        self.measure_before()
        self.began_s = time.monotonic()
        self._begin_child().await_word(min(_load.READY_S, self.left_s))

    @property
    def left_s(self) -> float:
        """Seconds until the fault's lease expires; a child that starts later gets only the rest."""
        return max(self.end_s - time.monotonic(), 0.0)

    def _begin_child(self) -> _load.Child:
        self.child = _load.Child(self.name, {**self.job(), "left_s": self.left_s})
        return self.child

    def measure_before(self) -> None:
        """Measure the resource before the pressure starts."""

    def observe(self) -> None:
        """Take one sample."""

    def figures(self) -> dict[str, Any]:
        """Return `effective` and the measurements."""
        raise NotImplementedError

    def evidence(self) -> dict[str, Any]:
        """Return `present` (the child is running), `effective` and the measurements."""
        return {"present": self.child is not None and self.child.alive, **self.figures()}

    @staticmethod
    def revert(undo: Mapping[str, Any]) -> None:
        """Kill every process of the fault."""
        _load.kill_marked(undo["name"])

    def latest_figures(self) -> dict[int, dict[str, Any]]:
        """Return the latest measurements of the child's workers."""
        return self.child.listen() if self.child is not None else {}


class MemoryPress(Press):
    """Holds the node's memory usage at a percentage of its limit."""

    evidence_kind: ClassVar[str] = "level"

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.limit = own_limits.memory_limit() or 0
        self.target = float(program["target"])
        self.used_before = self.kills = 0
        self.begun_again = self.held_most = 0
        self.seen: list[float] = []

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that the node has a memory limit, can measure its usage, and is below the target."""
        limit, used = own_limits.memory_limit(), own_limits.memory_used()
        if limit is None:
            return [NO_LIMIT.format("memory")]
        if used is None:
            return ["resource: this node cannot see how much memory it uses; allowed: a node that can"]
        percent = 100 * used / max(limit, 1)
        # What another memory fault holds is freed when that fault ends; this one then takes over.
        if percent >= program["target"] and not _load.marked():
            return [
                f"target: given {program['target']:g}, but {percent:.1f} percent are already used; allowed: "
                "more than that"
            ]
        return []

    def measure_before(self) -> None:
        """Record the memory usage and the kernel's count of OOM kills."""
        self.used_before = own_limits.memory_used() or 0
        self.kills = own_limits.oom_kills() or 0

    def job(self) -> dict[str, Any]:
        """Return the job, with the bytes that the node should use."""
        return {"resource": "memory", "bytes": int(self.limit * self.target / 100)}

    def observe(self) -> None:
        """Sample the usage; restart the child if the kernel has killed it."""
        self.seen.append(self._percent(own_limits.memory_used() or 0))
        kills = own_limits.oom_kills() or 0
        if kills > self.kills and self.child is not None and not self.child.alive:
            self.child.end()
            self._begin_child()  # not awaited, as the fault must end on time
            self.begun_again += 1
        self.kills = kills

    def _percent(self, used: int) -> float:
        return round(100 * used / max(self.limit, 1), 2)

    def figures(self) -> dict[str, Any]:
        """Return how much of the limit is used, and how much of that the child holds."""
        used = own_limits.memory_used() or 0
        held = sum(each["held"] for each in self.latest_figures().values())
        self.held_most = max(self.held_most, held)
        return {
            # If the node reaches the target without the child, that is not this fault's effect.
            "effective": self.held_most > 0 and self._percent(used) >= self.target - MEMORY_TOLERANCE,
            "target_percent": self.target,
            "percent": self._percent(used),
            "percent_before": self._percent(self.used_before),
            "percent_seen": {"lowest": min(self.seen), "highest": max(self.seen)} if self.seen else {},
            "used": used,
            "used_before": self.used_before,
            "limit": self.limit,
            "held": held,
            "holder_killed_by_kernel": self.begun_again,
            "stalled_percent": own_limits.stalled("memory"),
        }


class CpuPress(Press):
    """Loads the processors to a percentage of the node's limit."""

    evidence_kind: ClassVar[str] = "sum"

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.limit = own_limits.cpu_limit() or 0.0
        self.target = float(program["target"])
        self.workers = workers_of(self.limit, program.get("workers"))
        self.used_before: Optional[float] = None

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check for stress-ng, a processor limit and, for a target below 100, a measurable usage."""
        reasons = [] if shutil.which("stress-ng") else ["resource: stress-ng is not installed on this node"]
        if program["target"] < 100 and own_limits.cpu_used_s() is None:
            reasons.append(
                f"target: given {program['target']:g}, but this node cannot see how much processor time it "
                "uses; allowed: 100"
            )
        return reasons + ([NO_LIMIT.format("processor")] if own_limits.cpu_limit() is None else [])

    def measure_before(self) -> None:
        """Record the processor time used so far."""
        self.used_before = own_limits.cpu_used_s()

    def job(self) -> dict[str, Any]:
        """Return the job, with the number of workers and the processors that the node should use."""
        return {"resource": "cpu", "workers": self.workers, "processors": self.target * self.limit / 100}

    def figures(self) -> dict[str, Any]:
        """Return the load since the start, of the testbed's processes and of the whole node."""
        to_percent = 100 / max(time.monotonic() - self.began_s, 0.001) / max(self.limit, 0.001)
        own, waited = (s * to_percent for s in _load.cpu_seconds(list(_load.marked(self.name))))
        used = own_limits.cpu_used_s()
        measured = used is not None and self.used_before is not None
        whole = ((used or 0.0) - (self.used_before or 0.0)) * to_percent if measured else own
        most = self.target + CPU_TOLERANCE  # more would be a stronger fault than requested
        return {
            # Waiting counts too: a node that gets less than its limit from the host is just as short of time.
            "effective": own > 0 and whole + waited >= SHARE_OF_TARGET * self.target and own <= most,
            "target_percent": self.target,
            "percent": round(whole, 1),
            "own_percent": round(own, 1),
            "own_waited_percent": round(waited, 1),
            "limit": self.limit,
            "workers": self.workers,
            "stalled_percent": own_limits.stalled("cpu"),
        }


class IoPress(Press):
    """Keeps a disk busy with small writes, each synced."""

    evidence_kind: ClassVar[str] = "sum"

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that the path is a folder on the node's own disk, with enough free space."""
        path, given = Path(program["path"]), f"path: given {program['path']!r}"
        if not path.is_dir():
            return [f"{given}, which is not a folder on this node; allowed: a folder on a disk"]
        place, kind, _ = mount_at(str(path))
        if kind in MEMORY:
            return [f"{given}, which is in memory; allowed: a folder on a disk"]
        if is_hosts(place):
            return [f"{given}, {HOSTS}"]
        workers = program.get("workers") or 1
        needed, free = workers * _load.FILE_BYTES, shutil.disk_usage(path).free
        if free < needed:
            return [f"{given}, where {free} bytes are free; allowed: {needed} for {workers} workers"]
        return []

    def job(self) -> dict[str, Any]:
        """Return the job, with the share of time that each worker is busy and its part of the rate."""
        workers = self.program.get("workers") or 1
        return {
            "resource": "io",
            "workers": workers,
            "share": self.program["target"] / 100,
            "rate": self.program["rate"] / workers,
            "path": self.program["path"],
        }

    def figures(self) -> dict[str, Any]:
        """Return what was written and synced, and the share of time with a write in progress."""
        workers = list(self.latest_figures().values())
        written = sum(each["written"] for each in workers)
        seconds = max((each["seconds"] for each in workers), default=0.0)
        shares = [100 * each["busy_s"] / each["seconds"] for each in workers if each["seconds"]]
        busy = sum(shares) / max(len(shares), 1)
        rate = written / seconds if seconds else 0.0
        target = float(self.program["target"])
        return {
            "effective": busy >= SHARE_OF_TARGET * target or rate >= SHARE_OF_TARGET * self.program["rate"],
            "target_percent": target,
            "busy_percent": round(busy, 1),
            "written": written,
            "syncs": written // _load.WRITE_BYTES,
            "bytes_per_s": round(rate),
            "most_bytes_per_s": self.program["rate"],
            "stalled_percent": own_limits.stalled("io"),
        }


class PidsPress(Press):
    """Uses up tasks until only a given number is left."""

    evidence_kind: ClassVar[str] = "level"

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.limit = own_limits.pids_limit() or 0
        self.left_wanted = int(program["left"])
        self.used_before = 0

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that the node has a task limit, and enough tasks left."""
        limit, used = own_limits.pids_limit(), own_limits.pids_used()
        if limit is None or used is None:
            return [NO_LIMIT.format("task")]
        if limit - used < program["left"]:
            return [f"left: given {program['left']}, but {limit - used} are left; allowed: fewer"]
        return []

    def measure_before(self) -> None:
        """Record how many tasks are in use."""
        self.used_before = own_limits.pids_used() or 0

    def job(self) -> dict[str, Any]:
        """Return the job, with the task limit and the number of tasks to leave."""
        return {"resource": "pids", "limit": self.limit, "left": self.left_wanted}

    def figures(self) -> dict[str, Any]:
        """Return how many tasks are in use, and how many of them the child holds."""
        used = own_limits.pids_used() or 0
        held = sum(each["held"] for each in self.latest_figures().values())
        return {
            "effective": held > 0 and abs(self.limit - used - self.left_wanted) <= PIDS_TOLERANCE,
            "left_wanted": self.left_wanted,
            "left": self.limit - used,
            "used": used,
            "used_before": self.used_before,
            "limit": self.limit,
            "percent": round(100 * used / max(self.limit, 1), 1),
            "held": held,
        }


def workers_of(limit: float, given: Optional[int]) -> int:
    """Return the number of workers that load processors: the given one, or enough for the whole limit."""
    return given or max(math.ceil(limit), 1)
