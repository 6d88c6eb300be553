# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The changes that shrinking tries on a plan. Pure."""

from __future__ import annotations

from collections.abc import Hashable, Iterator
from itertools import combinations

from .choices import weaker_names
from .fault_plan import LEADER, Drawn, FaultPlan, Load
from .space import SHORT_MS, Space

Steps = Iterator[tuple[Hashable, FaultPlan]]
"""Other plans, each with a name for its change: a change that was rejected is not tried again in a pass."""
# Faults with a smaller gap may act as one.
NEAR_MS = 200
# A plan with more faults loses half of them at a time.
FEW_FAULTS = 7
# The least milliseconds of load that are kept between the first answers and the first fault, and at the end.
LEAD_MS, TAIL_MS = 1500, 1000
# A shorter plan is worth its runs if it has at most this share of the duration.
WORTHWHILE = 0.7
# A fault that seldom shows a failure is tried so many times as long.
LONGER = 3


def alone(plan: FaultPlan, space: Space) -> Steps:
    """Keep no fault, or just one, aimed at the leader where that is possible; the longest come first."""
    if plan.faults:
        yield "none", plan.having(())
    for fault in _longest(plan):
        single = _without_idle_time(plan.having([fault]), space)
        yield ("alone", fault.number), next((aimed for _change, aimed in by_role(single, space)), single)


def _longest(plan: FaultPlan) -> list[Drawn]:
    return sorted(plan.faults, key=lambda each: -each.for_ms)[:FEW_FAULTS]


def fewer(plan: FaultPlan, space: Space) -> Steps:
    """Remove idle time or faults, or replace two faults that follow each other closely on a node with one."""
    if (shorter := _without_idle_time(plan, space)).duration_ms <= WORTHWHILE * plan.duration_ms:
        yield ("idle", len(plan.faults)), shorter
    if (count := len(plan.faults)) > FEW_FAULTS:
        halves = (plan.faults[count // 2 :], plan.faults[: count // 2])
        yield from ((half, _without_idle_time(plan.having(half), space)) for half in halves)
    for fault in sorted(plan.faults, key=lambda each: each.for_ms):
        yield fault.number, plan.without(fault.number)
    if count > 2:
        yield from ((("only", fault.number), plan.having([fault])) for fault in _longest(plan))
    for one, other in combinations(plan.faults, 2):
        if other.at_ms < one.end_ms + NEAR_MS and (joint := _joined(one, other, space)):
            yield (one.number, other.number), plan.without(other.number).with_fault(joint)


def _without_idle_time(plan: FaultPlan, space: Space) -> FaultPlan:
    """Return the plan with no more load before and after its faults than the system needs."""
    if not plan.faults:
        return plan
    early_ms = max(plan.faults[0].at_ms - space.pace.before_ms - LEAD_MS, 0)
    moved = plan.having(fault.moved(-early_ms) for fault in plan.faults)
    needed_ms = max(space.needed_ms(moved), round(moved.end_ms + TAIL_MS, -2))
    return moved._replace(duration_ms=min(needed_ms, plan.duration_ms))


def _joined(one: Drawn, other: Drawn, space: Space) -> Drawn | None:
    """Return a fault that covers two of one type: a longer one, or the type's first variant on their node."""
    kind, shared = space.choices[one.variant].kind, tuple(set(one.nodes) & set(other.nodes))
    joint = one._replace(for_ms=max(one.end_ms, other.end_ms) - one.at_ms)
    if (one.variant, one.nodes) == (other.variant, other.nodes):
        return joint
    name = next((each.name for each in kind.variants if not each.in_sweep), "")
    fits = kind is space.choices[other.variant].kind and name in space.choices and len(shared) == 1
    fits = fits and shared[0] in space.nodes_for(name)
    return joint._replace(variant=name, level=0, nodes=shared) if fits else None


def by_role(plan: FaultPlan, space: Space) -> Steps:
    """Aim a fault at the leader: the named node may have been the leader by chance."""
    if len(space.members) == 1 or (len(plan.faults) > 1 and any(map(space.is_swept, plan.faults))):
        return  # the faults of a scene belong on one node
    for fault in plan.faults:
        if fault.nodes != LEADER and space.can_hit_leader(fault.variant):
            yield ("leader", fault.number), plan.with_fault(fault._replace(nodes=LEADER))


def surer(plan: FaultPlan, space: Space) -> Steps:
    """Make a plan fail more often: aim at the leader or an earlier occurrence, or make it longer."""
    yield from by_role(plan, space)
    for fault in (each for each in plan.faults if dict(each.own).get("occurrence", 1) > 1):
        earlier = tuple((key, max(each // 4, 1) if key == "occurrence" else each) for key, each in fault.own)
        yield ("earlier", fault.number), plan.with_fault(fault._replace(own=earlier))
    most_ms = space.pace.bands[-1].most_ms
    for fault in _longest(plan)[:2]:
        if (for_ms := min(LONGER * fault.for_ms, most_ms)) >= 1.5 * fault.for_ms:
            yield ("longer", fault.number), _resized(plan, fault, for_ms)
    if not plan.faults and plan.duration_ms <= 10 * SHORT_MS:
        yield "longer", plan._replace(duration_ms=2 * plan.duration_ms)


def milder(plan: FaultPlan, space: Space) -> Steps:
    """Use the usual load, cut idle time, and make a fault shorter or weaker."""
    if plan.load != (usual := Load(plan.load.type)):
        yield "load", plan._replace(load=usual)
    halved = plan._replace(duration_ms=max(SHORT_MS, round(plan.duration_ms // 2, -2)))
    if (
        shorter := _without_idle_time(plan, space) if plan.faults else halved
    ).duration_ms < 0.8 * plan.duration_ms:
        yield "idle", shorter
    for fault in plan.faults:
        if weaker := _weaker(fault, space):
            yield ("weaker", fault.number), plan.with_fault(weaker)
        shortest_ms = space.shortest_ms(fault.variant, plan.load)
        for change, for_ms in (("shortest", shortest_ms), ("half", round(fault.for_ms // 2, -1))):
            if shortest_ms <= for_ms < 0.8 * fault.for_ms and not fault.own:  # a point is over at once
                yield (change, fault.number, fault.variant), _resized(plan, fault, for_ms)


def _resized(plan: FaultPlan, fault: Drawn, for_ms: int) -> FaultPlan:
    """Return the plan with another length for a fault; what comes later keeps its distance to its end."""
    more_ms, resized = for_ms - fault.for_ms, fault._replace(for_ms=for_ms)
    changed = plan.having(
        each._replace(at_ms=max(each.at_ms + more_ms, fault.at_ms))
        if each != resized and each.at_ms >= min(fault.end_ms - NEAR_MS * (more_ms > 0), resized.end_ms)
        else each
        for each in plan.with_fault(resized).faults
    )
    duration_ms = plan.duration_ms + changed.end_ms - plan.end_ms
    return changed._replace(duration_ms=max(duration_ms, min(SHORT_MS, plan.duration_ms)))


def _weaker(fault: Drawn, space: Space) -> Drawn | None:
    if fault.burst:
        return fault._replace(burst=False)
    if fault.level:
        return fault._replace(level=fault.level - 1)
    name = next(
        (each for each in weaker_names(space.choices[fault.variant].variant) if each in space.choices), ""
    )
    if not name:
        return None
    count = space.choices[name].variant.count(len(space.members))
    weaker = fault._replace(variant=name, level=space.strongest(name), nodes=fault.nodes[:count])
    return weaker if space.is_swept(weaker) else weaker._replace(own=())
