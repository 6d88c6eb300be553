# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Return a twin to a deployed state, or boot it from one, as Ansible's variables describe it."""

from __future__ import annotations

import ipaddress
from collections.abc import Mapping
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.containers.deployed_disks import BOOT_S, DeployedDisks
from ...module_utils.containers.lab import Lab
from ...module_utils.containers.twin_state import TwinState
from ...module_utils.lab.cgroup import CPU_WEIGHT, Limits
from ...module_utils.lab.lock import locked
from ..engine.hosts import Hosts
from ..engine.looking import Cartographer
from ..engine.trying_load import loads_of
from ..plan.promises import promises_of
from ..plan.site import peer_groups
from ..twin.filtered_ports import PortCheck
from ..twin.restoring import UNFINISHED, Restorer
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of


def restorer_of(variables: Mapping[str, Any], cluster: ClusterView, hosts: Hosts) -> Restorer:
    """Return the restorer of the inventory's twin; `hosts` include its observers."""
    paths = lab_of(cluster.testbed_id, variables)
    names = list(cluster.nodes)
    has_containers = set(cluster.provider.values()) == {"container"}
    promises = [promises_of(system, cluster) for system in cluster.workloads]
    return Restorer(
        folder=paths.home,
        checksum=loaded_cluster().require_twin(variables).checksum,
        hosts=hosts,
        names=names,
        disks=DeployedDisks(paths, names, cluster.observers) if has_containers else None,
        limits={name: limits_of(variables["hostvars"][name]) for name in names if has_containers},
        floating_addresses=list(dict.fromkeys(cluster.floating_addresses)),
        loads=list(loads_of(cluster)),
        longest_outage_s=max(own.longest_outage or 0.0 for own in promises),
        time_to_serve_s=max((time_s for own in promises for time_s in own.single_points.values()), default=0),
        cartographer=Cartographer.of_cluster(cluster, hosts),
        groups=[group for system in cluster.workloads for group in peer_groups(system, cluster)],
        accepted={
            name: reason
            for tests in cluster.own_tests.values()
            for name, reason in tests.accepted_differences.items()
        },
        port_check=PortCheck(hosts, next(iter(cluster.observers)), cluster.nodes),
    )


def boot_twin(state: TwinState, variables: Mapping[str, Any], is_monitored: bool) -> None:
    """Create the lab of an inventory from a deployed state; raises LabError or OSError."""
    hosts = [variables["hostvars"][name] for name in state.names()]
    subnet = str(hosts[0]["testbed_subnet"])
    specs = [
        state.spec(
            str(host["inventory_hostname"]),
            str(host["testbed_lab_address"]),
            ipaddress.ip_network(subnet).prefixlen,
            str(host["testbed_gateway"]),
            limits_of(host),
        )
        for host in hosts
    ]
    paths = lab_of(variables["testbed_id"], variables)
    with locked(paths):
        Lab(paths).boot_from(state, specs, subnet, BOOT_S, is_monitored)
        (paths.home / UNFINISHED).touch()


def limits_of(host: Mapping[str, Any]) -> Limits:
    """Return the limits in the variables of a container."""
    return Limits(
        int(host["testbed_memory_bytes"]),
        float(host["testbed_cpus"]),
        int(host["testbed_pids"]),
        int(host.get("testbed_cpu_weight") or CPU_WEIGHT),
    )
