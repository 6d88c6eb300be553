# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Inventory source: a short description of a cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
name: cluster
short_description: Create hosts and groups from a short description of a cluster
version_added: 0.1.0
author: Foundation Testbed contributors (@foundation)
description:
  - Reads a file named C(cluster.yml) and expands it into nodes, observers, addresses and groups.
  - The groups are C(nodes), C(observers), one for each application, one for the provider
    (C(provider_container)) and one for the topology (C(topology_ring)). The topology's group contains one
    group for each link, with its latency (C(link__n1__n2__5ms)).
  - Each error is one line with the file, the key, the given value and the allowed values.
  - Keys and certificates in the folder of C(cluster.yml), and the files that it names, are not read as
    inventories.
requirements:
  - netaddr
  - pydantic
options:
  plugin:
    description: Marks the file as a source for this plugin.
    type: str
    required: true
    choices: [foundation.testbed.cluster]
  testbed_id:
    description: Name of this testbed, at most 11 characters; also used for the enrolment, the bridge and the
      state folder. If another project on this machine has a lab of that name, this one gets another name
      and another O(subnet).
    type: str
    required: true
  provider:
    description: How the nodes are created.
    type: str
    default: container
    choices: [container, vm, baremetal]
  twin:
    description:
      - Makes the cluster a sealed twin of the site that an Ansible repository deploys. C(testbed new) with
        C(--inventory) writes it.
      - Has C(folder), C(inventories), C(playbooks), C(arguments), C(ansible_playbook), C(users), C(networks),
        C(floating_addresses), C(reserved_addresses), C(downloads) and C(uploads). Each of O(nodes) can then
        have C(interfaces) and C(aliases).
    type: dict
    version_added: 0.17.0
  attach:
    description:
      - Makes the cluster the running hosts of your own inventory, on which the testbed never deploys, resets
        or erases. C(testbed new) with C(--attach) writes it.
      - Has C(folder), C(inventories), C(arguments), C(ansible_playbook), C(load_from), C(floating_addresses),
        C(also_faults), C(also_hit) and C(allow_writes).
    type: dict
    version_added: 0.18.0
  node_count:
    description: Number of nodes, at least 2. Required, except with O(twin), O(attach) or a Compose file.
    type: int
  topology:
    description:
      - Which nodes share a link. Other nodes reach each other through the nodes between them.
      - V(custom) needs O(links) or a latency matrix.
    type: str
    default: mesh
    choices: [ring, star, mesh, custom]
  links:
    description:
      - Links of a custom topology. Each is a pair of names such as C([n1, n2]), or a mapping with C(between),
        C(latency) (such as C(5ms)) and C(back), the latency from the second node to the first.
    type: list
    elements: raw
  hub:
    description: The node in the middle of a star; by default the first one.
    type: str
  partition_tolerance:
    description:
      - The most nodes that faults may take down at once. Partitions do not count.
      - V(true) means a minority of the nodes, V(false) none.
      - Available on all hosts as the variable C(testbed_partition_tolerance).
    type: raw
    default: true
  allow_outages:
    description:
      - Whether a search may take down more nodes than O(partition_tolerance), up to all of them.
      - A container that is created without the resource limit C(disk) then gets a disk of 4G for power cuts.
      - Available on all hosts as the variable C(testbed_allow_outages).
    type: bool
    default: false
  max_rate:
    description:
      - The most operations per second that the observers can send. A scenario with a higher rate is limited
        to this one, and its report shows that.
      - Available on all hosts as the variable C(testbed_max_rate).
    type: float
  min_operation_timeout:
    description:
      - The shortest operation timeout, such as C(5s). A scenario with a shorter timeout uses this one, and
        its report shows that.
      - Available on all hosts, in seconds, as the variable C(testbed_min_operation_timeout_s).
    type: str
  scrape_interval:
    description:
      - How often metrics are recorded, and how often a run checks the health of each node's system, from
        C(1s) to C(60s).
      - Available on all hosts, in seconds, as the variable C(testbed_scrape_interval_s).
    type: str
    default: 1s
  metrics:
    description:
      - Whether the hosts run exporters and Prometheus. Without them, criteria that need metrics are refused.
      - Attached hosts never do.
    type: bool
    default: true
    version_added: 0.19.0
  subnet:
    description:
      - IPv4 network of the nodes, which must be free on this machine.
      - Optional with O(provider=baremetal); if given, it must contain every address.
    type: str
  vm:
    description:
      - Only for O(provider=vm). C(bridge) is a bridge on the hypervisor to use instead of the lab's own,
        C(image) a disk image with cloud-init to use instead of the testbed's, and C(nameservers) the
        addresses of name servers for machines with C(image).
      - With C(hypervisor) the machines run on another machine instead of this one. It has C(address) and,
        optionally, C(ssh) (C(user), by default root, C(port), C(key), C(become)), C(host_key),
        C(known_hosts), and C(reach), which is C(jump) (through the hypervisor) or C(direct). It becomes the
        host C(hypervisor) in the group C(testbed_hypervisors).
    type: dict
  baremetal:
    description:
      - Only for O(provider=baremetal). Has C(ssh) (C(user), C(port), C(key), C(become)), C(known_hosts) and
        C(observers), each with its C(address).
      - The ssh settings become variables of the group C(provider_baremetal), so group_vars and host_vars
        override them.
    type: dict
  applications:
    description: Systems that every node runs by default; each is a role with a C(system.yml), in C(roles/),
      on the roles path, or in a collection, such as C(acme.db.kv).
    type: list
    elements: str
    default: []
  image:
    description: Software of the nodes, as C(release) (bookworm or trixie), C(sources), C(packages), C(debs)
      and C(files). Each node can have its own.
    type: dict
    default: {}
  resource_limits:
    description:
      - Limits of every node, C(memory) (such as C(512M)), C(cpus), C(pids) and C(disk) (such as C(1G)).
      - Without C(disk) or O(allow_outages) the nodes write to this machine's own file system, and
        disk-filling faults are refused.
    type: dict
    default: {}
  network_latency:
    description:
      - Latency of the links, as C(min), C(max) and C(unit) (microsecond, millisecond or second). The latency
        of each link is random, with C(seed) or by default the testbed's id as the seed.
      - Both directions have the same latency unless C(symmetrical) is false.
      - For a custom topology, C(matrix) and C(unit) can be given instead, with one row for each node that
        contains the latency to every other node, or null where there is no link.
    type: dict
  nodes:
    description:
      - Nodes that differ from the rest, each with C(name) and, optionally, C(applications),
        C(config_overrides) (variables of that host), C(resource_limits) and C(groups).
      - A name is a host name or an IPv4 address, such as C(Web-1.Example.com), of at most 200 characters.
        Names must differ in more than case.
      - The names of groups can be keys of C(units) in a C(system.yml), which gives the system tiers, and can
        stand for their nodes in scenarios. They become groups of the inventory, except in a twin. A node's
        groups are also in its variable C(testbed_node_groups).
      - With O(provider=baremetal) every node must be listed, with its C(address) and, optionally,
        C(host_key), C(ssh) and C(power).
      - Nodes that are not listed are named n1, n2 and so on, up to O(node_count).
    type: list
    elements: dict
    default: []
  observer_count:
    description: Number of extra nodes that generate the load.
    type: int
    default: 1
  observer_resource_limits:
    description: Limits of every observer.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# inventories/local/cluster.yml: five nodes with etcd on this machine
