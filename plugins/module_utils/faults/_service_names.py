# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The further names of nodes with containers, which a name service fault covers too. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Optional

from ..cluster_view import ClusterView


def holders(cluster: ClusterView) -> dict[str, list[str]]:
    """Return the nodes that have each alias."""
    nodes: dict[str, list[str]] = {}
    for node, container in cluster.containers.items():
        for alias in container.aliases:
            nodes.setdefault(alias, []).append(node)
    return nodes


def with_aliases(names: Iterable[str], cluster: ClusterView) -> list[str]:
    """Return names with the nodes of services, and the aliases of nodes; a shared one needs all replicas."""
    replicas = cluster.nodes_by_name()
    named, covered = [node for one in names for node in replicas.get(one, [one])], []
    for one in named:
        own = cluster.containers.get(one)
        covered += [one, *(own.aliases if own and set(replicas[own.service or one]) <= set(named) else ())]
    return covered


def in_container(
    node: str, answers: Mapping[str, Optional[str]], cluster: ClusterView
) -> dict[str, Optional[str]]:
    """Return the same answers for the names that a node's container knows, but the node does not."""
    numbered = [(name, other) for other, each in cluster.containers.items() for name in each.numbered]
    pairs = [*numbered, *(cluster.containers[node].links if node in cluster.containers else ())]
    spared = {name for name, other in pairs if other not in answers}
    return {name: answers[other] for name, other in pairs if name not in spared and name not in answers}
