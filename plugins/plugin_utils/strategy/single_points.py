# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The faults that hit a single point of failure, and so have a time to serve again as their promise. Pure."""

from __future__ import annotations

from ...module_utils.fault_variant import COLD, Cell
from ...module_utils.services import PeerGroup
from ..plan.promises import promises_of
from ..records.plan_criteria import UNSTATED_LIMIT_S
from ..site_map.reach import busy_ends
from ..site_map.roles import is_in
from .application import Services
from .fault_plan import LEADER, CellFault, DrawnFault, FaultPlan, may_hit
from .space import Space


def time_to_serve_ms(fault: DrawnFault | CellFault, space: Space) -> int:
    """Return within what time a fault's hosts must serve again; 0 if other hosts can take over."""
    services = space.services
    hosts = services.nodes_of(fault.nodes) if fault.nodes != LEADER else []
    hit = [
        host for host in hosts if host in space.single_points and not _is_replaceable(host, fault, services)
    ]
    unstated_s = UNSTATED_LIMIT_S if _leaves_no_host(fault.variant, space) else 0
    return round(1000 * max((space.single_points[host] for host in hit), default=unstated_s))


def spare_ms(plan: FaultPlan, space: Space) -> int:
    """Return the time to serve again that a plan allows for. Its load ends once the site serves."""
    allowed_ms = time_to_serve_ms(plan.faults[-1], space) if plan.faults else 0
    return allowed_ms if plan.duration_ms - plan.end_ms > allowed_ms else 0


def _leaves_no_host(name: str, space: Space) -> bool:
    """Return whether a variant is the grid's cold start, and `outage.also` does not limit its outage."""
    choice = space.choices[name]
    is_cold_start = isinstance(choice.variant, Cell) and COLD in choice.variant.part
    is_limited = space.promise is not None and space.promise.names(choice)
    return is_cold_start and not is_limited and promises_of(space.system, space.cluster).shows_outages


def _is_replaceable(host: str, fault: DrawnFault | CellFault, services: Services) -> bool:
    """Return whether other hosts can do all that the load needs of what a fault hits on a host.

    A host may have both a service of its own and a replica of another, which must still fail over.
    """
    if services.site_map is None or not services.site_map.has_load:
        return False
    own = [group for group in services.groups if host in group.nodes and may_hit(fault, group.unit)]
    needed = [group for group in own if group not in services.unreached]
    return bool(needed) and all(_has_stand_in(group, host, services) for group in needed)


def _has_stand_in(group: PeerGroup, host: str, services: Services) -> bool:
    """Return whether a unit's hosts do one job. Each may also have a proxy for a service of its own."""
    if len(group.nodes) < 2 or services.site_map is None:
        return False
    shares_address = any(holder in group.nodes for holder in services.holders.values())
    shares_load = any(end.host != host and is_in(end, group) for end in busy_ends(services.site_map))
    return shares_address or shares_load or services.roles_in(group).has_peers
