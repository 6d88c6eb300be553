# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make the `Restorer` of a twin from Ansible's variables."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.fault import ClusterView
from ...module_utils.lab.cgroup import Limits
from ...module_utils.lab.deployed_disks import DeployedDisks
from ..cluster.twin_hosts import TWIN_LABS
from ..engine.hosts import Hosts
from ..plan.own_tests import load_hosts, tests_of
from ..twin.restoring import LoadTry, Restorer
from .provider_faults import lab_of


def restorer_of(variables: Mapping[str, Any], cluster: ClusterView, hosts: Hosts) -> Restorer:
    """Return the restorer of the inventory's twin; `hosts` include its observers."""
    paths = lab_of(cluster.testbed_id, variables)
    names = list(cluster.nodes)
    has_containers = set(cluster.provider.values()) == {"container"}
    return Restorer(
        folder=paths.home,
        checksum=TWIN_LABS[cluster.testbed_id].checksum,
        hosts=hosts,
        names=names,
        disks=DeployedDisks(paths, names) if has_containers else None,
        limits={name: _limits(variables["hostvars"][name]) for name in names if has_containers},
        floating_addresses=list(dict.fromkeys(cluster.floating_addresses)),
        loads=list(_loads(cluster)),
    )


def _limits(host: Mapping[str, Any]) -> Limits:
    return Limits(int(host["testbed_memory_bytes"]), float(host["testbed_cpus"]), int(host["testbed_pids"]))


def _loads(cluster: ClusterView) -> Iterator[LoadTry]:
    """Yield the load of each system that has one which ends, with the variables of a run's first user."""
    for system in cluster.workloads:
        load = tests_of(system, cluster).load
        if load is None or load.endless:
            continue
        try:
            host = load_hosts(system, cluster)[0]
        except ValueError:  # a run reports the wrong name
            continue
        variables = {
            "TESTBED_NODE": host,
            "TESTBED_ADDRESS": {**cluster.nodes, **cluster.observers}[host],
            "TESTBED_ADDRESSES": " ".join(cluster.nodes[name] for name in cluster.members(system)),
            "TESTBED_SEED": "0",
            "TESTBED_DURATION": "1",
            "TESTBED_USER": "0",
        }
        yield LoadTry(host, system, load.arguments, variables, load.request)
