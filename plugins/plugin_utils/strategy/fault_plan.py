# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The part of an episode that a search draws and shrinks: its duration and its faults."""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple

LEADER: tuple[str, ...] = ()
"""Instead of names: the node that leads when the fault starts."""


class Drawn(NamedTuple):
    """One fault; its `number` stays the same while the plan is shrunk."""

    at_ms: int
    for_ms: int
    variant: str
    level: int
    nodes: tuple[str, ...]
    number: int

    @property
    def id(self) -> str:
        """The fault's name in a scenario."""
        return f"{self.variant}-{self.number}"

    @property
    def end_ms(self) -> int:
        """When the fault ends."""
        return self.at_ms + self.for_ms


class FaultPlan(NamedTuple):
    """Faults in the order of their starts; with `default_timers`, the scenario's own timers are left out."""

    duration_ms: int
    faults: tuple[Drawn, ...] = ()
    default_timers: bool = False

    def having(self, faults: Iterable[Drawn]) -> FaultPlan:
        """Return the plan with other faults."""
        return self._replace(faults=tuple(sorted(faults)))

    def without(self, number: int) -> FaultPlan:
        """Return the plan without a fault."""
        return self.having(fault for fault in self.faults if fault.number != number)

    def with_fault(self, fault: Drawn) -> FaultPlan:
        """Return the plan with this fault, instead of any with the same number."""
        return self.having([*self.without(fault.number).faults, fault])

    def at_default_timers(self, factor: float) -> FaultPlan:
        """Return the plan for the system's own timers, with all its times multiplied."""
        faults = (
            fault._replace(at_ms=round(fault.at_ms * factor), for_ms=int(fault.for_ms * factor))
            for fault in self.faults
        )
        return FaultPlan(round(self.duration_ms * factor), tuple(faults), default_timers=True)
