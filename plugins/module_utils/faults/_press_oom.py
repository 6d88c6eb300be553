# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Memory pressure on a unit until the kernel kills its main process."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any, Optional

from ..linux import own_limits, processes, service_units
from ..linux.processes import Process
from . import _load
from ._press import NO_LIMIT, Press
from ._press_unit import living, not_running

# Seconds within which the kernel must kill the process.
KILL_S = 10.0
# The `oom_score_adj` that makes a process the first victim.
FIRST = 1000


class OomPress(Press):
    """Makes the kernel kill the main process of a unit for lack of memory."""

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.unit: str = program["unit"]
        self.victim: Optional[Process] = None
        self.kills = self.kills_after = 0
        self.limit = own_limits.memory_limit() or 0
        self.kill_ms: Optional[float] = None
        self.highest = 0
        self.own_group: Optional[Path] = None
        self.result = ""

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that the unit runs, that it or the node has a memory limit, and that kills are counted."""
        reasons = not_running(program["unit"])
        if own_limits.memory_limit() is None and group_of(program["unit"]) is None:
            reasons.append(NO_LIMIT.format("memory"))
        if own_limits.oom_kills() is None:
            reasons.append(
                "resource: this node cannot see which processes the kernel kills; allowed: a node that can"
            )
        return reasons

    def before(self) -> dict[str, Any]:
        """Return the victim with its OOM score, and the unit with its memory limit."""
        (state,) = service_units.show([self.unit])
        main = processes.read_process(state.main_pid) if state.main_pid else None
        self.victim = main or next(iter(processes.of_units([self.unit])), None)
        self.own_group = group_of(self.unit)
        score = _score(self.victim.pid) if self.victim else 0
        return {
            "unit": self.unit,
            "was_wanted": state.wanted,
            "victim": {"pid": self.victim.pid, "start": self.victim.start, "score": score}
            if self.victim
            else None,
            "group": str(self.own_group) if self.own_group else None,
            "group_max": (self.own_group / "memory.max").read_text().strip() if self.own_group else None,
        }

    def apply(self) -> None:
        """Make the kernel kill the victim; raises RuntimeError if it does not."""
        if self.victim is None:
            raise RuntimeError(f"{self.unit} no longer has a process")
        self.kills = own_limits.oom_kills() or 0
        self.began_s = time.monotonic()
        if self.own_group is not None:
            self._squeeze(self.own_group)
        else:
            self._lead(self.victim)
        if self.kill_ms is None:
            raise RuntimeError(
                f"the kernel did not kill {self.victim.name} ({self.victim.pid}) within {KILL_S:g} s"
            )
        self.kills_after = own_limits.oom_kills() or 0

    def _squeeze(self, group: Path) -> None:
        """Lower the unit's own memory limit below its usage, and restore it after the kill."""
        limit = group / "memory.max"
        value = limit.read_text().strip()
        used = int((group / "memory.current").read_text())
        self.highest = used
        try:
            descriptor = os.open(limit, os.O_WRONLY | os.O_NONBLOCK)
            try:
                os.write(descriptor, str(max(used // 4, 2**20)).encode())
            finally:
                os.close(descriptor)
            self._await_kill()
        finally:
            with contextlib.suppress(OSError):  # the unit may be gone, and its cgroup with it
                limit.write_text(value)

    def _lead(self, victim: Process) -> None:
        """Make the process the first victim, then use up the node's memory."""
        set_score(victim, FIRST)
        job = {"resource": "oom", "pid": victim.pid, "bytes": self.limit + 2**26, "left_s": KILL_S}
        self.child = _load.Child(self.name, job)
        try:
            self._await_kill()
        finally:
            self.child.end()
            self.highest = max(self.highest, own_limits.memory_used() or 0)

    def _await_kill(self) -> None:
        """Wait until the victim is gone and the kernel has counted the kill."""
        while self.victim is not None and time.monotonic() < self.began_s + KILL_S:
            if self.child is not None:
                self.highest = max(self.highest, own_limits.memory_used() or 0)
            if not processes.lives(self.victim) and (own_limits.oom_kills() or 0) > self.kills:
                self.kill_ms = round((time.monotonic() - self.began_s) * 1000, 1)
                return
            time.sleep(0.01)

    def evidence(self) -> dict[str, Any]:
        """Return whether the victim is gone, and the kernel's count of kills."""
        gone = self.victim is not None and not processes.lives(self.victim)
        killed = self.kills_after - self.kills
        if not self.result:
            result = service_units.systemctl("show", "--property=Result", "--value", self.unit).stdout.strip()
            self.result = result if result != "success" else ""
        return {
            "present": gone and self.kill_ms is not None,
            "effective": gone and killed > 0,
            "victim": self.victim.as_record() if self.victim else None,
            "killed_by_kernel": killed,
            "kill_ms": self.kill_ms,
            "used_highest": self.highest,
            "limit": self.limit,
            "unit_result": self.result,
            "mechanism": "the service's own limit"
            if self.own_group
            else "the node's limit, with the service as first victim",
        }

    @staticmethod
    def revert(undo: Mapping[str, Any]) -> None:
        """Restore the OOM score and the memory limit, and start the unit again."""
        _load.kill_marked(undo["name"])
        victim = undo["victim"]
        process = living(victim["pid"], victim["start"]) if victim else None
        if process is not None:
            set_score(process, victim["score"])
        if undo["group"] is not None:
            with contextlib.suppress(OSError):
                limit = Path(undo["group"]) / "memory.max"
                if limit.read_text().strip() != undo["group_max"]:
                    limit.write_text(undo["group_max"])
        (state,) = service_units.show([undo["unit"]])
        if undo["was_wanted"] and not state.wanted:
            service_units.systemctl("reset-failed", undo["unit"])
            service_units.start([undo["unit"]])
        elif undo["was_wanted"] and service_units.is_emptied(state):
            service_units.start([undo["unit"]], "restart")


def group_of(unit: str) -> Optional[Path]:
    """Return the cgroup of a unit if its memory limit can be written, else None."""
    below = (
        service_units.systemctl("show", "--property=ControlGroup", "--value", unit).stdout.strip().lstrip("/")
    )
    place = own_limits.unified()
    group = place / below if place is not None and below else None
    return group if group is not None and os.access(group / "memory.max", os.W_OK) else None


def set_score(process: Process, score: int) -> None:
    """Set the `oom_score_adj` of a process."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        Path(f"/proc/{process.pid}/oom_score_adj").write_text(str(score), encoding="ascii")


def _score(pid: int) -> int:
    return int(Path(f"/proc/{pid}/oom_score_adj").read_text(encoding="ascii"))
