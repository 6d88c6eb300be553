# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Virtual machine settings of a cluster description, and their checks."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Any

from pydantic import Field

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.vms.domain import domain_name
from ...module_utils.vms.libvirt import URI
from ..inputs.hand_written import HandWritten
from . import hypervisor as cluster_hypervisor
from .baremetal import Address

# The least memory with which Debian boots.
MIN_MEMORY = 256 * 2**20
# The smallest disk that holds Debian and a system.
MIN_DISK = 2**30


class Vm(HandWritten):
    """Settings that all virtual machines share."""

    bridge: Annotated[str, Field(pattern=r"^[A-Za-z0-9_.-]{1,15}$")] | None = None
    """An existing bridge on the hypervisor. The first address of `subnet` is its gateway.
    Default: a new bridge
    """
    image: Annotated[str, Field(min_length=1)] | None = None
    """The path of [your own disk image](providers.md#your-own-image). With a remote hypervisor, it is an
    absolute path there.
    Default: built by the testbed
    """
    nameservers: list[Address] | None = None
    """The DNS servers of the machines. Only with `image`."""
    hypervisor: cluster_hypervisor.Hypervisor | None = None
    """[Another host](providers.md#a-remote-hypervisor) that runs the machines.
    Default: this machine
    """


def check(cluster: Any) -> None:
    """Raise Mistakes with one for each wrong virtual machine setting of a `Cluster`."""
    problems = list(_problems(cluster))
    if problems:
        raise Mistakes(problems)


def _problems(cluster: Any) -> Iterator[Mistake]:
    if cluster.provider != "vm":
        if cluster.vm is not None:
            yield Mistake("vm", given=f"for provider {cluster.provider}", allowed="with provider vm")
        return
    if cluster.vm is not None and cluster.vm.nameservers is not None and cluster.vm.image is None:
        yield Mistake(
            "vm.nameservers",
            given="without an image",
            allowed="only with vm.image, as other machines have no DNS",
        )
    if cluster.vm is not None and cluster.vm.hypervisor is not None:
        yield from cluster_hypervisor.problems(cluster, cluster.vm.hypervisor)
    limits = {
        "resource_limits": cluster.resource_limits,
        "observer_resource_limits": cluster.observer_resource_limits,
        **{f"nodes[{i}].resource_limits": node.resource_limits for i, node in enumerate(cluster.nodes)},
    }
    for key, given in limits.items():
        if given.pids is not None:
            yield Mistake(f"{key}.pids", given="for provider vm", allowed="memory, cpus, disk")
        if given.memory is not None and given.memory < MIN_MEMORY:
            yield Mistake(
                f"{key}.memory", given=f"{given.memory // 2**20}M for provider vm", allowed="at least 256M"
            )
        if given.disk is not None and given.disk < MIN_DISK:
            yield Mistake(
                f"{key}.disk", given=f"{given.disk // 2**20}M for provider vm", allowed="at least 1G"
            )


def lab_variables(vm: Vm | None, folder: Path) -> dict[str, Any]:
    """Return the variables for the host that creates the machines; `folder` is the inventory's."""
    own = vm or Vm()
    given = {
        "testbed_bridge": own.bridge,
        "testbed_vm_image": str(folder / Path(own.image).expanduser()) if own.image else None,
        "testbed_nameservers": own.nameservers,
    }
    return {name: value for name, value in given.items() if value is not None}


def group_variables(vm: Vm | None, folder: Path) -> dict[str, Any]:
    """Return the variables that all machines share; `folder` is the inventory's."""
    elsewhere = vm.hypervisor.machine_variables(folder) if vm and vm.hypervisor else {}
    return {"testbed_hypervisor": URI, **elsewhere}


def own_variables(testbed_id: str, name: str) -> dict[str, Any]:
    """Return the variables of one machine."""
    return {"testbed_domain": domain_name(testbed_id, name)}


def hypervisors(cluster: Any, folder: Path) -> list[dict[str, Any]]:
    """Return the remote hypervisor, if there is one, as a host in the format of `hosts.expand`."""
    if cluster.vm is None or cluster.vm.hypervisor is None:
        return []
    variables = cluster.vm.hypervisor.variables(folder)
    host, group = cluster_hypervisor.HOST, cluster_hypervisor.GROUP
    return [{"name": host, "groups": [group], "vars": variables}]
