# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The plans that come before any random one. Each has one fault, so it needs little shrinking. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import cycle

from ...module_utils.fault_variant import OFTEN, RESTART, Variant
from .draw import CONTENDED_MS, LEAST_WINDOW_MS
from .fault_plan import LEADER, FaultPlan, Load
from .loads import loads_of
from .space import Space


def opening_plans(space: Space) -> Iterator[FaultPlan]:
    """Yield each common fault and outage, then contention for each workload; none for a fixed episode."""
    if space.pace.episode_ms:
        return
    variants = sorted(
        (space.choices[name].variant for name in space.variants), key=lambda each: not each.measures
    )
    loads = [
        load for name in space.subject.workloads for load in loads_of(name, space.subject, space.cluster)
    ]
    plain = cycle([each for each in loads if each == Load(each.type)] or [Load()])
    yield from on_each_service(space, common=True)
    for variant in variants:
        if (variant.chance >= OFTEN and (space.has_leader or not space.services.names)) or variant.is_outage:
            yield _long_fault(space, variant.name, next(plain))
    for load in (each for each in loads if each.users):
        (fault,) = space.sample(variants[0].name).faults
        fault = fault._replace(
            at_ms=space.pace.before_ms + CONTENDED_MS, for_ms=space.shortest_ms(fault.variant, load)
        )
        if space.fits(plan := space.ended(FaultPlan(0, (fault,), load=load))):
            yield plan


def on_each_service(space: Space, common: bool) -> Iterator[FaultPlan]:
    """Yield the common faults, or else the others, on each service and connection of an application."""
    variants = (
        space.choices[name].variant
        for name in space.variants
        if space.services.names and not space.pace.episode_ms
    )
    for variant in sorted(variants, key=lambda each: _place(each, space)):
        is_single = variant.count(len(space.members)) == 1 and not variant.is_outage
        if (is_single or variant.is_pair) and (variant.is_pair or variant.chance >= OFTEN) == common:
            plan = _long_fault(space, variant.name, Load())
            for nodes in space.services.targets(variant.is_pair).values():
                aimed = plan.with_fault(plan.faults[0]._replace(nodes=nodes))
                if (variant.is_pair or nodes[0] in space.nodes_for(variant.name)) and space.fits(aimed):
                    yield aimed


def _place(variant: Variant, space: Space) -> tuple[bool, ...]:
    """Sort a dead service first, then a cut connection, then a silent service. The rest resemble these."""
    return (
        variant.measures != RESTART,
        not variant.is_pair,
        not variant.measures,
        not space.takes_down(variant.name),
    )


def opening_name(plan: FaultPlan, space: Space) -> tuple[str, Load, str]:
    """Return what tells one of these plans from the others, whatever has been measured."""
    return plan.faults[0].variant, plan.load, space.services.name(plan.faults[0].nodes)


def _long_fault(space: Space, name: str, load: Load) -> FaultPlan:
    """Return a plan with one fault. If that leaves a majority, it hits the leader and outlasts a failover."""
    sample, pace = space.sample(name), space.pace
    band = pace.bands[0] if space.is_outage(sample) else pace.beyond
    fault = sample.faults[0]._replace(
        at_ms=pace.before_ms + LEAST_WINDOW_MS,
        for_ms=max(space.shortest_ms(name), min((band.least_ms + band.most_ms) // 2, space.longest_ms(name))),
        level=space.strongest(name),
    )
    aimed = fault._replace(nodes=LEADER) if space.can_hit_leader(name) else fault
    return space.ended(FaultPlan(0, (aimed,), load=load))
