# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Group the services of a twin's hosts into tiers, which have the names of the user's groups. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace

from ...module_utils.services import EVERY_NODE
from ..system.tiers import tier_places
from .inventory import SiteInventory

# Words in the names of groups that say where or what a host is, but not what it does.
VAGUE_WORDS = frozenset({
    EVERY_NODE, "prod", "production", "stage", "staging", "test", "testing", "dev", "development", "qa",
    "env", "site", "dc", "datacenter", "region", "zone", "rack", "eu", "us", "east", "west", "north", "south",
    "linux", "debian", "ubuntu", "vagrant", "vm", "vms", "cloud", "common", "managed", "monitored",
})  # fmt: skip

Placement = tuple[str, str]
"""A host, and a unit that runs on it."""


@dataclass(frozen=True)
class _Candidate:
    """A group or a host, with the units that all of its hosts run."""

    name: str
    hosts: frozenset[str]
    units: frozenset[str]
    programs: tuple[str, ...] = ()
    """What its first host runs, in the order of the starts."""

    @property
    def placements(self) -> set[Placement]:
        return {(host, unit) for host in self.hosts for unit in self.units}

    @property
    def vagueness(self) -> int:
        """0 if its name recalls one of its units, 2 if it says nothing about the hosts' purpose, else 1."""
        words = _words(self.name)
        if any(map(self._recalls, (*self.units, *self.programs))):
            return 0
        return 2 if words and VAGUE_WORDS.issuperset(words) else 1

    @property
    def later_programs(self) -> int:
        """How many programs were started after the one that its name recalls.

        What a host is for is started last, after the helpers that it needs.
        """
        recalled = [place for place, program in enumerate(self.programs, 1) if self._recalls(program)]
        return len(self.programs) - max(recalled, default=0)

    def _recalls(self, program: str) -> bool:
        starts = [word for word in _words(program)[:1] if len(word) > 2]
        return any(word.startswith(start) for word in _words(self.name) for start in starts)


def _words(name: str) -> list[str]:
    return re.findall(r"[a-z]+", name.lower())


def propose_tiers(
    services: Mapping[str, Collection[str]],
    groups: Mapping[str, Sequence[str]],
    programs: Mapping[str, Sequence[str]] | None = None,
) -> dict[str, list[str]]:
    """Return the units of each tier, so that the tiers of a host together have exactly its `services`.

    Tiers are as few groups as a greedy search finds. Only what no group has in common goes under the name of
    a host. A group hides a host of the same name, so the units of that host alone may be left out.
    """
    of_groups = []
    of_hosts = []
    for name, hosts in tier_places(list(services), groups).items():
        if name in groups or (name == EVERY_NODE and len(hosts) > 1):
            own = tuple((programs or {}).get(hosts[0], ()))
            of_groups.append(replace(_candidate(name, hosts, services), programs=own))
        elif name != EVERY_NODE:
            of_hosts.append(_candidate(name, hosts, services))
    chosen = [*_cover(of_groups), *of_hosts]
    tiers = {}
    covered: set[Placement] = set()
    for tier in chosen:
        units = [unit for unit in tier.units if not covered.issuperset((host, unit) for host in tier.hosts)]
        covered |= tier.placements
        if units:
            tiers[tier] = sorted(units)
    order = list(services)
    in_order = sorted(
        tiers, key=lambda tier: (min(map(order.index, tier.hosts)), -len(tier.hosts), tier.name)
    )
    return {tier.name: tiers[tier] for tier in in_order}


def propose_managed(
    services: Mapping[str, Collection[str]],
    groups: Mapping[str, Sequence[str]],
    disabled: Mapping[str, Collection[str]],
) -> dict[str, list[str]]:
    """Return the units that a cluster manager seems to move, each with the hosts on which it may run.

    Such a unit runs on some hosts of a group whose hosts are alike in all else. All of them have it
    installed, and have it `disabled`.
    """
    managed: dict[str, list[str]] = {}
    for hosts in sorted(tier_places(list(services), groups).values(), key=len, reverse=True):
        shared = set.intersection(*(set(services[host]) for host in hosts)) if hosts else set()
        partial = {unit for host in hosts for unit in services[host]} - shared
        if shared and all(unit in disabled[host] for unit in partial for host in hosts):
            managed = dict.fromkeys(sorted(partial), hosts) | managed
    return managed


def propose_single_points(places: Mapping[str, Sequence[str]], inventory: SiteInventory) -> list[str]:
    """Return the tiers for which the whole inventory has only one host; `places` has those of the twin."""
    single = []
    for tier, hosts in places.items():
        if len(hosts) != 1:
            continue
        # The tier of a host's own name has what none of its groups has in common.
        members = inventory.members(tier) or _absent_peers(hosts[0], places, inventory)
        if all(name in hosts or inventory.is_controller(name) for name in members):
            single.append(tier)
    return single


def _absent_peers(host: str, places: Mapping[str, Sequence[str]], inventory: SiteInventory) -> list[str]:
    """Return the hosts that are in exactly the groups of a host, but that the twin lacks."""
    present = {name for hosts in places.values() for name in hosts}
    groups = inventory.groups_of(host)
    return [name for name in inventory.hosts if name not in present and inventory.groups_of(name) == groups]


def with_managed(
    services: Mapping[str, Collection[str]], managed: Mapping[str, Sequence[str]]
) -> dict[str, list[str]]:
    """Return the services of each host, with the managed units that may move to it."""
    return {
        host: list(dict.fromkeys([*own, *(unit for unit, hosts in managed.items() if host in hosts)]))
        for host, own in services.items()
    }


def _candidate(name: str, hosts: Sequence[str], services: Mapping[str, Collection[str]]) -> _Candidate:
    shared = frozenset.intersection(*(frozenset(services[host]) for host in hosts))
    return _Candidate(name, frozenset(hosts), shared)


def _cover(candidates: Sequence[_Candidate]) -> list[_Candidate]:
    """Return few candidates that together have the placements of all; the widest first."""
    left = {placement for candidate in candidates for placement in candidate.placements}
    chosen = []
    while left:
        best = min(
            candidates,
            key=lambda tier: (-len(tier.placements & left), tier.vagueness, tier.later_programs, tier.name),
        )
        chosen.append(best)
        left -= best.placements
    for tier in sorted(chosen, key=lambda tier: -tier.vagueness):
        of_others = {placement for other in chosen if other is not tier for placement in other.placements}
        if tier.placements <= of_others:
            chosen.remove(tier)
    return sorted(chosen, key=lambda tier: -len(tier.hosts))
