# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The plan that an episode really ran, if its faults came late or in another order. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ..judge.node_acts import ACT_S
from ..records.results import JudgedFault
from ..scenario.search import LONGEST_EPISODE_S
from .durations import with_duration
from .fault_plan import FaultPlan
from .fitting import fits
from .space import Space


class Window(NamedTuple):
    """When a fault was in place."""

    at_ms: int
    for_ms: int


def real_times(faults: Sequence[JudgedFault]) -> dict[str, Window]:
    """Return the observed times of the faults by their ids; nothing if all have kept to the plan."""
    if not any(fault.out_of_order or (fault.late_ms or 0) > 1000 * ACT_S for fault in faults):
        return {}
    windows = {}
    for fault in faults:
        from_s = fault.applied_s or 0.0
        to_s = fault.reverted_s or 0.0
        if 0 < from_s < to_s <= LONGEST_EPISODE_S:  # a node may report any time
            windows[fault.id] = Window(round(1000 * from_s), round(1000 * (to_s - from_s)))
    return windows


def with_real_times(plan: FaultPlan, windows: Mapping[str, Window], space: Space) -> FaultPlan:
    """Return a plan with the observed times; unchanged if no search may run that."""
    real = plan
    for fault in plan.faults:
        if window := windows.get(fault.id):
            for_ms = max(window.for_ms, space.shortest_ms(fault.variant, plan.load))
            real = real.with_fault(fault._replace(at_ms=window.at_ms, for_ms=for_ms))
    if real == plan:
        return plan
    real = real._replace(duration_ms=max(plan.duration_ms, with_duration(real, space).duration_ms))
    return real if fits(real, space) and space.is_outage(real) == space.is_outage(plan) else plan
