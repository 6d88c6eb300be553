# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The faults that hit a single point of failure, and so have a time to serve again as their promise. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils.services import PeerGroup
from ..site_map.reach import busy_ends, unreached
from ..site_map.roles import is_in
from .application import Services
from .fault_plan import LEADER, ExtraParameters
from .space import Space


def time_to_serve_ms(nodes: Sequence[str], parameters: ExtraParameters, space: Space) -> int:
    """Return within what time a fault's hosts must serve again; 0 if it hits no single point of failure."""
    unit = dict(parameters).get("unit")
    services = space.services
    hosts = services.nodes_of(nodes) if nodes != LEADER else []
    hit = [
        host for host in hosts if host in space.single_points and not _is_replaceable(host, unit, services)
    ]
    return round(1000 * max((space.single_points[host] for host in hit), default=0))


def _is_replaceable(host: str, unit: str | None, services: Services) -> bool:
    """Return whether other hosts can do all that the load needs of a host, or of one of its units.

    A host may have both a service of its own and a replica of another, which must still fail over.
    """
    if services.site_map is None or not services.site_map.has_load:
        return False
    own = [group for group in services.groups if host in group.nodes and unit in (None, group.unit)]
    idle = unreached(services.site_map, services.groups)
    needed = [group for group in own if group not in idle]
    return bool(needed) and all(_has_stand_in(group, host, services) for group in needed)


def _has_stand_in(group: PeerGroup, host: str, services: Services) -> bool:
    """Return whether a unit's hosts do one job. Each may also have a proxy for a service of its own."""
    if len(group.nodes) < 2 or services.site_map is None:
        return False
    shares_address = any(holder in group.nodes for holder in services.holders.values())
    shares_load = any(end.host != host and is_in(end, group) for end in busy_ends(services.site_map))
    return shares_address or shares_load or services.roles_in(group).has_peers
