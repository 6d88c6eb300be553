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

# Seconds that the kernel gets to kill the process, even in a shorter fault.
KILL_S = 10.0
# The `oom_score_adj` that makes a process the first victim.
FIRST = 1000
# Each step takes this share off a unit's memory: first its cache goes, and then one process.
SQUEEZE_STEP = 1 / 8
# The values of `Restart=` under which systemd treats an OOM kill as it treats any SIGKILL.
ALIKE_FOR_BOTH = ("no", "always", "on-failure", "on-abnormal", "on-watchdog")


class Victim:
    """The main process of a unit, and the unit's own control group if that has a memory limit to lower."""

    def __init__(self, unit: str):
        (state,) = service_units.show([unit])
        main_pid = service_units.server_pid(state)
        main = processes.read_process(main_pid) if main_pid else None
        self.unit = unit
        self.was_wanted = state.wanted
        self.process = main or next(iter(processes.of_units([unit])), None)
        self.group = group_of(unit)
        self.misled_policy = ""
        if self.group is None:
            self.misled_policy = misled_policy(service_units.properties(unit, ("Restart", "OOMPolicy")))

    @property
    def lives(self) -> bool:
        """Whether the process is still there."""
        return self.process is not None and processes.lives(self.process)

    def undo(self) -> dict[str, Any]:
        """Return the process with its OOM score, and the unit with its memory limit."""
        process = self.process
        return {
            "unit": self.unit,
            "was_wanted": self.was_wanted,
            "victim": process and {"pid": process.pid, "start": process.start, "score": _score(process.pid)},
            "group": str(self.group) if self.group else None,
            "group_max": _limit(self.group, "memory.max"),
            "group_swap_max": _limit(self.group, "memory.swap.max"),
        }


