# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The changes that shrinking tries on a plan. Pure."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from itertools import combinations

from ..choices import weaker_names
from ..durations import needed_ms
from ..fault_plan import LEADER, DrawnFault, FaultPlan, Load
from ..first_start import is_power_cut
from ..pace import LEAD_MS
from ..space import SHORT_MS, Space
from .bisection import narrower

Steps = Iterator[tuple[Hashable, FaultPlan]]
"""Other plans, each with a name for its change: a change that was rejected is not tried again in a pass."""
NEAR_MS = 200
"""Faults with a smaller gap may act as one."""
FEW_FAULTS = 7
"""A plan with more faults loses half of them at a time."""
TAIL_MS = 1000
"""The load that is kept after the last fault."""
EARLY_SHORTENING = 0.7
"""While faults are removed, a shorter plan is worth its runs if it has at most this share of the duration."""
LATE_SHORTENING = 0.8
"""At the end, a plan or a fault is worth shortening to less than this share."""
LENGTHENING = 3
"""A fault that seldom shows a failure is tried so many times as long."""
MIN_LENGTHENING = 1.5


def alone(plan: FaultPlan, space: Space) -> Steps:
    """Keep no fault, or just one, aimed at the leader where that is possible; the longest come first."""
    if plan.faults:
        yield "none", plan.having(())
    for fault in _longest(plan):
        single = _without_idle_time(plan.having([fault]), space)
        aimed = [at_leader for _change, at_leader in by_role(single, space)]
        yield ("alone", fault.number), aimed[0] if aimed else single


def by_role(plan: FaultPlan, space: Space) -> Steps:
    """Aim a fault at the leader: the named node may have been the leader by chance."""
    if len(space.members) == 1:
        return
    if len(plan.faults) > 1 and any(space.is_swept(fault) for fault in plan.faults):
        return  # a crash point and the faults that lead to it belong on one node
    for fault in plan.faults:
        if fault.nodes != LEADER and space.can_hit_leader(fault.variant):
            yield ("leader", fault.number), plan.with_fault(fault._replace(nodes=LEADER))


