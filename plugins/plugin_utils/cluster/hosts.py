# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Expand a cluster description into the inventory's hosts, groups and variables."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.services import Layout
from ...module_utils.workload import ADDED_ROLES
from ..inputs.fields import short_name
from ..system.client_values import KNOWN, NAMES, URL_LOADS, as_known
from ..system.passwords import Secret
from ..system.placed_commands import PlacedCommands
from ..system.system_model import System
from ..system.tiers import layout_of, own_part
from . import baremetal as cluster_baremetal
from . import vm as cluster_vm
from .description import Cluster, ResourceLimits
from .kept_addresses import existing_addresses, keep_addresses
from .service_nodes import Addresses, add_container_vars, with_room
from .topology_inventory import group_names, host_vars, kind_group, shared_vars
from .twin_hosts import add_twin_vars

STATE_DIR = os.environ.get("TESTBED_STATE_DIR", "/var/lib/foundation-testbed")
"""Tests set the variable to keep away from this machine's labs."""

# Set in the environment by a campaign for a copy of the lab: the keys of `cluster.yml` that differ, as JSON.
LAB_COPY = "TESTBED_LAB_COPY"
# The metrics exporter of every host, and the packages of an observer besides the systems' clients.
EXPORTER_PACKAGE = "prometheus-node-exporter"
OBSERVER_PACKAGES = ("prometheus", EXPORTER_PACKAGE)

DEFAULT_LIMITS = ResourceLimits.model_validate({"memory": "512M", "cpus": 1.0, "pids": 512})
DEFAULT_OBSERVER_LIMITS = ResourceLimits.model_validate({"memory": "1G"}).over(DEFAULT_LIMITS)
DEFAULT_DISK_BYTES = 4 * 2**30
"""The disk of a container that is created with `allow_outages`; its file is sparse."""
OBSERVER_CPU_WEIGHT = 800
"""Nodes have 100. A load generator that waits for a CPU would measure its own delay."""
IsRunHere = Callable[[str, Sequence[str]], bool]
"""Whether one host runs a load or a check, given its system and its `in`."""


