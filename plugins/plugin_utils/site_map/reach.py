# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which units and tiers the load reaches."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence

from ...module_utils.services import PeerGroup
from ..records.site_map import End, SiteMap
from .roles import is_in


def busy_ends(site_map: SiteMap) -> set[End]:
    """Return both ends of what grows: a worker that only fetches jobs is reached too.

    So is a host that forwards it. The unit that has set that up is unknown.
    """
    flows = [flow for flow in site_map.flows if flow.grows]
    callers = {flow.caller for flow in flows if not flow.is_load}
    forwarders = {End(host=host) for flow in flows for host in flow.through}
    return {flow.callee for flow in flows} | callers | forwarders


def unreached(site_map: SiteMap, groups: Sequence[PeerGroup]) -> list[PeerGroup]:
    """Return the groups that no request reaches; none if the map cannot tell."""
    if not site_map.has_load:
        return []
    ends = busy_ends(site_map)
    known = (group for group in groups if site_map.problems.keys().isdisjoint(group.nodes))
    return [group for group in known if not any(_may_be_in(end, group, groups) for end in ends)]


def _may_be_in(end: End, group: PeerGroup, groups: Sequence[PeerGroup]) -> bool:
    """An end whose unit is unknown belongs to a group if its host has no other."""
    on_its_host = [other for other in groups if end.host in other.nodes]
    return is_in(end, group) or (not end.unit and on_its_host == [group])


def reached_tiers(site_map: SiteMap, tiers: Mapping[str, str]) -> set[str]:
    """Return the tiers that a request passes, given the tier of each host."""
    return {tiers[end.host] for end in busy_ends(site_map) if end.host in tiers}


def tiers_left_out(site_map: SiteMap, tiers: Mapping[str, str], idle_hosts: Collection[str]) -> list[str]:
    """Return the tiers behind the first if the load reaches none of them; `idle_hosts` form no tier."""
    reached = reached_tiers(site_map, tiers)
    if not site_map.has_load or site_map.problems or len(reached) > 1:
        return []
    working = dict.fromkeys(tier for host, tier in tiers.items() if host not in idle_hosts)
    return [tier for tier in working if tier not in reached] if len(working) > 1 else []
