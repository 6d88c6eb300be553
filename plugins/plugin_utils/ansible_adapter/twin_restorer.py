# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Make the `Restorer` of a twin from Ansible's variables."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.containers.deployed_disks import DeployedDisks
from ...module_utils.lab.cgroup import Limits
from ..engine.hosts import Hosts
from ..engine.trying_load import loads_of
from ..twin.restoring import Restorer
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of


def restorer_of(variables: Mapping[str, Any], cluster: ClusterView, hosts: Hosts) -> Restorer:
    """Return the restorer of the inventory's twin; `hosts` include its observers."""
    paths = lab_of(cluster.testbed_id, variables)
    names = list(cluster.nodes)
    has_containers = set(cluster.provider.values()) == {"container"}
    return Restorer(
        folder=paths.home,
        checksum=loaded_cluster().require_twin(variables).checksum,
        hosts=hosts,
        names=names,
        disks=DeployedDisks(paths, names) if has_containers else None,
        limits={name: _limits(variables["hostvars"][name]) for name in names if has_containers},
        floating_addresses=list(dict.fromkeys(cluster.floating_addresses)),
        loads=list(loads_of(cluster)),
    )


def _limits(host: Mapping[str, Any]) -> Limits:
    return Limits(int(host["testbed_memory_bytes"]), float(host["testbed_cpus"]), int(host["testbed_pids"]))
