# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The groups and variables of a topology in the inventory."""

from __future__ import annotations

from typing import Any

from ...module_utils.node_names import node_label
from .topology import Topology

MOST_GROUPS = 300


def kind_group(topology: Topology) -> str:
    """Return the topology's group, which contains the groups of links, or all nodes if there are none."""
    return f"topology_{topology.kind}"


def group_names(topology: Topology) -> dict[str, list[str]]:
    """Return a group for each link, named after its nodes and latency.

    Group names cannot contain dots, so latencies are whole milliseconds or else microseconds; both directions
    are named if they differ. A full mesh without latency has no groups, nor has a topology with more than
    MOST_GROUPS links.
    """
    if topology.plain or len(topology.links) > MOST_GROUPS:
        return {}
    groups = {}
    for one, other in topology.links:
        there, back = topology.latency_ms.get((one, other), 0.0), topology.latency_ms.get((other, one), 0.0)
        held = [_short(there)] + ([] if there == back else [_short(back)])
        ends = [node_label(name).replace("-", "_") for name in (one, other)]
        groups["__".join(["link", *ends, *(held if there or back else [])])] = [one, other]
    return groups


def _short(held_ms: float) -> str:
    return f"{held_ms:.0f}ms" if held_ms == int(held_ms) else f"{held_ms * 1000:.0f}us"


def host_vars(topology: Topology, name: str) -> dict[str, Any]:
    """Return a node's own topology variables; empty for a full mesh without latency."""
    if topology.plain:
        return {}
    return {
        "testbed_neighbours": topology.neighbours[name],
        "testbed_link_latency_ms": topology.held_ms(name),
        "testbed_expected": topology.expected(name),
    }


def shared_vars(topology: Topology) -> dict[str, Any]:
    """Return the topology variables that all hosts share; a full mesh without latency lists no links."""
    return {
        "testbed_topology": topology.kind,
        "testbed_hub": topology.hub,
        "testbed_links": [
            {
                "between": [one, other],
                "latency_ms": topology.latency_ms.get((one, other), 0.0),
                "back_ms": topology.latency_ms.get((other, one), 0.0),
            }
            for one, other in ([] if topology.plain else topology.links)
        ],
    }
