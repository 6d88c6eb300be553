# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Resolve the names that stand for the holder of a floating address, or for an active host. Pure.

A run asks its hosts who the holders are, and then compiles its plan. A scenario must also compile without any
host, to be checked or shown, so an unknown holder is assumed. The plan records each holder, and the judge
makes the run `unknown` if another node had the address. The same goes for roles.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from ...module_utils.cluster_view import ClusterView
from ...module_utils.services import ACTIVE, PeerGroup, spelled_out
from ..scenario.conditions import Condition


def named_holders(conditions: Sequence[Condition], cluster: ClusterView) -> dict[str, list[Condition]]:
    """Return the floating addresses whose holders the conditions name, each with those conditions."""
    by_address: dict[str, list[Condition]] = {}
    for name, address in cluster.holder_names().items():
        for condition in conditions:
            if name in _names_in(condition):
                by_address.setdefault(address, []).append(condition)
    return by_address


def named_roles(conditions: Sequence[Condition], cluster: ClusterView) -> list[str]:
    """Return the names such as `active-db-patroni` that the conditions have."""
    names = {name for condition in conditions for name in _names_in(condition)}
    if names <= cluster.nodes.keys():
        return []
    return [name for name in cluster.role_names() if name in names]


def with_all_holders(conditions: Sequence[Condition], cluster: ClusterView) -> ClusterView:
    """Return the cluster with a node for each holder and role that is named: the known or a possible one."""
    if unknown_roles := [name for name in named_roles(conditions, cluster) if name not in cluster.roles]:
        meanings = cluster.role_names()
        assumed = {name: _possible_node(*meanings[name], cluster) for name in unknown_roles}
        cluster = replace(cluster, roles={**cluster.roles, **assumed})
    unknown = {
        address: _possible_holder(naming, cluster)
        for address, naming in named_holders(conditions, cluster).items()
        if address not in cluster.holders
    }
    return replace(cluster, holders={**cluster.holders, **unknown}) if unknown else cluster


def _possible_node(group: PeerGroup, role: str, cluster: ClusterView) -> str:
    spared = cluster.terms.spared if cluster.terms else ()
    nodes = [node for node in group.nodes if node not in spared] or group.nodes
    return nodes[0] if role == ACTIVE else nodes[-1]


def _possible_holder(conditions: Sequence[Condition], cluster: ClusterView) -> str:
    """Return the first node that has the conditions' units, and is not otherwise named by them."""
    by_name = cluster.nodes_by_name()
    named: set[str] = set()
    units: set[str] = set()
    for condition in conditions:
        named.update(spelled_out(_names_in(condition), by_name))
        given = condition.params.get("unit") or []
        units.update([given] if isinstance(given, str) else given)
    return min(cluster.nodes, key=lambda node: (not units <= set(cluster.units_on(node)), node in named))


def _names_in(condition: Condition) -> list[str]:
    names = list(condition.nodes) if isinstance(condition.nodes, list) else []
    for side in condition.params.get("groups", {}).values():
        names += side
    return [*names, *condition.params.get("peers", ())]
