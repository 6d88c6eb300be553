# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which hosts of a unit are active, from two witnesses: the way of the load, and whom the peers call."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator
from enum import Enum, auto
from typing import NamedTuple

from ...module_utils.services import ACTIVE, PeerGroup
from ..records.site_map import End, Flow, SiteMap
from .building import counts_wakeups

ON_THE_WAY = 0.25
"""A host is on the way of the load if it gets this share of what the busiest host of its group gets."""


class Kind(Enum):
    """How the hosts of a group differ."""

    ALIKE = auto()
    """Nothing tells them apart, and they do not talk to each other."""
    SPLIT = auto()
    """Some are active, and the others stand by."""
    HIDDEN = auto()
    """They may have a leader, which the map cannot name."""


class Roles(NamedTuple):
    """The roles in one group. In a `HIDDEN` one, `active` has the hosts that get the load."""

    kind: Kind
    active: tuple[str, ...] = ()
    has_peers: bool = False
    """Whether its hosts stay connected to each other, as replicas do, or a manager moves it."""

    def node(self, group: PeerGroup, role: str) -> str | None:
        """Return one host with a role; None if there is none, or it is not known."""
        nodes = [node for node in group.nodes if (node in self.active) == (role == ACTIVE)]
        return nodes[-1] if nodes and self.kind == Kind.SPLIT else None


def is_in(end: End, group: PeerGroup) -> bool:
    """Return whether an end of a flow belongs to a group."""
    return end.unit == group.unit and end.host in group.nodes


def peer_links(site_map: SiteMap, group: PeerGroup) -> Iterator[Flow]:
    """Yield the lasting connections between the hosts of a group."""
    for flow in site_map.flows:
        is_within = is_in(flow.caller, group) and is_in(flow.callee, group)
        if flow.lasts and is_within and flow.caller.host != flow.callee.host:
            yield flow


def requests_to(site_map: SiteMap, group: PeerGroup) -> Iterator[Flow]:
    """Yield the flows by which the load comes into a group."""
    for flow in site_map.flows:
        if flow.grows and is_in(flow.callee, group) and not is_in(flow.caller, group):
            yield flow


def _on_the_way(site_map: SiteMap, group: PeerGroup) -> tuple[str, ...]:
    growth: Counter[str] = Counter()
    for flow in requests_to(site_map, group):
        growth[flow.callee.host] += round(100 * (flow.loaded - flow.idle))
    least = ON_THE_WAY * max(growth.values(), default=0)
    return tuple(node for node in group.nodes if node in growth and growth[node] >= least)


def _exchanges_datagrams(site_map: SiteMap, group: PeerGroup) -> bool:
    """Return whether the hosts of a group talk over UDP, which has no direction that would name a leader."""
    between = (flow for flow in site_map.flows if flow.caller.host != flow.callee.host)
    return any(
        flow.port.endswith("/udp") and is_in(flow.callee, group) and flow.caller.host in group.nodes
        for flow in between
    )


def roles_of(site_map: SiteMap, group: PeerGroup) -> Roles:
    """Return the roles in a group. If the map cannot tell, the leader counts as hidden."""
    if len(group.nodes) == 1:
        return Roles(Kind.ALIKE)
    if not site_map.running.keys() >= set(group.nodes):
        return Roles(Kind.HIDDEN)
    running = tuple(node for node in group.nodes if group.unit in site_map.running[node])
    if group.is_managed and running != tuple(group.nodes):
        return Roles(Kind.SPLIT, running, has_peers=True)
    loaded = _on_the_way(site_map, group)
    called = tuple({flow.callee.host for flow in peer_links(site_map, group)})
    if len(called) == 1 and (not loaded or called[0] in loaded):
        return Roles(Kind.SPLIT, called, has_peers=True)
    if called or _exchanges_datagrams(site_map, group):
        return Roles(Kind.HIDDEN, loaded, has_peers=True)
    if not site_map.has_load and any(is_in(listener.end, group) for listener in site_map.listeners):
        return Roles(Kind.HIDDEN)
    if len(loaded) in (0, len(group.nodes)):
        return Roles(Kind.ALIKE)
    if all(map(counts_wakeups, requests_to(site_map, group))):  # a unit's own work also wakes it
        return Roles(Kind.HIDDEN, loaded)
    return Roles(Kind.SPLIT, loaded)


def has_lost_role(site_map: SiteMap, group: PeerGroup, role: str, node: str) -> bool:
    """Return whether a map shows that a node lacks a role. One that cannot tell shows nothing."""
    roles = roles_of(site_map, group)
    return roles.kind == Kind.SPLIT and (node in roles.active) != (role == ACTIVE)


def successor(before: SiteMap, now: SiteMap, group: PeerGroup, cut: Collection[str]) -> str:
    """Return the host that has taken over from those that are `cut` off; empty if none has."""
    rest = PeerGroup(group.name, group.unit, [node for node in group.nodes if node not in cut])
    earlier = _signs_of_work(before, rest, group.is_managed)
    return min((host for _sign, host in _signs_of_work(now, rest, group.is_managed) - earlier), default="")


def _signs_of_work(site_map: SiteMap, group: PeerGroup, is_managed: bool) -> set[tuple[str, str]]:
    signs = {("is called", flow.callee.host) for flow in peer_links(site_map, group)}
    signs.update(("gets the load", flow.callee.host) for flow in requests_to(site_map, group))
    if is_managed:
        signs.update(("runs", node) for node in group.nodes if group.unit in site_map.running.get(node, ()))
    return signs