def expand(
    cluster: Cluster, systems: dict[str, System], fixed: Addresses | None = None
) -> list[dict[str, Any]]:
    """Return every host with its groups and variables.

    Each item is `{"name", "groups": [...], "vars": {...}}`, with values that Ansible can store. Addresses are
    in the order gateway, observers, nodes. If the subnet is large enough, nodes start at .11.
    """
    nodes, topology = cluster.node_specs(), cluster.laid_out
    linked = group_names(topology)
    addresses = _addresses(cluster)
    if fixed and cluster.provider != "baremetal":
        addresses = keep_addresses(addresses, fixed, existing_addresses(cluster, Path(STATE_DIR)))
    load_packages = {name for system in systems.values() for name in system.load_packages}
    hosts = [
        _host(
            cluster,
            name,
            addresses[name],
            ["observers"],
            [],
            cluster.observer_resource_limits.over(DEFAULT_OBSERVER_LIMITS),
            [],
            {*OBSERVER_PACKAGES, *load_packages, *_drivers(systems, _is_run_on_observers)},
            _optional(systems),
        )
        for name in cluster.observer_names
    ]
    for host in hosts:
        host["vars"]["testbed_declared"] = _declared(systems)
        host["vars"] |= _client_variables(systems, _passwords(systems, _is_run_on_observers))
        host["vars"] |= _url_loads(systems, _is_run_on_observers)
    groups = cluster.node_groups()
    commands = {
        name: PlacedCommands(system, cluster.members(name), groups) for name, system in systems.items()
    }
    layouts = {name: layout_of(system, cluster.members(name), groups) for name, system in systems.items()}
    for node in nodes:
        applications = cluster.applications if node.applications is None else node.applications
        own = {name: systems[name] for name in applications}
        usual = with_room(cluster.resource_limits.over(DEFAULT_LIMITS), node.name, own.values())
        limits = node.resource_limits.over(usual)
        needed = {name for system in own.values() for name in system.node_packages}
        if not cluster.site:  # there, the user's own task would find the package installed, and start nothing
            needed.add(EXPORTER_PACKAGE)
        is_run_here = partial(_is_run_on, node.name, cluster, layouts)
        needed |= _drivers(systems, is_run_here)
        for_load = {name for system in own.values() for name in system.load_packages} - needed
        host = _host(
            cluster,
            node.name,
            addresses[node.name],
            ["nodes", *map(short_name, applications)],
            list(map(short_name, applications)),
            limits,
            list(own.values()),
            needed,
            for_load | _optional(own),
        )
        host["vars"].update(testbed_declared=_declared(own), testbed_load_packages=sorted(for_load))
        host["vars"] |= _client_variables(own, _passwords(systems, is_run_here))
        host["vars"] |= _url_loads(systems, is_run_here)
        host["vars"] |= _command_vars(node.name, {short_name(name): commands[name] for name in own})
        host["vars"] |= _unit_vars(node.name, own, layouts)
        if node.groups:
            host["vars"]["testbed_node_groups"] = list(dict.fromkeys(node.groups))
            host["groups"] += [] if cluster.has_users_groups else node.groups
        host["groups"] += [group for group, ends in linked.items() if node.name in ends]
        host["groups"] += [] if linked else [kind_group(topology)]
        host["vars"].update({**host_vars(topology, node.name), **node.config_overrides})
        host["vars"]["testbed_image"] = cluster.image_of(node)
        if cluster.allow_outages and cluster.provider == "container":
            host["vars"]["testbed_default_disk_bytes"] = DEFAULT_DISK_BYTES
        hosts.append(host)
    for name, existing in cluster.existing_hosts().items():
        next(host for host in hosts if host["name"] == name)["vars"].update(existing.own_variables())
    if cluster.site:
        add_twin_vars(hosts, cluster.site)
    add_container_vars(hosts, {short_name(name): system for name, system in systems.items()})
    return hosts


def _unit_vars(node: str, systems: dict[str, System], layouts: dict[str, Layout]) -> dict[str, Any]:
    """Return the variables with the units that a node has of its systems."""
    units = {short_name(name): layouts[name].units_on(node) for name in systems}
    variables: dict[str, Any] = {
        "testbed_units": [unit for own in units.values() for unit in own],
        "testbed_system_units": units,
    }
    with_tiers = {name: system for name, system in systems.items() if system.tiers is not None}
    if with_tiers:
        variables["testbed_tiers"] = {
            short_name(name): own_part(system, layouts[name], node) for name, system in with_tiers.items()
        }
    return variables


def _command_vars(node: str, systems: dict[str, PlacedCommands]) -> dict[str, Any]:
    """Return the variables with the reset and the recovery steps of a node's systems."""
    reset = {
        f"{name} {place}": step
        for name, commands in systems.items()
        for place, step in enumerate(commands.reset(node))
    }
    recovery = {name: commands.recovery_step(node) for name, commands in systems.items()}
    return {
        "testbed_reset": [step for step, _in_order in reset.values()],
        "testbed_reset_names": list(reset),
        "testbed_reset_in_order": [step for step, in_order in reset.values() if in_order],
        "testbed_recovery_steps": {name: step for name, step in recovery.items() if step},
    }


def _passwords(systems: dict[str, System], is_run_here: IsRunHere) -> dict[str, Secret]:
    """Return, by name, the passwords of the loads and checks that one host runs. No other host gets them."""
    passwords = {}
    for name, system in systems.items():
        for key, user in system.with_passwords.items():
            if is_run_here(name, user.in_):
                for setting, secret in user.passwords.items():
                    passwords[secret.name_at(short_name(name), key, setting)] = secret
    return passwords


def _url_loads(systems: dict[str, System], is_run_here: IsRunHere) -> dict[str, Any]:
    """Return the variable with those loads of one host that have variables or secret headers, if any."""
    loads = []
    for system_name, system in systems.items():
        for name, load in system.named_loads.items():
            if (load.variables or load.url_secrets.headers) and is_run_here(system_name, load.in_):
                loads.append([short_name(system_name), name])
    return {URL_LOADS: loads} if loads else {}


