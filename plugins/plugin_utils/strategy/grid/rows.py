# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The rows of the grid, and the hosts that their cells hit. The site's map decides both. Pure.

Hosts that look alike share a row, which hits the holder of a floating address, or else any of them.
Active and standby hosts get a row each. If a leader may be hidden, the most telling faults hit each host.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ....module_utils.fault_variant import BOOTS, FROM_PEERS, Cell
from ....module_utils.faults._process_words import PROGRAM_NAME
from ....module_utils.services import ACTIVE, STANDBY, PeerGroup, short_name
from ...site_map.reach import reached_tiers
from ...site_map.roles import Kind, is_in, requests_to
from ..application import Services
from ..fault_plan import ExtraParameters
from ..space import Space

MAX_CHILDREN = 3


class Target(NamedTuple):
    """The row of a cell, and what the cell hits. Several targets of one row are shown as their worst."""

    row: str
    nodes: tuple[str, ...]
    extra_parameters: ExtraParameters = ()
    is_optional: bool = False
    group: PeerGroup | None = None


class _Place(NamedTuple):
    """One host of a unit's row. `role` is empty unless the hosts are split."""

    node: str
    role: str = ""


def unit_targets(column: Cell, space: Space) -> Iterator[Target]:
    """Yield the targets of a column in the table of units."""
    services = space.services
    for service, (node,) in services.targets(is_pair=False).items():
        for group in (group for group in services.groups if node in group.nodes):
            row = f"{service}/{short_name(group.unit)}" if space.profile.tells_units_apart else service
            places = _places(column, group, service, node, services)
            yield from _of_places(column, group, row, places, space)
    for group in services.groups:
        if services.roles_in(group).kind == Kind.SPLIT and not _only_service(group, services):
            yield from _of_places(column, group, group.name, [_Place(group.role_name(ACTIVE), ACTIVE)], space)


def _only_service(group: PeerGroup, services: Services) -> str:
    """Return the service of all hosts of a group; empty if they differ."""
    names = {services.names[node] for node in group.nodes}
    return names.pop() if len(names) == 1 else ""


def _places(column: Cell, group: PeerGroup, service: str, node: str, services: Services) -> list[_Place]:
    roles = services.roles_in(group)
    hosts = services.hosts(service)
    if roles.kind == Kind.SPLIT and _only_service(group, services):
        has_standby = roles.node(group, STANDBY) and not (group.is_managed or FROM_PEERS in column.part)
        return [
            _Place(group.role_name(role), role) for role in (ACTIVE, STANDBY) if role == ACTIVE or has_standby
        ]
    if roles.kind == Kind.SPLIT and (group.is_managed or FROM_PEERS in column.part):
        return []  # only the group's own row has these
    if roles.kind == Kind.HIDDEN and column.is_needed:
        return [_Place(host) for host in hosts]
    busy = [host for host in hosts if roles.kind == Kind.HIDDEN and host in roles.active]
    return [_Place(busy[-1] if busy else services.aimed([node])[0])]


def _of_places(
    column: Cell, group: PeerGroup, row: str, places: Sequence[_Place], space: Space
) -> Iterator[Target]:
    services = space.services
    own: ExtraParameters = (("unit", group.unit),) if space.profile.tells_units_apart else ()
    if FROM_PEERS in column.part:
        own = (("peers", _peers(group, services)),)
        places = places if services.roles_in(group).has_peers else []
    programs = _programs(group, services) if column.is_needed and "unit" in dict(own) else []
    for node, role in places:
        suffix = f" ({role})" if role else ""
        yield Target(row + suffix, (node,), own, is_optional=role == STANDBY, group=group)
        for program in programs if role != STANDBY else ():
            yield Target(f"{row}: only {program}{suffix}", (node,), (*own, ("program", program)), True, group)


def _peers(group: PeerGroup, services: Services) -> tuple[str, ...]:
    """Return the hosts of a group, and those of the tiers that no request passes, such as a quorum's."""
    peers = set(group.nodes)
    if services.site_map and services.site_map.has_load:
        reached = reached_tiers(services.site_map, services.names)
        peers.update(node for node, tier in services.names.items() if tier not in reached)
    return tuple(sorted(peers - (services.spared - set(group.nodes))))


def _programs(group: PeerGroup, services: Services) -> list[str]:
    """Return the children of a unit that listen on ports of their own, and then their manager."""
    listeners = services.site_map.listeners if services.site_map else []
    children = [one for one in listeners if is_in(one.end, group) and one.parent and one.port.isdecimal()]
    names = sorted({one.end.program for one in children})[:MAX_CHILDREN]
    names += sorted({one.parent for one in children})[:1]
    return [name for name in dict.fromkeys(names) if re.fullmatch(PROGRAM_NAME, name)]


def host_targets(column: Cell, space: Space) -> Iterator[Target]:
    """Yield the targets of a column in the table of hosts. Only the most telling faults hit a standby."""
    services = space.services
    for service, nodes in services.targets(is_pair=False).items():
        groups = leading_groups(service, services)
        if BOOTS in column.part and space.cold_starts.host in services.hosts(service):
            yield Target(service, (space.cold_starts.host,))  # it may fail to boot even alone
        elif not groups:
            yield Target(service, tuple(services.aimed(nodes)))
        for group in groups:
            unit = f" {short_name(group.unit)}" if len(groups) > 1 else ""
            yield Target(f"{service} ({ACTIVE}{unit})", (group.role_name(ACTIVE),))
            if column.is_needed and group == groups[0] and services.roles_in(group).node(group, STANDBY):
                yield Target(f"{service} ({STANDBY}{unit})", (group.role_name(STANDBY),), is_optional=True)


def leading_groups(service: str, services: Services) -> list[PeerGroup]:
    """Return the split units whose roles make a service's hosts differ: those with peers, then the entrances.

    A unit that only its own tier calls, such as a pooler beside its database, follows one of these.
    """
    split = [
        group
        for group in services.groups
        if services.roles_in(group).kind == Kind.SPLIT and _only_service(group, services) == service
    ]
    with_peers = [group for group in split if services.roles_in(group).has_peers]
    return [
        *with_peers,
        *(group for group in split if group not in with_peers and _is_entrance(group, services)),
    ]


def _is_entrance(group: PeerGroup, services: Services) -> bool:
    flows = requests_to(services.site_map, group) if services.site_map else ()
    return any(flow.caller.host not in group.nodes for flow in flows)


def busiest(nodes: Sequence[str], services: Services) -> tuple[str, ...]:
    """Return a node or a pair, with the active host or the holder in the place of each one's replica."""
    aimed = services.aimed(nodes)
    names = [services.names[node] for node in nodes]
    for place, service in enumerate(names):
        groups = leading_groups(service, services)
        if groups and services.roles_in(groups[0]).node(groups[0], STANDBY):
            aimed[place] = groups[0].role_name(STANDBY if service in names[:place] else ACTIVE)
    return tuple(aimed)


def possible_names(row: str) -> list[str]:
    """Return the names that a row may get once the map is known."""
    return [row, f"{row} ({ACTIVE})", f"{row} ({STANDBY})"]
