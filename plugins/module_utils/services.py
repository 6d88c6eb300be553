# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The services of a system, each with its nodes and its units. Pure.

A service is a tier of `units` in `system.yml`, or a service of a Compose file. A node that belongs to neither
is a service of its own.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Optional

from .oci.planned import PlannedContainer
from .values import not_among

EVERY_NODE = "all"
"""The tier that has all nodes of a system."""
ACTIVE = "active"
STANDBY = "standby"


@dataclass(frozen=True)
class Service:
    """Nodes that run the same units for the same purpose. A cluster manager starts the `managed` ones."""

    name: str
    nodes: Sequence[str]
    units: Sequence[str]
    managed: Sequence[str] = ()


@dataclass(frozen=True)
class PeerGroup:
    """The nodes on which one unit does the same job, named `TIER/UNIT`. One may take over from another."""

    name: str
    unit: str
    nodes: Sequence[str]
    is_managed: bool = False

    def role_name(self, role: str) -> str:
        """Return the name by which a scenario aims at its `ACTIVE` or `STANDBY` node."""
        return re.sub(r"[^A-Za-z0-9._-]", "-", f"{role}-{self.name}")


@dataclass(frozen=True)
class Layout:
    """What one system runs on which of its `members`.

    Without `tiers`, every member has all `units`. With them, a member has those of its tiers, which may be
    several or none. `containers` are by node, and `groups` are those of `cluster.yml`, with their nodes.
    """

    members: Sequence[str]
    units: Sequence[str] = ()
    tiers: Optional[Sequence[Service]] = None
    containers: Mapping[str, PlannedContainer] = field(default_factory=dict)
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)

    @property
    def running(self) -> list[str]:
        """The members that are not jobs, which end before any run."""
        jobs = {node for node, container in self.containers.items() if container.is_job}
        return [node for node in self.members if node not in jobs]

    @property
    def services(self) -> list[Service]:
        """The services that keep running; each running member is in at least one."""
        if self.tiers is not None:
            in_tiers = {node for tier in self.tiers for node in tier.nodes}
            alone = [Service(node, [node], []) for node in self.members if node not in in_tiers]
            return [*self.tiers, *alone]
        replicas: dict[str, list[str]] = {}
        for node in self.running:
            container = self.containers.get(node, PlannedContainer())
            replicas.setdefault(container.service or node, []).append(node)
        return [Service(name, nodes, self.units) for name, nodes in replicas.items()]

    @property
    def peer_groups(self) -> list[PeerGroup]:
        """Each unit of each service. Tiers share a group if they overlap, or have the same units."""
        if self.tiers is None:
            return [PeerGroup(one.name, unit, one.nodes) for one in self.services for unit in one.units]
        groups = []
        for unit in dict.fromkeys(unit for tier in self.tiers for unit in tier.units):
            for tiers in _related([tier for tier in self.tiers if unit in tier.units]):
                name = f"{'+'.join(tier.name for tier in tiers)}/{short_name(unit)}"
                nodes = [node for node in self.members if any(node in tier.nodes for tier in tiers)]
                groups.append(PeerGroup(name, unit, nodes, is_managed=unit in tiers[0].managed))
        return groups

    def managed_on(self, node: str) -> list[str]:
        """Return the units of a member that a cluster manager starts."""
        return sorted({unit for tier in self.tiers or () if node in tier.nodes for unit in tier.managed})

    def units_on(self, node: str) -> list[str]:
        """Return the units of a member."""
        if self.tiers is None:
            return list(self.units)
        return list(dict.fromkeys(unit for tier in self.tiers if node in tier.nodes for unit in tier.units))

    def service_names(self) -> dict[str, str]:
        """Return one name for each running member, which it shares with its replicas.

        A member of several tiers gets a name such as `lb+web`. `all` counts only if it is in no other.
        """
        names: dict[str, list[str]] = {}
        for service in self.services:
            for node in service.nodes:
                names.setdefault(node, []).append(service.name)
        return {
            node: "+".join(name for name in own if name != EVERY_NODE) or EVERY_NODE
            for node, own in names.items()
        }

    def nodes_named(self, key: str, names: Sequence[str]) -> list[str]:
        """Return the running members that these nodes, services and groups stand for; raises ValueError."""
        running = self.running
        groups = {name: [node for node in running if node in nodes] for name, nodes in self.groups.items()}
        known: dict[str, Sequence[str]] = {name: nodes for name, nodes in groups.items() if nodes}
        known.update({service.name: service.nodes for service in self.services})
        known.update({node: [node] for node in running})
        for name in names:
            if name not in known:
                raise not_among(key, name, known)
        return spelled_out(names, known)

    def units_named(self, key: str, names: Sequence[str]) -> dict[str, list[str]]:
        """Return, by node, the units that names such as `lb` or `lb/haproxy` stand for; raises ValueError."""
        by_node: dict[str, list[str]] = {}
        for name in names:
            place, has_unit, given = name.partition("/")
            for node in self.nodes_named(key, [place]):
                units = {short_name(unit): unit for unit in self.units_on(node)}
                if has_unit and short_name(given) not in units:
                    raise not_among(key, name, [f"{place}/{unit}" for unit in units])
                chosen = [units[short_name(given)]] if has_unit else units.values()
                by_node[node] = sorted({*by_node.get(node, ()), *chosen})
        return by_node


def _related(tiers: Sequence[Service]) -> list[list[Service]]:
    """Return the tiers in sets whose nodes can stand in for each other."""
    sets: list[list[Service]] = []
    for tier in tiers:
        joined = [own for own in sets if any(_are_related(tier, other) for other in own)]
        sets = [own for own in sets if own not in joined]
        sets.append([*(other for own in joined for other in own), tier])
    return sets


def _are_related(tier: Service, other: Service) -> bool:
    return set(tier.units) == set(other.units) or not set(tier.nodes).isdisjoint(other.nodes)


def short_name(unit: str) -> str:
    """Return the name of a unit without `.service`."""
    return unit.removesuffix(".service")


def spelled_out(names: Iterable[str], nodes_by_name: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the nodes that some names stand for, each once; an unknown name stays as it is."""
    return list(dict.fromkeys(node for name in names for node in nodes_by_name.get(name, [name])))
