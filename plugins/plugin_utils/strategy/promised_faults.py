# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The faults and plans under which a search demands a system's `longest_outage`. Pure."""

from __future__ import annotations

from ...module_utils.fault_variant import REPLACEMENT
from .fault_plan import LEADER, DrawnFault, FaultPlan, units_of
from .redeploying import redeploys, rehearses
from .single_points import time_to_serve_ms
from .space import Space


def judges_outage(plan: FaultPlan, space: Space) -> bool:
    """Return whether the system must keep its `longest_outage` under a plan."""
    if space.promise is None or plan.duration_ms < plan.end_ms + space.promise.after_ms:
        return False
    return has_promised_faults(plan, space)


def is_promised(name: str, space: Space) -> bool:
    """Return whether the system has a `longest_outage` that holds under a variant."""
    return space.promise is not None and space.promise.holds_under(space.choices[name])


def is_requested(name: str, space: Space) -> bool:
    """Return whether `outage.also` asks for a variant, so that a pass needs it."""
    return space.promise is not None and space.promise.names(space.choices[name])


def is_exempt(fault: DrawnFault, space: Space) -> bool:
    """Return whether a fault may hit a known single point of failure."""
    if _should_harm_nothing(fault, space):
        return False
    return bool(time_to_serve_ms(fault, space)) or has_accepted_outage(fault, space)


def has_accepted_outage(fault: DrawnFault, space: Space) -> bool:
    """Return whether `outage.exempt` names what a fault may hit."""
    if _should_harm_nothing(fault, space):
        return False
    nodes = list(space.cluster.endpoints(space.system)) if fault.nodes == LEADER else fault.nodes
    hit = set(units_of(fault))
    exempt = (space.exempt[node] for node in space.services.nodes_of(nodes) if node in space.exempt)
    return any(not hit or hit.intersection(units) for units in exempt)


def _should_harm_nothing(fault: DrawnFault, space: Space) -> bool:
    variant = space.choices[fault.variant].variant
    return redeploys(variant) or (rehearses(variant) and REPLACEMENT not in variant.part)


def has_promised_faults(plan: FaultPlan, space: Space) -> bool:
    """Return whether the promise holds under each fault of a plan, however long the plan lasts."""
    if space.promise is None or not space.promise.has_single_faults(plan):
        return False
    return all(is_promised(fault.variant, space) and not is_exempt(fault, space) for fault in plan.faults)
