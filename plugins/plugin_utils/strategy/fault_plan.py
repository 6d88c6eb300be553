# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The part of an episode that a search draws and shrinks: its duration, its faults and its load."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, NamedTuple

LEADER: tuple[str, ...] = ()
"""Instead of names: the node that leads when the fault starts."""
ExtraParameters = tuple[tuple[str, Any], ...]
"""The keys of a fault besides those of its variant's level, such as its crash point."""


class CellFault(NamedTuple):
    """One fault of a cell, without its times."""

    variant: str
    nodes: tuple[str, ...]
    extra_parameters: ExtraParameters = ()


class DrawnFault(NamedTuple):
    """One fault of a plan: a variant at one of its levels, on some nodes, for some time.

    Its `number` stays the same while the plan is shrunk. With `burst`, the load rises while it is active.
    The start comes first, so that faults sort by it.
    """

    at_ms: int
    for_ms: int
    variant: str
    level: int
    nodes: tuple[str, ...]
    number: int
    burst: bool = False
    extra_parameters: ExtraParameters = ()

    @property
    def id(self) -> str:
        """The fault's name in a scenario."""
        return f"{self.variant[:17]}-{self.number}"

    @property
    def end_ms(self) -> int:
        """When the fault ends."""
        return self.at_ms + self.for_ms

    def moved(self, by_ms: int) -> DrawnFault:
        """Return the fault with a later start."""
        return self._replace(at_ms=self.at_ms + by_ms)


def units_of(fault: CellFault | DrawnFault) -> tuple[str, ...]:
    """Return the units at which a fault is aimed; none if it hits whole hosts."""
    named = dict(fault.extra_parameters).get("unit", ())
    return (named,) if isinstance(named, str) else tuple(named)


def may_hit(fault: CellFault | DrawnFault, unit: str) -> bool:
    """Return whether a fault hits a unit on those of its hosts that have it."""
    units = units_of(fault)
    return not units or unit in units


class Load(NamedTuple):
    """The keys of the scenario's workload that an episode replaces; an empty one replaces nothing."""

    type: str = ""
    rate: int = 0
    users: int = 0
    keys: int = 0
    operations_per_key: int = 0
    value_size: int = 0
    without_reads: bool = False
    whole_mix: bool = False
    """Whether a workload that has a mix for losses sends its default mix instead."""

    @property
    def given(self) -> dict[str, Any]:
        """The keys that it replaces, with their values."""
        return {key: value for key, value in self._asdict().items() if value}


USUAL = Load()
"""The load of the scenario."""


class FaultPlan(NamedTuple):
    """Faults in the order of their starts; with `default_timers`, the scenario's own timers are left out."""

    duration_ms: int
    faults: tuple[DrawnFault, ...] = ()
    default_timers: bool = False
    load: Load = USUAL

    @property
    def end_ms(self) -> int:
        """When the last fault ends."""
        return max((fault.end_ms for fault in self.faults), default=0)

    def having(self, faults: Iterable[DrawnFault]) -> FaultPlan:
        """Return the plan with other faults."""
        return self._replace(faults=tuple(sorted(faults)))

    def without(self, number: int) -> FaultPlan:
        """Return the plan without a fault."""
        return self.having(fault for fault in self.faults if fault.number != number)

    def with_fault(self, fault: DrawnFault) -> FaultPlan:
        """Return the plan with this fault, instead of any with the same number."""
        return self.having([*self.without(fault.number).faults, fault])

    def at_default_timers(self, factor: float) -> FaultPlan:
        """Return the plan for the system's own timers, with all its times multiplied."""
        faults = (
            fault._replace(at_ms=round(fault.at_ms * factor), for_ms=int(fault.for_ms * factor))
            for fault in self.faults
        )
        return FaultPlan(round(self.duration_ms * factor), tuple(faults), True, self.load)


def joined(plans: Sequence[FaultPlan], gap_ms: int = 0) -> FaultPlan:
    """Return one plan that runs several in turn, under the load of the last."""
    faults: list[DrawnFault] = []
    at_ms = 0
    for plan in plans:
        faults += [
            fault.moved(at_ms)._replace(number=number)
            for number, fault in enumerate(plan.faults, len(faults) + 1)
        ]
        at_ms += plan.duration_ms + gap_ms
    return FaultPlan(at_ms - gap_ms, tuple(faults), load=plans[-1].load)
