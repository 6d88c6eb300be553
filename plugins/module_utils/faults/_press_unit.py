# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shared by the kinds of pressure on a unit: its processes, and the records of active faults."""

from __future__ import annotations

from typing import Optional

from ..linux import processes
from ..linux.processes import Process
from ._active import ActiveFaults
from ._containers import out_of_sight

ACTIVE = ActiveFaults("pressure")


def not_running(unit: str) -> list[str]:
    """Return an error if a unit has no running process, or only the client of a container."""
    if processes.of_units([unit]):
        return out_of_sight([unit])
    return [f"unit: given {unit!r}, which has no process on this node; allowed: a running service"]


def living(pid: int, start: int) -> Optional[Process]:
    """Return the process with this pid and start time, None if it has ended."""
    process = processes.read_process(pid)
    return process if process is not None and process.start == start else None
