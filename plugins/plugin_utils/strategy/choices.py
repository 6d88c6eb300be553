# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The variants of faults that a search considers: the defaults, or those that a scenario asks for. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.fault_variant import OFTEN, Variant
from ...module_utils.words import plain
from ..scenario.conditions import FaultClass
from ..scenario.search import Search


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


def choices_for(search: Search, providers: set[str]) -> dict[str, Choice]:
    """Return the choices by name."""
    defaults = (
        each
        for each in _all_choices()
        if each.variant.chance and providers <= set(each.variant.providers or providers)
    )
    return {each.variant.name: each for each in _asked(search) or defaults}


def weaker_names(variant: Variant) -> Iterator[str]:
    """Yield the names of the variants that are weaker than one, from the next to the weakest."""
    by_name = {each.variant.name: each.variant for each in _all_choices()}
    while variant.weaker:
        yield variant.weaker
        variant = by_name[variant.weaker]


def _all_choices() -> Iterator[Choice]:
    return (Choice(kind, variant) for kind in fault_kinds() for variant in fault_class(kind).variants)


def _asked(search: Search) -> list[Choice]:
    """Return the choices in the scenario's `faults`; a variant that is named is drawn often."""
    choices = []
    for place, given in sorted(enumerate(search.faults), key=lambda item: item[1] not in fault_kinds()):
        key = f"search.faults[{place}]"
        if not isinstance(given, str):
            choices.append(Choice(given["type"], _exact(given, place + 1), key))
        for each in (each for each in _all_choices() if given in (each.type, each.variant.name)):
            chance = (given == each.type and each.variant.chance) or OFTEN
            choices.append(Choice(each.type, replace(each.variant, chance=chance), key))
    return choices


def _exact(given: Mapping[str, Any], number: int) -> Variant:
    """Return the variant of a fault whose parameters the user has written."""
    kind, params = fault_class(given["type"]), {key: given[key] for key in given if key != "type"}
    described = plain(params).replace("{", "{{").replace("}", "}}")
    alike = [
        each for each in kind.variants if next(iter(each.levels[0].items()), None) in list(params.items())
    ]
    alike = alike or list(kind.variants)
    all_members = kind.names_nodes(params) or kind.divides_nodes(params)
    return Variant(
        f"{given['type'].replace('_', '-')}{number}",
        f"{given['type']} ({described}){'' if all_members else ' on {nodes}'}",
        [params],
        chance=OFTEN,
        shortest_s=max((each.shortest_s for each in alike), default=2.0),
        hidden_by=alike[0].hidden_by if alike else kind.disables,
        aim=(lambda _nodes, _others: {}) if all_members else None,
    )
