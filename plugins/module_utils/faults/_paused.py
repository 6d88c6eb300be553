# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find and resume the processes that faults keep stopped."""

from __future__ import annotations

import signal
from collections.abc import Iterable, Mapping
from typing import Any

from ..linux import processes
from ..linux.processes import Process

Key = tuple[int, int]
"""A process: its pid and start time."""


def targets_of(undo: Mapping[str, Any]) -> list[Process]:
    """Return the processes that a fault acts on, from its undo record."""
    if undo["pattern"] is not None:
        return processes.matching(undo["pattern"])
    return processes.of_units(undo["units"], undo.get("program"))


def stopped(processes: Iterable[Process]) -> set[Key]:
    """Return the processes that are stopped."""
    return {process.key for process in processes if process.stopped}


def stopped_by(faults: Iterable[Mapping[str, Any]]) -> set[Key]:
    """Return the processes that these faults keep stopped, without those that were stopped before."""
    keys: set[Key] = set()
    for undo in faults:
        if undo["action"] == "pause":
            keys |= {process.key for process in targets_of(undo)} - _before(undo)
    return keys


def let_go_on(undo: Mapping[str, Any], rest: Iterable[Mapping[str, Any]]) -> None:
    """Resume the fault's processes, except those that were stopped before or by another fault.

    A kill stops its processes first, and leaves them so if its agent dies in between.
    """
    spared = _before(undo) | stopped_by(rest)
    is_pause = undo["action"] == "pause"  # a tracer may still hold back the SIGSTOP of a process that runs
    for process in targets_of(undo):
        if process.key not in spared and (is_pause or process.stopped):
            processes.send(process, signal.SIGCONT)


def _before(undo: Mapping[str, Any]) -> set[Key]:
    return {(pid, start) for pid, start in undo["stopped_before"]}
