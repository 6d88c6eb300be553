# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a plan's faults may cost a correct system, as far as its `system.yml` says. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import PurePosixPath

from ...module_utils.cluster_view import ClusterView
from .faults import Entry, has_outage
from .promises import is_application


def expected_steps(faults: Sequence[Entry], cluster: ClusterView) -> dict[str, str]:
    """Return, by system, the cause for which it may need its `recovery_step`."""
    causes = {}
    for system in cluster.with_recovery_step:
        types = cluster.recovery_step_after.get(system, ())
        members = set(cluster.members(system))
        named = [
            fault["id"] for fault in faults if fault["type"] in types and members & set(fault["targets"])
        ]
        if has_outage(faults, system, cluster):
            causes[system] = "an outage"
        elif named:
            causes[system] = f"fault {named[0]}"
    return causes


def damaged_systems(faults: Sequence[Entry], cluster: ClusterView) -> dict[str, list[str]]:
    """Return, by fault, the systems whose `data_paths` hold the file that it damages, if any do."""
    owners = {}
    for fault in faults if len(cluster.workloads) > 1 else ():
        file = PurePosixPath(fault["params"].get("file") or "")
        systems = [name for name, paths in cluster.data_paths.items() if any(map(file.is_relative_to, paths))]
        if systems:
            owners[fault["id"]] = systems
    return owners


def replica_groups(system: str, cluster: ClusterView) -> list[list[str]]:
    """Return the groups of nodes of which the system needs a majority each; none if all are one group."""
    layout = cluster.layout(system)
    services = [list(service.nodes) for service in layout.services]
    if system in cluster.without_failover:
        return [[node] for node in layout.service_names()]
    if is_application(system, cluster):
        return services
    servers = list(cluster.endpoints(system))
    backends = [nodes for nodes in services if not set(nodes) & set(servers)]
    return [servers, *backends] if len(servers) < len(cluster.members(system)) else []
