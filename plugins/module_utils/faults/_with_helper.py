# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of faults that start a helper process, which may take units down at any time."""

from __future__ import annotations

import signal
from collections.abc import Collection
from dataclasses import asdict, replace
from typing import Any, ClassVar

from ..fault import UNIT, Context, Fault
from ..linux import processes
from ..linux.files import read_json
from ..waiting import wait_until
from ._process_markers import ACTIVE
from .process import ProcessFault

# Seconds for a killed helper to end.
ENDING_S = 5.0


class WithHelper(Fault):
    """Has the marker of a process fault, so that overlapping faults agree on which `units` must run again."""

    back_at_once: ClassVar[bool] = True
    probe_needs: ClassVar[str] = UNIT
    disables: ClassVar[Collection[str]] = (UNIT,)

    def __init__(self, context: Context, what: str):
        super().__init__(context)
        self._units = ProcessFault(replace(context, program={"action": what, "units": self.program["units"]}))
        self.name, self.marker = self._units.name, self._units.marker
        self.for_s = (context.end_wall_ns - context.start_wall_ns) / 1e9

    def undo(self) -> dict[str, Any]:
        """Return the undo record, with the units that ran before."""
        return self._units.undo()

    def mark(self, pid: int = 0) -> None:
        """Record the fault as active, and its helper once that has started."""
        helper = processes.read_process(pid)
        ACTIVE.add(self.name, self.undo() | ({"helper": asdict(helper)} if helper else {}))

    def traces(self) -> list[str]:
        """Return what is left of this fault."""
        return self._units.traces() or super().traces()

    async def recovered(self) -> bool:
        """Whether every unit that ran before runs again."""
        return await self._units.recovered()


def end_helper(name: str, signal_number: int = signal.SIGKILL) -> None:
    """Signal the helper of a fault if that still runs, and wait for its end."""
    if fields := (read_json(ACTIVE.path(name)) or {}).get("helper"):
        helper = processes.Process(**fields)
        processes.send(helper, signal_number)
        wait_until(lambda: not processes.lives(helper), ENDING_S, 0.005)
