# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a search knows about the services of a system: their connections, and their active hosts. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.services import ACTIVE, STANDBY, PeerGroup
from ..plan.promises import load_hosts, promises_of
from ..plan.site import peer_groups
from ..records.site_map import SiteMap
from ..site_map.reach import unreached
from ..site_map.roles import Kind, Roles, roles_of
from ..site_map.ties import tied_units
from .profile import Profile
from .subject import Subject

Pair = tuple[str, str]


@dataclass(frozen=True)
class Services:
    """`names` has the service of each node, if the profile tells them apart. No fault hits a `spared` one."""

    names: dict[str, str]
    spared: frozenset[str]
    connections: tuple[Pair, ...] = ()
    """The pairs of nodes that have talked to each other."""
    holders: Mapping[str, str] = field(default_factory=dict)
    """The node first seen with each floating address, by the name that aims a fault at its holder."""
    groups: tuple[PeerGroup, ...] = ()
    site_map: SiteMap | None = None
    """The first map without a fault. It decides the grid's rows; each cell asks again who has its role."""
    roles: Mapping[str, Roles] = field(default_factory=dict)
    """The roles on that map, by the name of their group."""

    @classmethod
    def of(cls, subject: Subject, cluster: ClusterView, profile: Profile) -> Services:
        """Return the services of a subject's system; raises InputError."""
        scenario, system = subject.parsed, subject.parsed.system
        layout = cluster.layout(system)
        named = [*promises_of(system, cluster).no_faults_on, *scenario.search.no_faults_on]
        try:
            spared = layout.nodes_named("search.no_faults_on", named)
        except ValueError as error:
            raise subject.source.refused(mistakes_in(error)) from None
        spared += load_hosts(system, cluster) if scenario.workload.runs_commands else ()
        spared += cluster.terms.spared if cluster.terms else ()
        if not set(layout.running) - set(spared):
            given = "only nodes that run the load or are in no_faults_on"
            raise subject.source.refused(Mistake("search", given=given, allowed="at least one other"))
        names = layout.service_names() if profile.tells_services_apart else {}
        return cls(names, frozenset(spared) & set(cluster.nodes), groups=tuple(peer_groups(system, cluster)))

    def having_map(self, site_map: SiteMap) -> Services:
        """Return the services with their roles. Where some host is spared, a role cannot be aimed at."""
        roles = {}
        for group in self.groups:
            own = roles_of(site_map, group)
            if own.kind == Kind.SPLIT and not (own.active and self.spared.isdisjoint(group.nodes)):
                own = own._replace(kind=Kind.HIDDEN)
            roles[group.name] = own
        return replace(self, site_map=site_map, roles=roles)

    def roles_in(self, group: PeerGroup) -> Roles:
        """Return the roles of a group; without a map, its hosts count as alike."""
        return self.roles.get(group.name, Roles(Kind.ALIKE))

    @cached_property
    def role_nodes(self) -> dict[str, str]:
        """A node of the right service for each name such as `active-db-patroni`."""
        return {
            group.role_name(role): self.roles_in(group).node(group, role) or group.nodes[0]
            for group in self.groups
            for role in (ACTIVE, STANDBY)
            if self.roles_in(group).kind == Kind.SPLIT
        }

    @cached_property
    def hidden_hosts(self) -> set[str]:
        """The hosts of which any may be a hidden leader."""
        return {
            node for group in self.groups if self.roles_in(group).kind == Kind.HIDDEN for node in group.nodes
        }

    @cached_property
    def unreached(self) -> list[PeerGroup]:
        """The units that no request reaches; none if the map cannot tell."""
        return unreached(self.site_map, self.groups) if self.site_map else []

    @cached_property
    def ties(self) -> dict[str, dict[str, set[str]]]:
        """By host and unit, the units that it can affect there. What the map cannot tell is left out."""
        site_map = self.site_map
        return {host: tied_units(site_map, host) for host in site_map.needs} if site_map else {}

    def having_seen(self, connections: Iterable[Pair]) -> Services:
        """Return the services with further connections, except for those between spared nodes."""
        own = {pair for pair in connections if set(pair) <= self.names.keys() and set(pair) - self.spared}
        return replace(self, connections=tuple(sorted(own.union(self.connections))))

    def having_holders(self, by_address: Mapping[str, str], cluster: ClusterView) -> Services:
        """Return the services with the holders of further addresses. An undeclared one has no name."""
        names = {address: name for name, address in reversed(cluster.holder_names().items())}
        seen = {names.get(address, node): node for address, node in by_address.items() if node in self.names}
        further = {name: node for name, node in seen.items() if name not in self.holders}
        return replace(self, holders={**self.holders, **further})

    def nodes_of(self, names: Iterable[str]) -> list[str]:
        """Return some nodes, with a node of the same service in the place of each holder and role."""
        return [self.holders.get(name) or self.role_nodes.get(name, name) for name in names]

    def hosts(self, service: str) -> list[str]:
        """Return the nodes of a service that faults may hit."""
        return [node for node, name in self.names.items() if name == service and node not in self.spared]

    def aimed(self, nodes: Sequence[str]) -> list[str]:
        """Return a node or a pair, with the holder of a floating address in the place of its replica."""
        services = [self.names[node] for node in nodes]
        if len(set(services)) < len(services):  # the holder might be the other end
            return list(nodes)
        partly_spared = {self.names[node] for node in self.spared if node in self.names}
        by_service: dict[str, str] = {}
        for holder, node in self.holders.items():
            if self.names[node] not in partly_spared:
                by_service.setdefault(self.names[node], holder)
        return [by_service.get(service, node) for service, node in zip(services, nodes, strict=True)]

    def name(self, nodes: Sequence[str]) -> str:
        """Return the name of a node's service, or of the connection between two nodes."""
        return " and ".join(sorted(self.names.get(node, "") for node in self.nodes_of(nodes)))

    def targets(self, is_pair: bool) -> dict[str, tuple[str, ...]]:
        """Return one node of each service, or else one pair of each connection, by name."""
        single = [(node,) for node in self.names if node not in self.spared]
        return {self.name(nodes): nodes for nodes in (self.connections if is_pair else single)}
