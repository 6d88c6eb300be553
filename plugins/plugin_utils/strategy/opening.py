# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The plans that every search tries. Each has one fault, so it needs little shrinking. Pure.

A scenario that sets `search.episode` has none of them, because they take their lengths from measurements.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import chain, cycle, zip_longest
from typing import NamedTuple

from ...module_utils.fault_variant import OFTEN, RESTART, Variant
from .choices import weaker_names
from .draw import CONTENDED_MS
from .durations import sample_plan, with_duration
from .fault_plan import LEADER, USUAL, FaultPlan, Load
from .first_start import risks_first_start, synced_first, without_sync
from .fitting import fits
from .loads import loads_of
from .pace import LEAD_MS
from .promised_faults import is_promised, is_requested, judges_outage
from .space import Space


class OpeningKey(NamedTuple):
    """The identity of an opening plan. It has no times, because these change with each measurement."""

    variant: str
    load: Load
    service: str
    risks_first_start: bool


class _SurveyRank(NamedTuple):
    """A variant's place in the survey of services; the lowest rank comes first.

    That is a dead service, then a cut connection, then a silent service. The rest resemble these.
    """

    needs_no_restart: bool
    hits_one_node: bool
    causes_no_reaction: bool
    leaves_node_up: bool


def opening_key(plan: FaultPlan, space: Space) -> OpeningKey:
    """Return the identity of an opening plan."""
    fault = plan.faults[0]
    return OpeningKey(
        fault.variant, plan.load, space.services.name(fault.nodes), risks_first_start(plan, space)
    )


def opening_plans(space: Space) -> Iterator[FaultPlan]:
    """Yield the common faults on each service, and then, in turns, common faults and special cases."""
    if space.pace.episode_ms:
        return
    # The variants that cause a failover or a restart come first.
    variants = sorted(_drawn_variants(space), key=lambda variant: not variant.measures)
    loads: list[Load] = []
    for name in space.subject.workloads:
        loads += loads_of(name, space.subject, space.cluster)
    yield from common_service_plans(space)
    in_order = _harshest_first(variants) if space.profile.tries_harshest_first else variants
    faults = list(_common_faults_and_outages(space, in_order, loads))
    special_cases = chain(_contention_plans(space, variants[0], loads), _first_start_plans(space, faults))
    for turn in zip_longest((synced_first(plan, space) for plan in faults), special_cases):
        yield from filter(None, turn)


def common_service_plans(space: Space) -> Iterator[FaultPlan]:
    """Yield each common fault on each service of an application, and each fault on each connection."""
    for variant in _service_variants(space):
        if _is_common(variant, space) and not _is_in_grid(variant, space):
            yield from _on_each_target(space, variant)


def rare_service_plans(space: Space) -> Iterator[FaultPlan]:
    """Yield each of the other faults on each service of an application."""
    for variant in _service_variants(space):
        if not _is_common(variant, space):
            yield from _on_each_target(space, variant)


def promised_variants(space: Space) -> list[str]:
    """Return the variants under which a pass must have judged `longest_outage`, besides a grid's cells."""
    plans = (plan for plan in opening_plans(space) if judges_outage(plan, space))
    names = dict.fromkeys(plan.faults[0].variant for plan in plans)
    return [name for name in names if not space.grid_faults or is_requested(name, space)]


def _harshest_first(variants: list[Variant]) -> list[Variant]:
    """Put the harshest variant of each family first. Shrinking weakens a fault that was too harsh."""
    weaker = {variant.name: list(weaker_names(variant)) for variant in variants}
    included = set(chain.from_iterable(weaker.values()))
    return sorted(variants, key=lambda variant: 0 if variant.name in included else -len(weaker[variant.name]))


def _drawn_variants(space: Space) -> list[Variant]:
    return [space.choices[name].variant for name in space.variants]


