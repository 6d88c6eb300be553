# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give each service of a Compose file a node, with its names and its fixed address."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from hashlib import sha256
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import read_json, write_json
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ..images.containers import Containers
from ..images.shared_volumes import provider_problems
from ..images.store import user_cache
from ..inputs.hand_written import as_declared
from ..inputs.validation import Source
from ..system.system_model import System
from .description import Cluster, ResourceLimits
from .service_names import name_vars

Addresses = Mapping[str, str]
"""The node of each service, with its fixed address or an empty one."""
FOR_THE_NODE = {"memory": 256 * 2**20, "cpus": 0, "pids": 256}
"""What a node needs besides its container."""


def named_systems(data: Any) -> list[str]:
    """Return the `applications` of a cluster file that is not checked yet."""
    given = as_declared(data.get("applications"), list[str]) if isinstance(data, dict) else None
    return [name for name in given if isinstance(name, str)] if isinstance(given, list) else []


def service_addresses(system: System | None, role: Path, stopping: bool = False) -> Addresses:
    """Return the nodes of a system. To stop them, those of the last `up` count, whatever was edited since."""
    members = system.containers.nodes if system and system.containers else {}
    with contextlib.suppress(OSError, ValueError):
        if stopping and (members or not system) and (last := read_json(_record(role))):
            return dict(last)
    return {name: each.address for name, each in members.items()}


def remember_services(system: System, role: Path) -> None:
    """Record the nodes that a system is about to get."""
    with contextlib.suppress(OSError):  # then the Compose file counts
        user_cache().mkdir(parents=True, exist_ok=True)
        write_json(_record(role), list(service_addresses(system, role).items()))


def _record(role: Path) -> Path:
    return user_cache() / f"nodes-{sha256(bytes(role)).hexdigest()[:16]}.json"


def with_services(data: Any, services: Mapping[str, Addresses], source: Source, stopping: bool) -> Any:
    """Return a cluster file in which each service has a node of its own; raises InputError."""
    owners = {node: system for system, nodes in services.items() for node in nodes}
    listed = as_declared(data.get("nodes", []), list[dict[str, Any]]) if owners else None
    if not isinstance(listed, list) or not all(isinstance(each, dict) for each in listed):
        return data
    others, names = (
        [name for name in named_systems(data) if not services.get(name)],
        [each.get("name") for each in listed],
    )
    missing = [name for name in owners if name not in names]
    if missing and data.get("provider") == "baremetal":
        if not stopping:
            raise source.refused(
                Mistake("nodes", given=f"no host named {missing[0]}", allowed="one for each service")
            )
        missing = []
    nodes = [*listed, *({"name": name} for name in missing)]
    for place, node in enumerate(nodes):
        if str(node.get("name")) in owners:
            nodes[place] = {"applications": [owners[node["name"]]], **node}
        elif not (others or stopping) and "applications" not in node:
            advice = "or a node with `applications` of its own"
            raise source.refused(not_among(f"nodes[{place}].name", node.get("name"), owners, advice=advice))
    return {"node_count": max(2, len(nodes)), **data, "applications": others, "nodes": nodes}


def container_problems(
    cluster: Cluster, systems: Mapping[str, System], fixed: Addresses
) -> Iterator[Mistake]:
    """Yield what keeps the containers from running on this cluster."""
    runs = {
        node.name: cluster.applications if node.applications is None else node.applications
        for node in cluster.node_specs()
    }
    for name, containers in ((name, each.containers) for name, each in systems.items() if each.containers):
        nodes = {node for node in runs if name in runs[node]}
        if any(runs[node] != [name] for node in nodes):
            yield Mistake(
                "applications", given=f"{name} and another system on one node", allowed="an image alone"
            )
        tuned = [each.key for each in containers.members.values() if each.container.sysctls]
        if tuned and cluster.provider == "baremetal":
            yield Mistake(
                "provider", given=f"baremetal, which {tuned[0]}.sysctls would change", allowed="container, vm"
            )
        yield from provider_problems(containers, cluster.provider)
        for service in sorted(
            {each.service for each in containers.nodes.values()} & set(cluster.node_groups())
        ):
            yield Mistake(
                "nodes", given=f"the group {service!r}, a service of {name}", allowed="another name"
            )
        if containers.nodes and not nodes == containers.nodes.keys() <= fixed.keys():
            yield Mistake(
                "nodes", given=f"nodes for {name}", allowed=f"`applications: [{name}]` for the whole cluster"
            )
    for node, address in ((node, address) for node, address in fixed.items() if address):
        if host := cluster.existing_hosts().get(node):
            if str(host.address) != address:
                yield Mistake(
                    "nodes", given=f"{host.address} for {node}", allowed=f"its fixed address, {address}"
                )
        elif address not in cluster.subnet or address in (str(cluster.subnet[place]) for place in (0, 1, -1)):
            yield Mistake(
                "subnet", given=str(cluster.subnet), allowed=f"one in which {node} can have {address}"
            )


def _containers_on(node: str, systems: Iterable[System]) -> Iterator[Containers]:
    """Yield the containers that a node is part of; none for a former service, which is being stopped."""
    for containers in filter(None, (each.containers for each in systems)):
        if not containers.nodes or node in containers.nodes:
            yield containers


def with_room(limits: ResourceLimits, node: str, systems: Iterable[System]) -> ResourceLimits:
    """Return a node's limits, raised so that its container can reach its own."""
    own = (
        pair for each in _containers_on(node, systems) for pair in each.on(node).container.resources.items()
    )
    return limits.model_copy(
        update={key: max(getattr(limits, key), value + FOR_THE_NODE[key]) for key, value in own}
    )


def add_container_vars(hosts: list[dict[str, Any]], systems: Mapping[str, System]) -> None:
    """Give the nodes with a container their steps, and all hosts the lines for /etc/hosts."""
    members = {}
    for host in hosts:
        own = [systems[name] for name in host["vars"]["testbed_applications"]]
        for containers in _containers_on(host["name"], own):
            members[host["name"]] = member = containers.on(host["name"])
            host["vars"] |= {
                "testbed_serves": member.serves,
                "testbed_is_job": member.is_job,
                "testbed_container_start": containers.start_steps,
            }
    addresses = {host["name"]: host["vars"]["testbed_address"] for host in hosts}
    for host in hosts if members else ():
        host["vars"] |= name_vars(host["name"], members, addresses)
        host["vars"]["testbed_config_paths"].append("/etc/hosts")