def fewer(plan: FaultPlan, space: Space) -> Steps:
    """Remove idle time or faults, or replace two faults that follow each other closely on a node with one."""
    count = len(plan.faults)
    shorter = _without_idle_time(plan, space)
    if shorter.duration_ms <= EARLY_SHORTENING * plan.duration_ms:
        yield ("idle", count), shorter
    for narrow in narrower(plan, space):
        yield ("narrower", narrow), narrow
    if count > FEW_FAULTS:
        for half in (plan.faults[count // 2 :], plan.faults[: count // 2]):
            yield half, _without_idle_time(plan.having(half), space)
    for fault in sorted(plan.faults, key=lambda fault: fault.for_ms):
        yield fault.number, plan.without(fault.number)
    if count > 2:
        for fault in _longest(plan):
            yield ("only", fault.number), plan.having([fault])
    for one, other in combinations(plan.faults, 2):
        is_near = other.at_ms < one.end_ms + NEAR_MS
        if is_near and (joint := _join(one, other, space)):
            yield (one.number, other.number), plan.without(other.number).with_fault(joint)


def surer(plan: FaultPlan, space: Space) -> Steps:
    """Make a plan fail more often: aim at the leader or an earlier occurrence, or make it longer."""
    yield from by_role(plan, space)
    for fault in plan.faults:
        parameters = dict(fault.extra_parameters)
        if parameters.get("occurrence", 1) > 1:
            parameters["occurrence"] = max(parameters["occurrence"] // 4, 1)
            earlier = fault._replace(extra_parameters=tuple(parameters.items()))
            yield ("earlier", fault.number), plan.with_fault(earlier)
    for fault in _longest(plan)[:2]:
        for_ms = min(LENGTHENING * fault.for_ms, space.pace.bands[-1].max_ms)
        if for_ms >= MIN_LENGTHENING * fault.for_ms:
            yield ("longer", fault.number), _resize(plan, fault, for_ms)
    if not plan.faults and plan.duration_ms <= 10 * SHORT_MS:
        yield "longer", plan._replace(duration_ms=2 * plan.duration_ms)


def milder(plan: FaultPlan, space: Space) -> Steps:
    """Use the usual load, cut idle time, and make a fault shorter or weaker."""
    usual_load = Load(plan.load.type)
    if plan.load != usual_load:
        yield "load", plan._replace(load=usual_load)
    if plan.faults:
        shorter = _without_idle_time(plan, space)
    else:
        shorter = plan._replace(duration_ms=max(SHORT_MS, round(plan.duration_ms // 2, -2)))
    if shorter.duration_ms < LATE_SHORTENING * plan.duration_ms:
        yield "idle", shorter
    for fault in plan.faults:
        if weaker := _weaken(fault, space):
            yield ("weaker", fault.number), plan.with_fault(weaker)
        if fault.extra_parameters and not is_power_cut(fault, space):
            continue  # a crash point is over at once, however long it is waited for
        shortest_ms = space.shortest_ms(fault.variant, plan.load)
        for change, for_ms in (("shortest", shortest_ms), ("half", round(fault.for_ms // 2, -1))):
            if shortest_ms <= for_ms < LATE_SHORTENING * fault.for_ms:
                yield (change, fault.number, fault.variant), _resize(plan, fault, for_ms)


def _longest(plan: FaultPlan) -> list[DrawnFault]:
    return sorted(plan.faults, key=lambda fault: -fault.for_ms)[:FEW_FAULTS]


def _without_idle_time(plan: FaultPlan, space: Space) -> FaultPlan:
    """Return the plan with no more load before and after its faults than the system needs."""
    if not plan.faults:
        return plan
    idle_ms = max(plan.faults[0].at_ms - space.pace.before_ms - LEAD_MS, 0)
    moved = plan.having(fault.moved(-idle_ms) for fault in plan.faults)
    shortest_ms = max(needed_ms(moved, space), round(moved.end_ms + TAIL_MS, -2))
    return moved._replace(duration_ms=min(shortest_ms, plan.duration_ms))


def _join(one: DrawnFault, other: DrawnFault, space: Space) -> DrawnFault | None:
    """Return a fault that covers two of one type: a longer one, or the type's first variant on their node."""
    joint = one._replace(for_ms=max(one.end_ms, other.end_ms) - one.at_ms)
    if one.variant == other.variant and one.nodes == other.nodes:
        return joint
    kind = space.choices[one.variant].kind
    shared_nodes = tuple(set(one.nodes) & set(other.nodes))
    if kind is not space.choices[other.variant].kind or len(shared_nodes) != 1:
        return None
    name = next((variant.name for variant in kind.variants if not variant.in_sweep), "")
    if name not in space.choices or shared_nodes[0] not in space.nodes_for(name):
        return None
    return joint._replace(variant=name, level=0, nodes=shared_nodes)


def _resize(plan: FaultPlan, fault: DrawnFault, for_ms: int) -> FaultPlan:
    """Return the plan with another length for a fault; what comes later keeps its distance to its end."""
    resized = fault._replace(for_ms=for_ms)
    growth_ms = for_ms - fault.for_ms
    # A fault that starts just before the end of a growing one may depend on that end, so it moves too.
    moves_from_ms = fault.end_ms - NEAR_MS if growth_ms > 0 else resized.end_ms
    faults = [resized]
    for other in plan.without(fault.number).faults:
        if other.at_ms >= moves_from_ms:
            faults.append(other._replace(at_ms=max(other.at_ms + growth_ms, fault.at_ms)))
        else:
            faults.append(other)
    changed = plan.having(faults)
    duration_ms = plan.duration_ms + changed.end_ms - plan.end_ms
    return changed._replace(duration_ms=max(duration_ms, min(SHORT_MS, plan.duration_ms)))


def _weaken(fault: DrawnFault, space: Space) -> DrawnFault | None:
    """Return the fault without its burst, or else a level lower, or else as the next weaker variant."""
    if fault.burst:
        return fault._replace(burst=False)
    if fault.level:
        return fault._replace(level=fault.level - 1)
    names = weaker_names(space.choices[fault.variant].variant)
    name = next((name for name in names if name in space.choices), "")
    if not name:
        return None
    count = space.choices[name].variant.count(len(space.members))
    weaker = fault._replace(variant=name, level=space.strongest(name), nodes=fault.nodes[:count])
    keeps_parameters = space.is_swept(weaker) or is_power_cut(weaker, space)
    return weaker if keeps_parameters else weaker._replace(extra_parameters=())
