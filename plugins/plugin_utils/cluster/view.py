# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the compiler's view of a cluster from Ansible's variables."""

from __future__ import annotations

import math
import os
import socket
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault_variant import CERTIFICATES
from ...module_utils.faults import action
from ...module_utils.lab.paths import LabPaths
from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError
from ..system.client_values import scenario_secrets
from ..system.filled_loads import UrlValues, fill_loads
from ..system.monitoring import system_series
from ..system.placed_commands import PlacedCommands
from ..system.system_model import System
from ..system.systems import read_system
from ..system.tiers import layout_of, serving_nodes
from .attached_terms import Terms
from .power_switches import switch_name
from .twin_hosts import TwinLab


def cluster_view(
    task_vars: Mapping[str, Any],
    twin: TwinLab | None = None,
    terms: Terms | None = None,
    url_values: UrlValues | None = None,
) -> ClusterView:
    """Build the compiler's view; raises InputError if the inventory has no testbed.

    The variables have neither the description of a `twin` nor the `terms` of attached hosts. A view
    without `url_values` is good for faults, but cannot plan a load whose URL has variables.
    """
    groups, hostvars = task_vars["groups"], task_vars["hostvars"]
    nodes, observers = groups.get("nodes") or [], groups.get("observers") or []
    if not nodes or not observers:
        raise InputError(
            Mistake(
                "inventory",
                given="no host in the groups nodes and observers",
                allowed="an inventory of a testbed, such as -i inventories/local",
            )
        )
    systems = {name: list(hostvars[name]["testbed_applications"]) for name in nodes}
    used = sorted({system for names in systems.values() for system in names})
    descriptions = {system: read_system(system) for system in used}
    if url_values:
        descriptions = {system: fill_loads(each, url_values) for system, each in descriptions.items()}
    first = hostvars[nodes[0]]
    members = {system: [name for name in nodes if system in systems[name]] for system in used}
    node_groups = _node_groups(nodes, hostvars)
    layouts = {system: layout_of(descriptions[system], members[system], node_groups) for system in used}
    tiers = {system: layout.tiers for system, layout in layouts.items() if layout.tiers is not None}

    if first.get("testbed_attached") and terms is None:  # no fault would be held to them
        raise InputError(
            ["inventory: given attached hosts without their terms; allowed: a cluster.yml with `attach`"]
        )
    restores = bool(first.get("testbed_restores"))
    site = twin or terms
    deployed_by = twin.site.twin.playbooks if twin else []
    rehearsals = []
    if twin and restores and all(hostvars[name]["testbed_provider"] == "container" for name in nodes):
        has_authority = twin.site.twin.stand_ins.certificates
        rehearsals = [kind for kind in action.rehearsals() if kind != CERTIFICATES or has_authority]
    return ClusterView(
        testbed_id=str(first["testbed_id"]),
        nodes={name: str(hostvars[name]["testbed_address"]) for name in nodes},
        observers={name: str(hostvars[name]["testbed_address"]) for name in observers},
        systems=systems,
        workloads={system: description.workloads for system, description in descriptions.items()},
        units={system: description.units for system, description in descriptions.items()},
        states={system: description.states for system, description in descriptions.items()},
        data_paths={system: description.data_paths for system, description in descriptions.items()},
        series={system: system_series(description) for system, description in descriptions.items()},
        options={system: description.options for system, description in descriptions.items()},
        client_options={
            system: {name: option.values for name, option in description.client_options.items()}
            for system, description in descriptions.items()
        },
        operations={system: each.client.described for system, each in descriptions.items() if each.client},
        described={system: each for system, each in descriptions.items() if each.client},
        sends_to_leader=[system for system, each in descriptions.items() if each.send_to == "leader"],
        chaining=[system for system, each in descriptions.items() if _chains(each, restores)],
        restores=restores,
        terms=terms,
        ansible_folder=str(site.folder) if site else None,
        promises={system: each.promises for system, each in descriptions.items()},
        sized={system: each.sized_with({}) for system, each in descriptions.items()},
        secrets=scenario_secrets(hostvars[name] for name in (*nodes, *observers)),
        warnings={system: description.warnings for system, description in descriptions.items()},
        ports={system: description.ports for system, description in descriptions.items()},
        log_errors={system: description.log_errors for system, description in descriptions.items()},
        exit_rules={system: description.exit_rules for system, description in descriptions.items()},
        provider={name: str(hostvars[name]["testbed_provider"]) for name in nodes},
        switches={name: switch_name(hostvars[name]) for name in nodes},
        containers={
            name: containers.on(name).planned
            for name in nodes
            for system in systems[name]
            if (containers := descriptions[system].containers)
        },
        groups=_groups(groups, nodes),
        topology={
            "kind": str(first.get("testbed_topology", "mesh")),
            "hub": first.get("testbed_hub"),
            "links": [dict(link) for link in first.get("testbed_links", [])],
        },
        management=[str(first["testbed_gateway"])] if "testbed_gateway" in first else [],
        max_down=int(first["testbed_partition_tolerance"]),
        max_rate=float(first.get("testbed_max_rate") or math.inf),
        min_operation_timeout_s=float(first.get("testbed_min_operation_timeout_s") or 0.0),
        scrape_interval_s=float(first.get("testbed_scrape_interval_s", 1.0)),
        has_metrics=bool(first.get("testbed_has_metrics", True)),
        allow_outages=bool(first.get("testbed_allow_outages")),
        without_failover=[system for system, description in descriptions.items() if not description.failover],
        recovery_step_after={
            system: description.recovery_step_after for system, description in descriptions.items()
        },
        volatile=[system for system, each in descriptions.items() if not each.durable],
        with_recovery_step=[system for system, each in descriptions.items() if each.recovery_step],
        actions={
            system: PlacedCommands(description, members[system], node_groups).actions(deployed_by, rehearsals)
            for system, description in descriptions.items()
        },
        own_disks=[name for name in nodes if _has_own_disk(name, hostvars[name])],
        own_tests=descriptions,
        tiers=tiers,
        backends={
            system: set(members[system]) - set(serving_nodes(descriptions[system], layouts[system]))
            for system in tiers
        },
        node_groups=node_groups,
        further_addresses={name: _further_addresses(hostvars[name]) for name in nodes},
        floating_addresses=list(map(str, first.get("testbed_floating_addresses", ()))),
        site_interfaces={name: _site_interfaces(hostvars[name]) for name in nodes},
    )


