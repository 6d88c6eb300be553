# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build a search space from the variants that can be drawn on a cluster, and say why others cannot. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import replace

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault_variant import COLD, ISOLATES, LISTS_CALLS, Cell
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.words import duration
from ..plan.faults import unfit_nodes
from ..scenario.search import LONGEST_EPISODE_S
from .choices import Choice, cell_choices, choices_for, why_no_calls
from .durations import sample_plan
from .fault_plan import FaultPlan
from .profile import StageName, choose_profile
from .space import SHORT_MS, Space
from .subject import Subject

SWEEP = "crash points"
"""The name of all variants of the sweep together."""
CALLS = "call"
"""The name of all variants for calls together."""


def build_space(subject: Subject, cluster: ClusterView, only_grid: bool = False) -> Space:
    """Return the space of a search. A variant stays only if a plan with one short fault of it can run.

    Raises InputError if a fault that was asked for cannot be drawn, or none at all.
    """
    space = Space(subject, cluster, choose_profile(subject.parsed.system, cluster, only_grid))
    if only_grid:
        _check_for_grid(subject)
    _check_longest_fault(space)
    _add_choices(space)
    if space.profile.tells_units_apart:
        space.choices = {name: _among_fit_nodes(name, space) for name in space.choices}
    if cluster.terms:
        space.choices = {name: _among_allowed_nodes(name, space) for name in space.choices}
    reasons = {name: _why_not_drawn(name, space) for name in space.choices}
    leave_out({name: reason for name, reason in reasons.items() if reason}, space)
    return space


def leave_out(reasons: Mapping[str, str], space: Space) -> None:
    """Remove variants; raises InputError if none is left of an entry of `faults`, or none at all."""
    swept = [name for name, choice in space.choices.items() if choice.variant.in_sweep]
    sweep_reason = next((reasons[name] for name in swept if name in reasons), "")
    if sweep_reason:  # the sweep needs all of its variants
        reasons = {**reasons, **dict.fromkeys(swept, sweep_reason)}
    removed = {name: space.choices.pop(name) for name in reasons}
    remaining_keys = {choice.key for choice in space.choices.values()}
    for name, choice in removed.items():
        label = SWEEP if name in swept else name
        if isinstance(choice.variant, Cell):
            space.refused_columns[name] = reasons[name]
            if LISTS_CALLS not in choice.variant.part:
                continue
            label = CALLS
            remaining_keys.discard(choice.key)  # no other variant for calls is of use without it
        space.left_out[label] = reasons[name]
        if choice.key and choice.key not in remaining_keys:
            given = f"{label}, which cannot be drawn ({reasons[name]})"
            raise space.subject.source.refused(Mistake(choice.key, given=given, allowed="other faults"))
    if not space.variants:
        raise space.subject.source.refused(Mistake("search", f"no plan fits. {left_out_words(space)}"))


def left_out_words(space: Space) -> str:
    """Return a sentence about the variants that are not drawn; empty if there are none."""
    return not_drawn_sentence(space.left_out.items())


def not_drawn_sentence(left_out: Iterable[tuple[str, str]]) -> str:
    """Return a sentence that groups names by the reason why they are not drawn; empty if there are none."""
    names_by_reason: dict[str, list[str]] = {}
    for name, reason in left_out:
        names_by_reason.setdefault(reason, []).append(name)
    parts = [f"{', '.join(names)} ({reason})" for reason, names in names_by_reason.items()]
    return f"Not drawn: {'; '.join(parts)}." if parts else ""


def _add_choices(space: Space) -> None:
    """Add the variants that the scenario and the profile ask for, whether or not they can be drawn."""
    search = space.subject.search
    try:
        space.choices = choices_for(search, space.cluster, space.system, space.providers, space.profile)
    except ValueError as error:
        raise space.subject.source.refused(mistakes_in(error)) from None
    if StageName.GRID in space.profile.stages and not (search.faults or search.episode):
        cells = cell_choices(space.cluster, space.system)
        space.choices |= cells
        space.grid_faults = [choice.variant for choice in cells.values() if isinstance(choice.variant, Cell)]
    if not why_no_calls(search, space.profile):
        key = "search.calls" if search.calls else ""
        for name, cell in cell_choices(space.cluster, space.system, of_calls=True).items():
            space.choices[name] = replace(cell, key=key)