def _common_faults_and_outages(
    space: Space, variants: list[Variant], loads: list[Load]
) -> Iterator[FaultPlan]:
    """Yield a plan for each of these variants. The workloads take turns, each in its usual shape."""
    usual_loads = cycle([load for load in loads if load == Load(load.type)] or [USUAL])
    # Without a leader to aim at, the common faults would only repeat those on each service.
    is_surveyed = space.profile.tells_services_apart and not space.has_leader
    for variant in variants:
        is_common = variant.chance >= OFTEN or is_promised(variant.name, space)
        if variant.is_outage or (is_common and not is_surveyed):
            yield _long_fault(space, variant.name, next(usual_loads))


def _first_start_plans(space: Space, plans: list[FaultPlan]) -> Iterator[FaultPlan]:
    """Yield the widest power cut among some plans, or else that of each service, without a sync."""
    if cuts := [plan for plan in plans if risks_first_start(plan, space)]:
        yield max(cuts, key=lambda plan: len(plan.faults[0].nodes))
    else:
        unsynced = (without_sync(plan, space) for plan in common_service_plans(space))
        yield from (plan for plan in unsynced if risks_first_start(plan, space))


def _contention_plans(space: Space, variant: Variant, loads: list[Load]) -> Iterator[FaultPlan]:
    """Yield a plan for each load whose users contend for keys: a long calm time, and then one short fault."""
    for load in loads:
        if not load.users:
            continue
        (sample,) = sample_plan(variant.name, space).faults
        fault = sample._replace(
            at_ms=space.pace.before_ms + CONTENDED_MS, for_ms=space.shortest_ms(variant.name, load)
        )
        plan = with_duration(FaultPlan(0, (fault,), load=load), space)
        if fits(plan, space):
            yield plan


def _service_variants(space: Space) -> list[Variant]:
    """Return the variants that hit one service or one connection of an application, in their order."""
    if not space.profile.tells_services_apart or space.pace.episode_ms:
        return []
    variants = []
    for variant in _drawn_variants(space):
        hits_one_node = variant.count(len(space.members)) == 1 and not variant.is_outage
        if hits_one_node or variant.is_pair:
            variants.append(variant)
    return sorted(variants, key=lambda variant: _survey_rank(variant, space))


def _survey_rank(variant: Variant, space: Space) -> _SurveyRank:
    return _SurveyRank(
        needs_no_restart=variant.measures != RESTART,
        hits_one_node=not variant.is_pair,
        causes_no_reaction=not variant.measures,
        leaves_node_up=not space.takes_down(variant.name),
    )


def _is_common(variant: Variant, space: Space) -> bool:
    return variant.is_pair or variant.chance >= OFTEN or is_promised(variant.name, space)


def _is_in_grid(variant: Variant, space: Space) -> bool:
    return any((cell.levels, cell.is_pair) == (variant.levels, variant.is_pair) for cell in space.grid_faults)


def _on_each_target(space: Space, variant: Variant) -> Iterator[FaultPlan]:
    """Yield a plan for each service that a variant can hit, or for each connection if it needs two nodes."""
    plan = _long_fault(space, variant.name, USUAL)
    for nodes in space.services.targets(variant.is_pair).values():
        aimed = plan.with_fault(plan.faults[0]._replace(nodes=nodes))
        can_be_hit = variant.is_pair or nodes[0] in space.nodes_for(variant.name)
        if can_be_hit and fits(aimed, space):
            yield synced_first(with_duration(aimed, space), space)


def _long_fault(space: Space, name: str, load: Load) -> FaultPlan:
    """Return a plan with one fault. If that leaves a majority, it hits the leader and outlasts a failover."""
    sample = sample_plan(name, space)
    band = space.pace.bands[0] if space.is_outage(sample) else space.pace.beyond_failover
    middle_ms = (band.min_ms + band.max_ms) // 2
    fault = sample.faults[0]._replace(
        at_ms=space.pace.before_ms + LEAD_MS,
        for_ms=max(space.shortest_ms(name), min(middle_ms, space.longest_ms(name))),
        level=space.strongest(name),
    )
    if space.promise and is_promised(name, space):
        fault = fault._replace(for_ms=max(fault.for_ms, space.promise.fault_ms))
    if space.can_hit_leader(name):
        fault = fault._replace(nodes=LEADER)
    return with_duration(FaultPlan(0, (fault,), load=load), space)
