# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask a site which hosts the names in a plan stand for: its holders, and its active and standby hosts."""

from __future__ import annotations

import time
from dataclasses import replace

from ...module_utils.cluster_view import ClusterView
from ..engine.hosts import Hosts
from ..engine.looking import Cartographer
from ..engine.trying_load import loads_of
from ..records.plan import Plan
from ..site_map.roles import roles_of
from .holders import with_present_holders

PATIENCE_S = 15.0
"""How long a site may take to agree on its roles, as it may have just failed over."""


class UnknownRole(Exception):
    """The map names no host for a role."""


def needs_aiming(plan: Plan) -> bool:
    """Return whether a plan has assumed who some hosts are."""
    return bool(plan.holders or plan.site.roles)


def aimed_cluster(cluster: ClusterView, hosts: Hosts, plan: Plan) -> ClusterView:
    """Return the cluster with the present holders and roles that a plan names; raises UnknownRole."""
    if plan.site.roles:
        cluster = _with_present_roles(cluster, hosts, plan)
    unknown = plan.holders.keys() - cluster.holders.keys()
    if not unknown:
        return cluster
    return replace(
        cluster, holders={**cluster.holders, **with_present_holders(cluster, hosts, unknown).holders}
    )


def _with_present_roles(cluster: ClusterView, hosts: Hosts, plan: Plan) -> ClusterView:
    cartographer = Cartographer.of_plan(plan, hosts)
    load = next((load for load in loads_of(cluster) if load.system == plan.scenario.system), None)
    meanings = cluster.role_names()
    deadline_s = time.monotonic() + PATIENCE_S
    while True:
        site_map = cartographer.idle_and_loaded(load)
        roles = {}
        for name in plan.site.roles:
            group, role = meanings[name]
            if node := roles_of(site_map, group).node(group, role):
                roles[name] = node
        unknown = [name for name in plan.site.roles if name not in roles]
        if not unknown:
            holders = {address: own[0] for address, own in site_map.holders.items() if len(own) == 1}
            return replace(cluster, roles=roles, holders=holders)
        if time.monotonic() >= deadline_s:
            group, role = meanings[unknown[0]]
            why = next((f"{host}: {problem}" for host, problem in site_map.problems.items()), "")
            raise UnknownRole(
                f"The map shows no {role} host of {group.name}; {why or 'see `testbed status --map`'}."
            )