plugin: foundation.testbed.cluster
testbed_id: local
node_count: 5
topology: mesh
subnet: 10.77.0.0/24
applications: [etcd]
resource_limits:
  memory: 512M
  cpus: 1
nodes:
  - name: n5
    resource_limits:
      memory: 256M
"""

import functools
import json
import os
from pathlib import Path

from ansible import constants, context
from ansible.plugins.inventory import BaseInventoryPlugin
from ansible.utils.display import Display

from ..module_utils.lab.command import LabError
from ..module_utils.lab.paths import LabPaths
from ..module_utils.mistake import Mistake
from ..plugin_utils.ansible_adapter.cluster_secrets import ClusterSecrets
from ..plugin_utils.ansible_adapter.loaded_cluster import LoadedCluster, hand_over, loaded_cluster
from ..plugin_utils.ansible_adapter.url_values import texts_in_own_vaults
from ..plugin_utils.attached.site import attach_hosts, attached_vars, system_problems
from ..plugin_utils.cluster.checksums import add_checksums
from ..plugin_utils.cluster.cluster_warnings import cluster_warnings
from ..plugin_utils.cluster.description import parse_cluster
from ..plugin_utils.cluster.folder import NAMES, is_companion, is_foreign
from ..plugin_utils.cluster.hosts import (
    LAB_COPY,
    STATE_DIR,
    expand,
    lab_vars,
    nested_groups,
    provider_lab_vars,
    provider_vars,
)
from ..plugin_utils.cluster.placement import Placement, this_command
from ..plugin_utils.cluster.read_files import ReadFiles
from ..plugin_utils.cluster.service_nodes import (
    container_problems,
    named_systems,
    service_addresses,
    with_services,
)
from ..plugin_utils.cluster.twin_hosts import twin_lab
from ..plugin_utils.cluster.variable_files import check_variable_files
from ..plugin_utils.cluster.vm import hypervisors
from ..plugin_utils.images.notes import new_notes
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.fields import short_name
from ..plugin_utils.inputs.known_secrets import known_secrets
from ..plugin_utils.inputs.source_file import read_source
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.project.settings import HOSTS_ONLY, LISTS_SECRETS, PLUGIN
from ..plugin_utils.system.client_values import SITE_VALUES
from ..plugin_utils.system.filled_loads import url_variables
from ..plugin_utils.system.monitoring import monitoring_vars
from ..plugin_utils.system.placed_commands import PlacedCommands
from ..plugin_utils.system.system_model import System
from ..plugin_utils.system.systems import AMENDED, all_systems, read_system, role_name
from ..plugin_utils.system.tiers import tier_problems

CHANGING_PLAYBOOKS = {
    **dict.fromkeys(["up", "up_kept", "provision", "create_nodes", "prepare_nodes", "deploy", "site"], "up"),
    **dict.fromkeys(["run", "run_scenario", "run_suite"], "run"),
    **{name: name for name in ("grid", "search", "regress", "reset")},
    "destroy": "down",
}
"""The playbooks that change a lab, each with its command. `heal` and `lock` must work beside any of them."""


class InventoryModule(BaseInventoryPlugin):
    """Create hosts and groups from `cluster.yml`."""

    NAME = PLUGIN
    # The file is the user's own, so the configuration of a node may contain templates.
    trusted_by_default = True

    def verify_file(self, path):
        file = Path(path)
        if file.name in NAMES:
            return os.path.lexists(file) and not is_foreign(file)
        return file.is_file() and is_companion(file)

    def parse(self, inventory, loader, path, cache=True):
        super().parse(inventory, loader, path, cache)
        # If only Ansible's plugin `auto` has led here, the folder's other files must come here too.
        constants.INVENTORY_ENABLED = list(dict.fromkeys([PLUGIN, *constants.INVENTORY_ENABLED]))
        try:
            if Path(path).name in NAMES:
                self._add_cluster(inventory, loader, Path(path))
        except InputError as error:
            # After an AnsibleError, Ansible tries other plugins, whose errors would bury this one.
            Display().error(str(error), wrap_text=False)
            raise SystemExit(ExitStatus.BAD_INPUT) from None
        except LabError as error:
            Display().error(str(error), wrap_text=False)
            raise SystemExit(ExitStatus.TESTBED_FAILED) from None

    def _add_cluster(self, inventory, loader, path):
        folder, roles = path.resolve().parent, all_systems()
        data, source = read_source(path)
        AMENDED.clear()
        cluster, systems, fixed = read_cluster(data, source, roles, folder)
        own_keys = keys_on_this_machine(Placement(cluster, path, Path(STATE_DIR), any(fixed.values())))
        original_id = own_keys.get("testbed_id", cluster.testbed_id)
        if own_keys := own_keys | json.loads(os.environ.get(LAB_COPY, "{}")):
            cluster, systems, fixed = read_cluster(data | own_keys, source, roles, folder)
        comparisons = {}
        if cluster.site:
            original = LabPaths(Path(STATE_DIR), original_id)
            systems, comparisons = as_deployed(cluster, systems, original)
        hosts = expand(cluster, systems, fixed=fixed)
        if "plugin" not in data:
            Display().warning(
                source.located(Mistake("plugin", f"is missing; add the line `plugin: {PLUGIN}`"))
            )
        for warning in (*source.warnings, *map(source.located, cluster_warnings(cluster, roles, folder))):
            Display().warning(warning)
        twin = None
        if cluster.site:
            own_roles = [roles[name] for name in systems]
            read = ReadFiles.read(original.last_deployment)
            twin = twin_lab(cluster, cluster.site, path, own_roles, original.testbed_id, read)
        lab = {**lab_vars(cluster), **provider_lab_vars(cluster, folder), **monitoring_vars(systems)}
        lab["testbed_roles"] = {short_name(name): role_name(name) for name in systems}
        if cluster.twin:
            inventory.add_group("testbed_twin")
        if cluster.twin and not any(system.reset for system in systems.values()):
            lab["testbed_restores"] = True
            inventory.add_group("testbed_restorable")  # a first play's `hosts` cannot read hostvars
        lab["testbed_monitored"] = lab["testbed_has_metrics"] and LAB_COPY not in os.environ
        lab["testbed_has_images"] = any(system.containers for system in systems.values())
        lab["testbed_has_fixed_addresses"] = any(fixed.values())
        attached = None
        if cluster.attach:
            system = None if is_stopping(data) else next(iter(systems.values()))
            attached = attach_hosts(hosts, cluster, system, folder, source)
            lab |= attached_vars(cluster.attach, attached)
        add_checksums(hosts, lab, cluster, folder, twin)
        by_short_name = {short_name(name): system for name, system in systems.items()}
        if "testbed_id" in inventory.groups["all"].vars:  # the nodes of an earlier cluster.yml stay
            by_short_name = {**loaded_cluster().systems, **by_short_name}
        needs_own_vaults = not (twin or cluster.attach) and url_variables(by_short_name.values())
        in_vaults = texts_in_own_vaults(path, loader) if needs_own_vaults else ()
        files = [path, *(roles[name] / "system.yml" for name in systems)]
        secrets = ClusterSecrets(files, hosts, systems.values(), loader, twin, original if twin else None)
        hand_over(LoadedCluster(by_short_name, twin, attached, in_vaults, comparisons, secrets.source))
        if LISTS_SECRETS in os.environ:
            lab[LISTS_SECRETS] = [os.fsencode(form).hex() for form in known_secrets().forms]
        if twin:
            lab = {**lab, SITE_VALUES: str(original.secrets / "values.json")}
        for name, value in lab.items():
            inventory.set_variable("all", name, value)
        for group in ("nodes", "observers", f"provider_{cluster.provider}"):
            inventory.add_group(group)
        for name, value in provider_vars(cluster, folder).items():
            inventory.set_variable(f"provider_{cluster.provider}", name, value)
        for host in [*hosts, *hypervisors(cluster, folder)]:
            for group in host["groups"]:
                inventory.add_host(host["name"], group=inventory.add_group(group))
            for name, value in host["vars"].items():
                inventory.set_variable(host["name"], name, value)
        for group, inner in nested_groups(cluster).items():
            inventory.add_group(group)
            for one in inner:
                inventory.add_child(group, one)
        if cluster.provider != "baremetal" and playbook_names() == {"destroy"}:  # it needs no node
            check_variable_files(loader, path.parent, ["all"], [])
        else:
            check_variable_files(loader, path.parent, inventory.groups, inventory.hosts)


def keys_on_this_machine(placement):
    """Return the keys that differ for this copy of a project, and take its lab if the playbooks change it."""
    names = playbook_names()
    changing = [command for name, command in CHANGING_PLAYBOOKS.items() if name in names]
    is_dry = any(map(context.CLIARGS.get, ("check", "syntax", "listhosts", "listtasks", "listtags")))
    if not changing or is_dry or LAB_COPY in os.environ:
        return placement.find()
    try:
        return placement.take(this_command(changing[0], creates_nodes=changing[0] == "up"))
    except OSError as error:
        raise LabError(f"The lab cannot be recorded in {STATE_DIR}: {error.strerror}") from None


def read_cluster(data, source, roles, folder):
    """Return a cluster with a node for each Compose service, its systems, and the fixed addresses."""
    stopping = is_stopping(data)
    read = functools.cache(lambda name: system_of(name, stopping))
    services = {
        name: service_addresses(read(name), roles[name], stopping)
        for name in named_systems(data)
        if name in roles
    }
    cluster = parse_cluster(with_services(data, services, source, stopping), source, set(roles), folder)
    systems = {
        name: read(name) or System(title=name, units=[], workloads=[]) for name in cluster.system_names()
    }
    fixed = {node: address for own in services.values() for node, address in own.items()}
    if not stopping and (problems := list(container_problems(cluster, systems, fixed))):
        raise source.refused(problems)
    for name, system in systems.items():
        if not stopping:
            check_system(name, system, cluster, roles[name])
    return cluster, systems, fixed


def as_deployed(cluster, systems, lab):
    """Return a twin's systems with the units of its last deployment, and how their files differ from that."""
    from ..plugin_utils.twin.deployed_units import DeployedUnits, compare_systems  # slow import

    members = {name: cluster.members(name) for name in systems}
    compared = compare_systems(
        systems, members, cluster.node_groups(), DeployedUnits.read(lab.last_deployment)
    )
    # Only a grid and a diff report a failed unit, so only they may go on without it.
    without_failed = any(name == "grid" or name.startswith("diff_") for name in playbook_names())
    amended = {name: each.amended(without_failed) for name, each in compared.items()}
    AMENDED.update(
        {short_name(name): each for name, each in amended.items() if each.tiers != systems[name].tiers}
    )
    return systems | amended, {short_name(name): each for name, each in compared.items()}