def _is_run_on_observers(_system: str, where: Sequence[str]) -> bool:
    return not where


def _is_run_on(
    node: str, cluster: Cluster, layouts: Mapping[str, Layout], system: str, where: Sequence[str]
) -> bool:
    """Return whether a node runs a load or a check of a system with this `in`."""
    if not where:
        return bool(cluster.attach and cluster.attach.load_from == node)
    try:
        return node in layouts[system].nodes_named("in", where)
    except Mistake:  # a run reports the wrong name
        return False


def _client_variables(systems: dict[str, System], passwords: Mapping[str, Secret]) -> dict[str, Any]:
    names = sorted({name for system in systems.values() for name in system.variables} | passwords.keys())
    variables: dict[str, Any] = {NAMES: names} if names else {}
    if written := {name: secret.text for name, secret in passwords.items() if secret.text}:
        variables[KNOWN] = as_known(written)
    return variables


def _drivers(systems: dict[str, System], is_run_here: IsRunHere) -> set[str]:
    """Return the packages for the databases and brokers that one host writes to."""
    loads = ((name, load) for name, system in systems.items() for load in system.named_loads.values())
    return {package for name, load in loads if is_run_here(name, load.in_) for package in load.packages}


def _optional(systems: dict[str, System]) -> set[str]:
    return {name for system in systems.values() if system.client for name in system.client.optional_packages}


def _declared(systems: dict[str, System]) -> dict[str, Any]:
    """Return the user's part in the choice of a host's packages; the rest may change with a release."""
    own = {
        name: [sorted(system.packages), sorted(system.client_packages), system.client and system.client.type]
        for name, system in systems.items()
        if short_name(name) in ADDED_ROLES
    }
    return {"applications": sorted(systems), **({"system.yml": own} if own else {})}


def nested_groups(cluster: Cluster) -> dict[str, list[str]]:
    """Return the groups that contain other groups: the topology's group, with those of its links."""
    links = list(group_names(cluster.laid_out))
    return {kind_group(cluster.laid_out): links} if links else {}


def _addresses(cluster: Cluster) -> dict[str, str]:
    """Return each host's address: the given one for bare metal, else one from the subnet."""
    if existing := cluster.existing_hosts():
        return {name: str(host.address) for name, host in existing.items()}
    names, room = [node.name for node in cluster.node_specs()], cluster.subnet.size
    first = (
        11 if room > cluster.node_count + 12 and cluster.observer_count < 10 else (2 + cluster.observer_count)
    )
    observers = {name: str(cluster.subnet[2 + i]) for i, name in enumerate(cluster.observer_names)}
    return {**observers, **{name: str(cluster.subnet[first + i]) for i, name in enumerate(names)}}


def lab_vars(cluster: Cluster) -> dict[str, Any]:
    """Return the variables that all hosts share."""
    return {
        "testbed_id": cluster.testbed_id,
        "testbed_provider": cluster.provider,
        "testbed_state_dir": STATE_DIR,
        **shared_vars(cluster.laid_out),
        "testbed_partition_tolerance": cluster.tolerated_nodes,
        "testbed_allow_outages": cluster.allow_outages,
        "testbed_max_rate": cluster.max_rate,
        "testbed_min_operation_timeout_s": cluster.min_operation_timeout,
        "testbed_scrape_interval_s": cluster.scrape_interval,
        "testbed_has_metrics": cluster.metrics and not cluster.attach,
        **_subnet_vars(cluster),
        **({"testbed_floating_addresses": cluster.twin.floating_addresses} if cluster.twin else {}),
        **({"testbed_has_own_images": True} if any(image.from_ for image in cluster.images.values()) else {}),
        **({"testbed_is_twin": True} if cluster.twin else {}),
        **({"testbed_runs_containers": True} if cluster.twin and cluster.twin.runs_containers else {}),
        "testbed_systems": list(map(short_name, cluster.system_names())),
    }


