# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which of this host's units depend on each other, as far as systemd or a unit that hosts others knows."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..linux import service_units, systemd_bus
from ..linux.hosted_units import is_hosted

HARD = ("Requires", "Requisite", "BindsTo", "PartOf", "Triggers")
"""These are also followed through other units, such as a socket or a target."""
SOFT = ("Wants", "After", "Upholds", "Conflicts", "OnFailure", "OnSuccess", "StopPropagatedFrom")
"""These count for one step only: through `basic.target`, they would join all units."""
Links = Mapping[str, Sequence[str]]


def unit_needs(check: bool, units: Sequence[str]) -> dict[str, Any]:
    """Return, for each of some units, those of them that it depends on. Raises OSError."""
    states = dict(zip(units, service_units.show(units)))
    listed = {state.name: unit for unit, state in states.items()}
    direct = _links([name for name in listed if not is_hosted(name)], HARD + SOFT)
    for state in states.values():
        for dependent in state.dependents:
            direct.setdefault(dependent, []).append(state.name)
    hard: dict[str, list[str]] = {}
    newest = direct
    while further := {name for names in newest.values() for name in names} - listed.keys() - hard.keys():
        newest = _links(sorted(further), HARD)
        hard.update(newest)
    needs = {unit: reached(direct.get(name, ()), hard) & listed.keys() for name, unit in listed.items()}
    return {"needs": {unit: sorted(listed[name] for name in names) for unit, names in needs.items()}}


def _links(names: Sequence[str], properties: Sequence[str]) -> dict[str, list[str]]:
    """Return the units that some properties of each unit name."""
    return {
        name: [other for key in properties for other in systemd_bus.strings(message, key)]
        for name, message in zip(names, systemd_bus.all_properties(names))
    }


def reached(starts: Sequence[str], links: Links) -> set[str]:
    """Return some names, and all that their links lead to. Pure."""
    found = set(starts)
    newest = found
    while newest := {name for known in newest for name in links.get(known, ())} - found:
        found |= newest
    return found
