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

from ..linux import engine_containers, own_limits, processes, service_units
from ..linux.processes import Process
from . import _load
from ._press import NO_LIMIT, Press
from ._press_unit import living, not_running

# Seconds within which the kernel must kill the process.
KILL_S = 10.0
# The `oom_score_adj` that makes a process the first victim.
FIRST = 1000
# Each step takes this share off a unit's memory: first its cache goes, and then one process.
SQUEEZE_STEP = 1 / 8
# The values of `Restart=` under which systemd treats an OOM kill as it treats any SIGKILL.
ALIKE_FOR_BOTH = ("no", "always", "on-failure", "on-abnormal", "on-watchdog")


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
        self.misled_policy = ""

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
        main_pid = service_units.server_pid(state)
        main = processes.read_process(main_pid) if main_pid else None
        self.victim = main or next(iter(processes.of_units([self.unit])), None)
        self.own_group = group_of(self.unit)
        if self.own_group is None:
            self.misled_policy = misled_policy(service_units.properties(self.unit, ("Restart", "OOMPolicy")))
        score = _score(self.victim.pid) if self.victim else 0
        return {
            "unit": self.unit,
            "was_wanted": state.wanted,
            "victim": {"pid": self.victim.pid, "start": self.victim.start, "score": score}
            if self.victim
            else None,
            "group": str(self.own_group) if self.own_group else None,
            "group_max": _limit(self.own_group, "memory.max"),
            "group_swap_max": _limit(self.own_group, "memory.swap.max"),
        }

    def apply(self) -> None:
        """Make the kernel kill the victim; raises RuntimeError if it does not."""
        if self.victim is None:
            raise RuntimeError(f"{self.unit} no longer has a process")
        self.kills = own_limits.oom_kills() or 0
        self.began_s = time.monotonic()
        set_score(self.victim, FIRST)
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
        """Lower the unit's own memory limit step by step until the kernel kills, and then restore it.

        Each write waits for the kernel to reclaim or kill, so an idle unit is hit too.
        """
        limits = {name: _limit(group, name) for name in ("memory.max", "memory.swap.max")}
        self.highest = int((group / "memory.current").read_text())
        try:
            _set_limit(group, "memory.swap.max", "0")
            while (own_limits.oom_kills() or 0) == self.kills and time.monotonic() < self.began_s + KILL_S:
                used = int(_limit(group, "memory.current") or 0)
                _set_limit(group, "memory.max", str(int(used * (1 - SQUEEZE_STEP))))
        finally:
            for name, value in limits.items():
                _set_limit(group, name, value)
        self._await_kill()

    def _lead(self, victim: Process) -> None:
        """Use up the node's memory."""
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
            result = service_units.properties(self.unit, ["Result"]).get("Result", "")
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
            **({"misled_policy": {self.unit: self.misled_policy}} if self.misled_policy else {}),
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
            _set_limit(Path(undo["group"]), "memory.max", undo["group_max"])
            _set_limit(Path(undo["group"]), "memory.swap.max", undo.get("group_swap_max"))
        (state,) = service_units.show([undo["unit"]])
        if undo["was_wanted"] and not state.wanted:
            service_units.systemctl("reset-failed", "--", undo["unit"])
            service_units.start([undo["unit"]])
        elif undo["was_wanted"] and service_units.is_emptied(state):
            service_units.start([undo["unit"]], "restart")


def group_of(unit: str) -> Optional[Path]:
    """Return the cgroup of a unit, or of its container, if its memory limit can be written; else None."""
    groups = [container.group for container in engine_containers.running([unit])]
    groups.append(service_units.properties(unit, ["ControlGroup"]).get("ControlGroup", ""))
    below = groups[0].lstrip("/")
    place = own_limits.unified()
    group = place / below if place is not None and below else None
    return group if group is not None and os.access(group / "memory.max", os.W_OK) else None


def misled_policy(properties: Mapping[str, str]) -> str:
    """Return a unit's `Restart=` if it depends on whether systemd sees an OOM kill as one; else empty. Pure.

    systemd sees that only in a control group of the unit with the memory controller of cgroup v2.
    """
    restart = properties.get("Restart", "no")
    return "" if restart in ALIKE_FOR_BOTH or properties.get("OOMPolicy") == "continue" else restart


def _limit(group: Optional[Path], name: str) -> Optional[str]:
    """Return the value in a file of a control group; None if there is no such group or file."""
    with contextlib.suppress(OSError):
        return (group / name).read_text(encoding="ascii").strip() if group else None
    return None


def _set_limit(group: Path, name: str, value: Optional[str]) -> None:
    """Write a limit, unless the kernel lacks it, or the unit is gone with its control group."""
    if value is not None and _limit(group, name) not in (None, value):
        with contextlib.suppress(OSError):
            (group / name).write_text(value, encoding="ascii")


def set_score(process: Process, score: int) -> None:
    """Set the `oom_score_adj` of a process."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        Path(f"/proc/{process.pid}/oom_score_adj").write_text(str(score), encoding="ascii")


def _score(pid: int) -> int:
    return int(Path(f"/proc/{pid}/oom_score_adj").read_text(encoding="ascii"))
