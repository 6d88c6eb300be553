# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which plans a search may run: each fault must be provable beside the others. Pure."""

from __future__ import annotations

from itertools import permutations

from ...module_utils.fault import NETWORK
from .durations import over_ms
from .fault_plan import LEADER, DrawnFault, FaultPlan
from .pace import AFTER_MS, BEFORE_MS
from .space import Space

APART_MS = 150
"""The least time between two faults of which one would hide the other."""


def fits(plan: FaultPlan, space: Space) -> bool:
    """Return whether every fault of a plan can be proved, and the compiler accepts them together."""
    if not all(_has_room(fault, plan, space) for fault in plan.faults):
        return False
    if any(_hides(one, other, space) for one, other in permutations(plan.faults, 2)):
        return False
    may_be_outage = not space.outage_refusal and not any(_damages(fault, space) for fault in plan.faults)
    return space.refusal(plan, as_outage=may_be_outage) is None


def _has_room(fault: DrawnFault, plan: FaultPlan, space: Space) -> bool:
    """Return whether a fault has load before and after it, and is not too long."""
    longest_ms = space.longest_fault_ms or plan.duration_ms
    is_within_load = fault.at_ms >= BEFORE_MS and fault.end_ms <= plan.duration_ms - AFTER_MS
    return is_within_load and fault.for_ms <= longest_ms


def _hides(one: DrawnFault, other: DrawnFault, space: Space) -> bool:
    """Return whether one fault disables something that another needs, to take effect or to be proved."""
    if one.at_ms >= over_ms(other, space) + APART_MS or other.at_ms >= over_ms(one, space) + APART_MS:
        return False
    if space.is_swept(one) or space.is_swept(other):  # a server can have only one tracer
        return space.is_swept(one) and space.is_swept(other)
    disabled = set(space.choices[one.variant].kind.disables)
    missing = disabled & set(space.choices[other.variant].variant.hidden_by)
    if NETWORK in missing:  # a node's network also matters to its peers
        return True
    may_share_a_node = LEADER in (one.nodes, other.nodes) or not set(one.nodes).isdisjoint(other.nodes)
    return bool(missing) and may_share_a_node


def _damages(fault: DrawnFault, space: Space) -> bool:
    """Return whether a fault may destroy a node's data, which is only fair while a majority is intact."""
    choice = space.choices[fault.variant]
    needs_a_majority = choice.variant.fewest_members > 2
    return needs_a_majority and choice.kind.needs_reset(space.params(fault.variant))
