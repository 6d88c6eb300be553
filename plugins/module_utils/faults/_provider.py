# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Shared by the faults that a node's provider applies."""

from __future__ import annotations

from typing import Any

from ..cluster_view import ClusterView
from ..fault import Targets
from ..linux import own_limits
from ..mistake import Mistake

NO_DISK = "this node has no disk of its own (resource limit disk)"
NO_LIMIT = "this machine's control groups cannot limit a single disk (blkio in v1, io in v2)"


def named(targets: Targets) -> list[str]:
    """Return the chosen nodes; raises ValueError if a state of the system would choose them."""
    if targets.conditional:
        raise Mistake(
            "nodes",
            given="a state of the system",
            allowed="names, random, as this fault is applied from outside the node",
        )
    return list(targets.chosen)


def programs(params: dict[str, Any], targets: Targets, cannot: str) -> dict[str, dict[str, Any]]:
    """Return the same part of the plan for every chosen node; raises ValueError unless all are containers."""
    others = [
        f"{name} of the provider {targets.cluster.provider.get(name, 'baremetal')}"
        for name in named(targets)
        if targets.cluster.provider.get(name, "baremetal") != "container"
    ]
    if others:
        raise Mistake(
            "action", given=f"{params['action']!r} for {', '.join(others)}", allowed=f"nothing, as {cannot}"
        )
    return {name: dict(params) for name in targets.chosen}


def missing_disk(cluster: ClusterView, node: str) -> str:
    """Return why a search draws no fault of a container's disk on a node; empty if it may. Pure."""
    if cluster.provider.get(node) != "container" or node in cluster.own_disks:
        return ""
    if cluster.allow_outages:
        return "the nodes were created without a disk of their own; `testbed down && testbed up` adds it"
    return "the nodes have no disk of their own: resource_limits.disk in cluster.yml"


def own_disk_problems(limit: bool) -> list[str]:
    """Return why the provider cannot act on this node's disk; `limit`: whether it has to limit its speed."""
    limits = own_limits.limits()
    if not limits.get("disk_bytes"):
        return [NO_DISK]
    return [NO_LIMIT] if limit and not limits.get("disk_limit") else []