def check_system(name, system, cluster, role):
    """Raise InputError if a system names what the cluster lacks. Only a twin comes up without a load."""
    members = cluster.members(name)
    groups = cluster.node_groups()
    problems = list(tier_problems(system, members, groups))
    problems = problems or list(PlacedCommands(system, members, groups).problems())
    if cluster.attach:
        problems += system_problems(system, role)
    if problems:
        raise system.source.refused(problems)
    if not cluster.twin:
        system.require_load()
    elif paths := [*role.glob("tasks"), *role.glob("meta/main*")]:
        allowed = (
            "a role without tasks or dependencies, as they would run outside the seal; "
            "move them into a playbook"
        )
        raise InputError([f"{os.path.relpath(paths[0])}: given in a twin; allowed: {allowed}"])


def is_stopping(data):
    """Whether this is a login, the end of faults or the removal of a lab, which no mistake may block."""
    restores = isinstance(data, dict) and data.get("provider") == "baremetal" and not data.get("attach")
    stopping = {"heal", "lock"} if restores else {"heal", "lock", "destroy"}
    return HOSTS_ONLY in os.environ or stopping >= playbook_names()


def playbook_names():
    """Return the short names of the playbooks on the command line; one empty name if there are none."""
    return {short_name(Path(each).name.removesuffix(".yml")) for each in context.CLIARGS.get("args") or [""]}


def system_of(name, stopping):
    """Read a system; returns None for one with a mistake that must not block the command."""
    try:
        system = read_system(name)
    except InputError as error:
        if not stopping:
            raise
        Display().warning(str(error))
        return None
    shows_notes = not stopping and playbook_names() != {"examine"}  # a note is shown only once
    notes = new_notes(system.containers, all_systems()[name]) if system.containers and shows_notes else []
    for warning in (*notes, *system.warnings):
        Display().warning(warning)
    return system
