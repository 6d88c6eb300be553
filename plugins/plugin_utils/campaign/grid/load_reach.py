# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a grid says about the units and tiers that its load does not reach. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.services import PeerGroup
from ....module_utils.words import listed
from ...plan.promises import load_hosts, promises_of
from ...site_map.reach import tiers_left_out
from ...strategy.fault_plan import FaultPlan, may_hit
from ...strategy.space import Space


def unreached_groups(space: Space) -> list[PeerGroup]:
    """Return the units that no request reaches, apart from those on hosts that no fault hits."""
    services = space.services
    return [group for group in services.unreached if not services.spared.issuperset(group.nodes)]


def hits_only_unreached(plan: FaultPlan, space: Space) -> bool:
    """Return whether no request reaches any of the units that a plan's faults hit."""
    services = space.services
    hit = []
    for fault in plan.faults:
        hosts = set(services.nodes_of(fault.nodes))
        hit += [group for group in services.groups if hosts & set(group.nodes) and may_hit(fault, group.unit)]
    return bool(hit) and all(group in services.unreached for group in hit)


def _left_out(space: Space) -> list[str]:
    services = space.services
    if services.site_map is None:
        return []
    working = {node for group in services.groups for node in group.nodes}
    idle = {node for node in services.names if node not in working}
    if not space.profile.tells_units_apart:
        idle.update(load_hosts(space.system, space.cluster))
    return tiers_left_out(services.site_map, services.names, idle)


def is_shallow(space: Space) -> bool:
    """Return whether the load stops at the first tier, although the user has not accepted that."""
    return bool(_left_out(space)) and not promises_of(space.system, space.cluster).accepted_reach


def reach_sentences(space: Space) -> Iterator[str]:
    """Yield what a reader of the grid must know about its map, the gravest first."""
    site_map = space.services.site_map
    if site_map is None:
        return
    if tiers := _left_out(space):
        reason = promises_of(space.system, space.cluster).accepted_reach
        advice = "Choose a load that needs them, or give your reason in `accepted_reach` of system.yml."
        yield (
            f"The load reaches no tier behind the first, so the cells of {listed(tiers)} say little. "
            + (f"That is accepted: {reason}" if reason else advice)
        )
    if groups := unreached_groups(space):
        yield f"No request reaches {listed([group.name for group in groups])} (°)."
    for host, problem in site_map.problems.items():
        yield f"The map lacks {host} ({problem}), so each host of its units is crashed and paused."
    if not (site_map.has_load or site_map.problems):
        yield "Too few requests succeeded to show their path, so each host of a unit is crashed and paused."