def _node_groups(nodes: list[str], hostvars: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the groups of `cluster.yml`, each with its nodes."""
    groups: dict[str, list[str]] = {}
    for node in nodes:
        for group in hostvars[node].get("testbed_node_groups", ()):
            groups.setdefault(str(group), []).append(node)
    return groups


def _further_addresses(variables: Mapping[str, Any]) -> list[str]:
    """Return the addresses of a node in a twin, except for its first one."""
    links = variables.get("testbed_site", {}).get("links", ())
    addresses = [str(link["address"]).partition("/")[0] for link in links]
    return [address for address in addresses if address != variables["testbed_address"]]


def _site_interfaces(variables: Mapping[str, Any]) -> list[str]:
    """Return the names of a node's interfaces in a twin; none elsewhere."""
    return [str(link["name"]) for link in variables.get("testbed_site", {}).get("links", ())]


def _chains(system: System, restores: bool) -> bool:
    """Return whether episodes may follow each other; those of a twin without reset steps do by default."""
    return system.chain_episodes if "chain_episodes" in system.model_fields_set else restores


def _has_own_disk(name: str, variables: Mapping[str, Any]) -> bool:
    """Return whether a node has a disk or will get one; a node that exists gets none by default."""
    if variables["testbed_provider"] != "container" or "testbed_state_dir" not in variables:
        return False
    paths = LabPaths(Path(variables["testbed_state_dir"]), str(variables["testbed_id"])).node(name)
    if variables.get("testbed_disk_bytes"):
        return True
    # These are false for a user who may not look into the lab's folder.
    if os.access(paths.spec, os.F_OK):
        return os.access(paths.disk_image, os.F_OK)
    return bool(variables.get("testbed_default_disk_bytes"))


def _groups(groups: Mapping[str, list[str]], nodes: list[str]) -> dict[str, list[str]]:
    """Return the inventory's groups that contain nodes, each with its nodes."""
    present = {name: [node for node in nodes if node in members] for name, members in groups.items()}
    return {name: members for name, members in sorted(present.items()) if members}


def loose_view(
    task_vars: Mapping[str, Any], twin: TwinLab | None = None, terms: Terms | None = None
) -> ClusterView:
    """Build a view for a single fault, with a testbed's inventory or any other.

    Without the testbed's variables, every host of the inventory is a node, and only one may be down at once.
    """
    groups, hostvars = task_vars["groups"], task_vars["hostvars"]
    nodes = groups.get("nodes") or []
    if nodes and groups.get("observers") and all("testbed_provider" in hostvars[name] for name in nodes):
        return cluster_view(task_vars, twin, terms)
    hosts = dict.fromkeys([*groups["all"], *task_vars["ansible_play_hosts"]])
    return ClusterView(
        testbed_id=str(task_vars.get("testbed_id", "")),
        nodes={name: _address(name, hostvars[name]) for name in hosts},
        observers={},
        systems={name: list(hostvars[name].get("testbed_applications", [])) for name in hosts},
        workloads={},
        provider={name: str(hostvars[name].get("testbed_provider", "baremetal")) for name in hosts},
        switches={name: switch_name(hostvars[name]) for name in hosts},
        max_down=1,
    )


def _address(name: str, variables: Mapping[str, Any]) -> str:
    """Return a host's IPv4 address, or its name if this machine cannot resolve that."""
    keys = (
        "testbed_address",
        "ansible_ssh_host",
        "ansible_host",
    )  # the last two in the order of Ansible's ssh
    given = str(next(filter(None, map(variables.get, keys)), name))
    try:
        return socket.gethostbyname(given)
    except OSError, UnicodeError:
        return given