def _check_for_grid(subject: Subject) -> None:
    for key, value in (("faults", subject.search.faults), ("episode", subject.search.episode)):
        if value:
            allowed = "none, as the grid has faults and lengths of its own"
            raise subject.source.refused(Mistake(f"search.{key}", given="for a grid", allowed=allowed))


def _check_longest_fault(space: Space) -> None:
    search = space.subject.search
    episode_s = search.episode or LONGEST_EPISODE_S
    if search.longest_fault and search.longest_fault > episode_s:
        given = duration(search.longest_fault)
        allowed = f"at most the episode, {duration(episode_s)}"
        raise space.subject.source.refused(Mistake("search.longest_fault", given=given, allowed=allowed))


def _among_fit_nodes(name: str, space: Space) -> Choice:
    """Return a choice without the nodes that lack its units. If all do, the choice is left out later."""
    choice = space.choices[name]
    if choice.variant.aim:
        return choice
    try:
        unfit = unfit_nodes(choice.kind, space.params(name), space.cluster)
    except ValueError:  # there are no nodes for it, or its parameters are wrong
        return choice
    fit = [node for node in space.nodes_for(name) if node not in unfit]
    if not fit or fit == space.nodes_for(name):
        return choice
    return replace(choice, variant=replace(choice.variant, among=fit))


def _among_allowed_nodes(name: str, space: Space) -> Choice:
    """Return a choice of one node without the attached hosts that it must not hit, unless that is all."""
    choice = space.choices[name]
    if choice.variant.count(len(space.members)) != 1:
        return choice
    allowed = [node for node in space.nodes_for(name) if not space.problem(_sample_on(name, node, space))]
    return replace(choice, variant=replace(choice.variant, among=allowed)) if allowed else choice


def _sample_on(name: str, node: str, space: Space) -> FaultPlan:
    fault = space.sample_fault(name, [node])
    return FaultPlan(fault.end_ms + SHORT_MS, (fault,))


def _why_not_drawn(name: str, space: Space) -> str:
    """Return why not even one fault of a variant fits; empty if it does."""
    choice = space.choices[name]
    if reason := _why_too_few_nodes(name, space):
        return reason
    for provider in space.providers:
        refusals = [row.refused.get(provider, "") for row in choice.kind.catalogue]
        if refusals and all(refusals):
            return f"the provider {provider} lacks it: {refusals[0]}"
    if space.shortest_ms(name) > space.longest_ms(name):
        return f"episode and longest_fault must allow {duration(space.shortest_ms(name) / 1000)}"
    if space.outage_refusal and space.is_outage(sample_plan(name, space)):
        if choice.variant.is_outage:
            return space.outage_refusal
        return "no node may go down without `partition_tolerance: 1` in cluster.yml"
    for member in space.members:
        if reason := choice.variant.needs(space.cluster, member):
            return reason
    return space.problem(sample_plan(name, space))


def _why_too_few_nodes(name: str, space: Space) -> str:
    choice = space.choices[name]
    is_connection = choice.variant.is_pair and space.profile.tells_services_apart
    min_members = 2 if is_connection else choice.variant.fewest_members
    if isinstance(choice.variant, Cell) and space.single_points and {ISOLATES, COLD} & {*choice.variant.part}:
        min_members = 1
    members = space.members if choice.kind.may_take_down() else space.running
    if len(members) < min_members:
        return f"at least {min_members} members are needed"
    if 0 < choice.variant.count(len(space.members)) <= len(space.nodes_for(name)):
        return ""
    if space.profile.tells_units_apart:
        return "too many nodes have no unit for it, or are kept from faults"
    return "too many nodes are kept from faults"
