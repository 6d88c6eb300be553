# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The variants of faults that a search considers: the defaults, or those that a scenario asks for. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.fault_variant import AT_A_CALL, LISTS_CALLS, OFTEN, Cell, Variant
from ...module_utils.mistake import Mistake
from ...module_utils.words import plain
from ..scenario.conditions import FaultClass
from ..scenario.search import Search
from .profile import Profile


@dataclass(frozen=True)
class Choice:
    """A variant that may be drawn; `key` is its place in the scenario, if it was asked for."""

    type: str
    variant: Variant
    key: str = ""

    @property
    def kind(self) -> FaultClass:
        """The class of its fault type."""
        return fault_class(self.type)


def choices_for(
    search: Search, cluster: ClusterView, system: str, providers: set[str], profile: Profile
) -> dict[str, Choice]:
    """Return the choices by name, including those of the sweep; raises ValueError."""
    every: list[Choice] = []
    for kind in fault_kinds():
        every += [Choice(kind, variant) for variant in fault_class(kind).variants_for(cluster, system)]
    chosen = _asked(search, every) or [choice for choice in every if _is_default(choice.variant, providers)]
    if not unswept(search, profile):
        key = "search.crash_points" if search.crash_points else ""
        chosen += [replace(choice, key=key) for choice in every if choice.variant.in_sweep]
    return {choice.variant.name: choice for choice in chosen}


def _is_default(variant: Variant, providers: set[str]) -> bool:
    """Return whether a variant is drawn on nodes of these providers, unless the scenario lists its faults."""
    suits_providers = not variant.providers or providers <= set(variant.providers)
    return bool(variant.chance) and suits_providers


def cell_choices(cluster: ClusterView, system: str, of_calls: bool = False) -> dict[str, Choice]:
    """Return the columns of the grid by name: those of its calls, or else all others."""
    choices = {}
    for kind in fault_kinds():
        for cell in fault_class(kind).cells_for(cluster, system):
            if is_of_calls(cell) == of_calls:
                choices[cell.name] = Choice(kind, cell)
    return choices


def is_of_calls(variant: Variant) -> bool:
    """Return whether a variant lists calls, or acts at one."""
    return isinstance(variant, Cell) and not {LISTS_CALLS, AT_A_CALL}.isdisjoint(variant.part)


def why_no_calls(search: Search, profile: Profile) -> str:
    """Return why a search leaves the calls between nodes alone; empty if it breaks them."""
    if search.calls is not None:
        return "" if search.calls else "search.calls is off"
    return profile.why_no_calls or _why_only_on_request("calls", search)


def unswept(search: Search, profile: Profile) -> str:
    """Return why a search has no sweep; empty if it has one."""
    if search.crash_points is not None:
        return "" if search.crash_points else "search.crash_points is off"
    return profile.why_no_sweep or _why_only_on_request("crash_points", search)


def _why_only_on_request(key: str, search: Search) -> str:
    if search.faults or search.episode:
        return f"beside search.faults or episode only with search.{key}"
    return ""


def weaker_names(variant: Variant) -> Iterator[str]:
    """Yield the names of the variants that are weaker than one, from the next to the weakest."""
    by_name: dict[str, Variant] = {}
    for kind in fault_kinds():
        by_name |= {other.name: other for other in fault_class(kind).variants}
    while variant.weaker:
        yield variant.weaker
        variant = by_name[variant.weaker]


def _asked(search: Search, every: Sequence[Choice]) -> list[Choice]:
    """Return the choices in the scenario's `faults`; a variant that is named is drawn often."""
    choices = []
    for place, given in sorted(enumerate(search.faults), key=lambda item: item[1] not in fault_kinds()):
        key = f"search.faults[{place}]"
        if not isinstance(given, str):
            variants = [each.variant for each in every if each.type == given["type"]]
            choices.append(Choice(given["type"], _exact(given, place + 1, variants), key))
            continue
        if not (named := [each for each in every if given in (each.type, each.variant.name)]):
            raise Mistake(key, given=f"{given}, of which system.yml has none", allowed="other faults")
        for each in named:
            chance = (given == each.type and each.variant.chance) or OFTEN
            choices.append(Choice(each.type, replace(each.variant, chance=chance), key))
    return choices


def _exact(given: Mapping[str, Any], number: int, variants: Sequence[Variant]) -> Variant:
    """Return the variant of a fault whose parameters the user has written."""
    kind, params = fault_class(given["type"]), {key: given[key] for key in given if key != "type"}
    described = plain(params).replace("{", "{{").replace("}", "}}")
    alike = [each for each in variants if next(iter(each.levels[0].items()), None) in list(params.items())]
    if alike and alike[0].is_action:
        return replace(alike[0], chance=OFTEN)
    alike = [each for each in alike or variants if each.fewest_members < 3 and not each.in_sweep]
    all_members = kind.names_nodes(params) or kind.divides_nodes(params)
    title = f"{given['type']} ({described})" if params else given["type"]
    return Variant(
        f"{given['type'].replace('_', '-')}{number}",
        f"{title}{'' if all_members else ' on {nodes}'}",
        [params],
        chance=OFTEN,
        shortest_s=max((each.shortest_s for each in alike), default=2.0),
        hidden_by=alike[0].hidden_by if alike else kind.disables,
        aim=(lambda _nodes, _others: {}) if all_members else None,
    )