class OomPress(Press):
    """Makes the kernel kill the main process of each of some units for lack of memory."""

    def __init__(self, name: str, program: Mapping[str, Any], left_s: float):
        super().__init__(name, program, left_s)
        self.victims: list[Victim] = []
        self.kills = self.kills_after = 0
        self.limit = own_limits.memory_limit() or 0
        self.kill_s = max(KILL_S, left_s)  # a slow machine takes over 10 s to fill a gigabyte
        self.kill_ms: Optional[float] = None
        self.highest = 0
        self.result = ""

    @staticmethod
    def capable(program: Mapping[str, Any]) -> list[str]:
        """Check that the units run, that they or the node have a memory limit, and that kills are counted."""
        units = _units_of(program)
        reasons = [reason for unit in units for reason in not_running(unit)]
        if own_limits.memory_limit() is None and not all(map(group_of, units)):
            reasons.append(NO_LIMIT.format("memory"))
        if own_limits.oom_kills() is None:
            reasons.append(
                "resource: this node cannot see which processes the kernel kills; allowed: a node that can"
            )
        return reasons

    def before(self) -> dict[str, Any]:
        """Return what a revert must restore of each victim."""
        self.victims = [Victim(unit) for unit in _units_of(self.program)]
        first, *further = (victim.undo() for victim in self.victims)
        return {**first, "further": further}

    def apply(self) -> None:
        """Make the kernel kill the victims; raises RuntimeError if it does not."""
        self.kills = own_limits.oom_kills() or 0
        self.began_s = time.monotonic()
        for victim in self.victims:
            if victim.process is None:
                raise RuntimeError(f"{victim.unit} no longer has a process")
            set_score(victim.process, FIRST)
        for victim in self.victims:
            if victim.group is not None:
                self._squeeze(victim.group)
        if sharing := [victim.process.pid for victim in self.victims if victim.process and not victim.group]:
            self._lead(sharing)
        else:
            self._await_kills()
        if self.kill_ms is None:
            unit = next((victim.unit for victim in self.victims if victim.lives), self.victims[0].unit)
            raise RuntimeError(
                f"the kernel did not kill the main process of {unit} within {self.kill_s:.0f} s"
            )
        self.kills_after = own_limits.oom_kills() or 0

    def _squeeze(self, group: Path) -> None:
        """Lower a unit's own memory limit step by step until the kernel kills, and then restore it.

        Each write waits for the kernel to reclaim or kill, so an idle unit is hit too.
        """
        limits = {name: _limit(group, name) for name in ("memory.max", "memory.swap.max")}
        self.highest = max(self.highest, int((group / "memory.current").read_text()))
        kills = own_limits.oom_kills()
        try:
            _set_limit(group, "memory.swap.max", "0")
            while own_limits.oom_kills() == kills and time.monotonic() < self.began_s + self.kill_s:
                used = int(_limit(group, "memory.current") or 0)
                _set_limit(group, "memory.max", str(int(used * (1 - SQUEEZE_STEP))))
        finally:
            for name, value in limits.items():
                _set_limit(group, name, value)

    def _lead(self, pids: list[int]) -> None:
        """Use up the node's memory."""
        job = {"resource": "oom", "pids": pids, "bytes": self.limit + 2**26, "left_s": self.kill_s}
        self.child = _load.Child(self.name, job)
        try:
            self._await_kills()
        finally:
            self.child.end()
            self.highest = max(self.highest, own_limits.memory_used() or 0)

    def _await_kills(self) -> None:
        """Wait until the victims are gone, and the kernel has counted a kill for each."""
        while time.monotonic() < self.began_s + self.kill_s:
            if self.child is not None:
                self.highest = max(self.highest, own_limits.memory_used() or 0)
            if self._are_gone and (own_limits.oom_kills() or 0) >= self.kills + len(self.victims):
                self.kill_ms = round((time.monotonic() - self.began_s) * 1000, 1)
                return
            time.sleep(0.01)

    @property
    def _are_gone(self) -> bool:
        return all(victim.process and not victim.lives for victim in self.victims)

    def evidence(self) -> dict[str, Any]:
        """Return whether the victims are gone, the kernel's count of kills, and details on the first."""
        first = self.victims[0]
        killed = self.kills_after - self.kills
        if not self.result:
            result = service_units.properties(first.unit, ["Result"]).get("Result", "")
            self.result = result if result != "success" else ""
        misled = {victim.unit: victim.misled_policy for victim in self.victims if victim.misled_policy}
        return {
            "present": self._are_gone and self.kill_ms is not None,
            "effective": self._are_gone and killed >= len(self.victims),
            "victim": first.process.as_record() if first.process else None,
            "units": {victim.unit: {"hit": int(not victim.lives)} for victim in self.victims},
            "killed_by_kernel": killed,
            "kill_ms": self.kill_ms,
            "used_highest": self.highest,
            "limit": self.limit,
            "unit_result": self.result,
            **({"misled_policy": misled} if misled else {}),
            "mechanism": "the service's own limit"
            if first.group
            else "the node's limit, with the service as first victim",
        }

    @staticmethod
    def revert(undo: Mapping[str, Any]) -> None:
        """Restore the OOM scores and the memory limits, and start the units again."""
        _load.kill_marked(undo["name"])
        for victim in (undo, *undo.get("further", ())):
            _restore(victim)


def _units_of(program: Mapping[str, Any]) -> list[str]:
    return list(program.get("units") or [program["unit"]])


def _restore(victim: Mapping[str, Any]) -> None:
    record = victim["victim"]
    process = living(record["pid"], record["start"]) if record else None
    if process is not None:
        set_score(process, record["score"])
    if victim["group"] is not None:
        _set_limit(Path(victim["group"]), "memory.max", victim["group_max"])
        _set_limit(Path(victim["group"]), "memory.swap.max", victim.get("group_swap_max"))
    (state,) = service_units.show([victim["unit"]])
    if victim["was_wanted"] and not state.wanted:
        service_units.systemctl("reset-failed", "--", victim["unit"])
        service_units.start([victim["unit"]])
    elif victim["was_wanted"] and service_units.is_emptied(state):
        service_units.start([victim["unit"]], "restart")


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