def provider_lab_vars(cluster: Cluster, folder: Path) -> dict[str, Any]:
    """Return the variables that the provider's role needs on any host; `folder` is the inventory's."""
    return cluster_vm.lab_variables(cluster.vm, folder) if cluster.provider == "vm" else {}


def provider_vars(cluster: Cluster, folder: Path) -> dict[str, Any]:
    """Return the variables of the provider's group; `folder` is the inventory's."""
    if cluster.provider == "baremetal" and cluster.baremetal is not None:
        return cluster_baremetal.group_variables(cluster.baremetal, folder)
    return cluster_vm.group_variables(cluster.vm, folder) if cluster.provider == "vm" else {}


def _subnet_vars(cluster: Cluster) -> dict[str, Any]:
    """Return the variables of the network that the provider creates; bare-metal hosts have none."""
    if cluster.provider == "baremetal":
        return {}
    return {
        "testbed_subnet": str(cluster.subnet),
        "testbed_gateway": str(cluster.subnet[1]),
        "testbed_prefix_length": cluster.subnet.prefixlen,
    }


def _reached(cluster: Cluster) -> dict[str, Any]:
    """Return the ssh variables of a node that the provider created, with the lab's own keys."""
    if cluster.provider == "baremetal":
        return {}
    ssh_dir = Path(STATE_DIR) / "labs" / cluster.testbed_id / "ssh"
    # Without the lab's bridge, a login would take the default route, and could reach another host.
    has_own_bridge = not (cluster.vm and (cluster.vm.bridge or cluster.vm.hypervisor))
    only_by_bridge = f" -o BindAddress={cluster.subnet[1]}" if has_own_bridge else ""
    return {
        "ansible_user": "root",
        "ansible_python_interpreter": "/usr/bin/python3",
        "ansible_ssh_private_key_file": str(ssh_dir / "id_ed25519"),
        # A node that loses power does not close its connections, so ssh needs keepalives.
        # The default key exchange resists quantum computers, but takes three times as long to connect.
        "ansible_ssh_common_args": f"-o UserKnownHostsFile={ssh_dir / 'known_hosts'} "
        "-o StrictHostKeyChecking=yes -o ServerAliveInterval=5 -o ServerAliveCountMax=3 "
        f"-o KexAlgorithms=curve25519-sha256{only_by_bridge}",
    }


def _host(
    cluster: Cluster,
    name: str,
    address: str,
    groups: list[str],
    applications: list[str],
    limits: ResourceLimits,
    systems: list[System],
    packages: set[str],
    optional: set[str],
) -> dict[str, Any]:
    made = cluster.provider != "baremetal"
    return {
        "name": name,
        "groups": [*groups, f"provider_{cluster.provider}"],
        "vars": {
            "ansible_host": address,
            **_reached(cluster),
            "testbed_address": address,
            "testbed_applications": list(applications),
            "testbed_packages": sorted(packages | optional),
            "testbed_optional_packages": sorted(optional - packages),
            "testbed_image": {"release": cluster.image.release},
            "testbed_units": [],
            "testbed_reset": [],
            "testbed_reset_in_order": [],
            "testbed_self_contained": all(system.self_contained for system in systems),
            "testbed_log_paths": [path for system in systems for path in system.log_paths],
            "testbed_config_paths": [path for system in systems for path in system.config_paths],
            "testbed_data_paths": [path for system in systems for path in system.data_paths],
            "testbed_ports": {
                f"{system.title} ({what})": port for system in systems for what, port in system.ports.items()
            },
            "testbed_memory_bytes": limits.memory if made else None,
            "testbed_cpus": limits.cpus if made else None,
            "testbed_pids": limits.pids if cluster.provider == "container" else None,
            "testbed_cpu_weight": OBSERVER_CPU_WEIGHT if made and "observers" in groups else None,
            "testbed_disk_bytes": limits.disk,
            **(cluster_vm.own_variables(cluster.testbed_id, name) if cluster.provider == "vm" else {}),
        },
    }
