# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cluster description (`cluster.yml`) and its validation."""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, BeforeValidator, Field, ValidationInfo, model_validator

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.quantities import as_number
from ...module_utils.values import (
    not_among,
    parse_group_name,
    parse_node_name,
    parse_size,
    parse_testbed_id,
    quoted,
    schema_of,
)
from ..inputs.fields import Duration, short_name
from ..inputs.forms import allows, durations
from ..inputs.hand_written import HandWritten
from ..inputs.validation import Source, parse_model
from . import baremetal as cluster_baremetal
from . import vm as cluster_vm
from .attach import Attach, attach_problems
from .image import Image, merged
from .image_problems import image_problems
from .link_spec import Kind, LinkOrPair, NetworkLatency
from .site import KeyName, Site, keys_without_twin, lay_out_site
from .subnet import Subnet
from .topology import Topology, lay_out
from .twin import DnsName, InterfaceName, Twin

# The smallest disk of a node: room for the file system's journal and the logs.
MIN_DISK = 256 * 2**20
# Names that already have a meaning in Ansible or in the testbed's playbooks.
RESERVED_NAMES = ("all", "ungrouped", "localhost", "nodes", "observers")
OWN_GROUP_PREFIXES = ("provider_", "topology_", "link__")


def parse_system_name(value: object, *, collection: str = r"(\w+\.\w+\.)?") -> str:
    """Return the name of a system, which may start with that of a `collection`; raises ValueError."""
    if not isinstance(value, str) or not re.fullmatch(collection + r"[a-z][a-z0-9_]{0,30}", value):
        raise Mistake(
            given=quoted(value),
            allowed="the name of a system's role: at most 31 lower-case letters, digits and "
            "underscores, starting with a letter",
        )
    if short_name(value) in (*RESERVED_NAMES, "observer"):
        raise Mistake(given=quoted(value), allowed="a name that the testbed does not use itself")
    return value


@allows("size from `1M`", schema_of(parse_size))
def _memory(value: object) -> int:
    size = parse_size(value)
    if size < 2**20:
        raise Mistake(given=quoted(value), allowed="at least 1M")
    return size


@allows(f"size from `{MIN_DISK // 2**20}M`", schema_of(parse_size))
def _disk(value: object) -> int:
    size = parse_size(value)
    if size < MIN_DISK:
        raise Mistake(given=quoted(value), allowed="at least 256M, which a node needs to boot and log")
    return size


@allows("boolean, or whole number from 0 to `node_count`")
def _tolerance(value: object) -> object:
    value = as_number(value)
    if not isinstance(value, int) or value < 0:
        raise Mistake(given=quoted(value), allowed="true, false or a number of nodes, such as 1")
    return value


HostName = Annotated[str, BeforeValidator(parse_node_name)]
GroupName = Annotated[str, BeforeValidator(parse_group_name)]
SystemName = Annotated[str, BeforeValidator(parse_system_name)]
TestbedId = Annotated[str, BeforeValidator(parse_testbed_id)]
Memory = Annotated[int, BeforeValidator(_memory)]
Disk = Annotated[int, BeforeValidator(_disk)]
Tolerance = Annotated[bool | int, BeforeValidator(_tolerance)]


class ResourceLimits(HandWritten):
    """Limits of one node; missing ones are inherited."""

    memory: Memory | None = None
    """The memory of the host. A virtual machine needs at least `256M`.
    Default: `512M`; observers: `1G`
    """
    cpus: Annotated[float, Field(ge=0.01, le=1024)] | None = None
    """How many processors the host may use. A virtual machine gets the next whole number.
    Default: `1`
    """
    pids: Annotated[int, Field(ge=64, le=4194304)] | None = None
    """The limit of processes and threads. Only for containers.
    Default: `512`
    """
    disk: Disk | None = None
    """The size of the host's own disk. A virtual machine needs at least `1G`.
    Default: none; `4G` for container nodes with `allow_outages`; `2G` for virtual machines
    """

    def over(self, base: ResourceLimits) -> ResourceLimits:
        """Return these limits, with missing ones taken from `base`."""
        return base.model_copy(update=self.model_dump(exclude_none=True))


def _scrape_interval(seconds: float) -> float:
    if not 1 <= seconds <= 60:
        raise Mistake(given=f"{seconds:g}s", allowed="1s to 60s")
    return seconds


class NodeSpec(cluster_baremetal.ExistingHost):
    """One node as the user describes it."""

    name: HostName
    """Such as `db1`, `Web-1.Example.com` or `10.0.0.12`. It must differ from observers, groups and
    `localhost`, and from other nodes in more than case.
    """
    applications: list[SystemName] | None = None
    """The systems on this node; `[]` for none.
    Default: the cluster's
    """
    config_overrides: dict[str, Any] = Field(default={})
    """Ansible variables of this node. Each name starts with one of its systems, such as `etcd_`."""
    image: Image = Image()
    """The software of this node. Each key replaces that of its groups and of the cluster.
    Default: the cluster's
    """
    resource_limits: ResourceLimits = ResourceLimits()
    """The limits of this node. Each key replaces that of the cluster.
    Default: the cluster's
    """
    groups: list[GroupName] = Field(default=[])
    """The [groups](cluster.md#groups-and-variables) of this node, for tiers and scenarios. In a twin, the
    name and the groups must be those of your inventory.
    """
    interfaces: dict[InterfaceName, cluster_baremetal.Address] = Field(default={}, max_length=8)
    """Only in a twin: the address of each interface, such as `{eth1: 192.168.56.11}`. The first one has the
    default route, and the testbed knows the host by its address.
    Default: `eth0`, with a free address of the first network
    """
    aliases: list[DnsName] = Field(default=[])
    """Only in a twin: further names of the host, such as an `ansible_host` that is a DNS name."""


class Cluster(HandWritten):
    """The whole description (`inventories/<env>/cluster.yml`)."""

    plugin: Literal["foundation.testbed.cluster"] = "foundation.testbed.cluster"
    """Lets Ansible find the inventory plugin. With `testbed` or `enable_plugins`, a file without it only gets
    a warning.
    Required for plain Ansible
    """
    testbed_id: TestbedId
    """The name of the cluster. Its bridge, its state folder and the marker on its hosts carry it."""
    provider: Literal["container", "vm", "baremetal"] = "container"
    """[Where the nodes come from](providers.md). With `attach`, it is always `baremetal`."""
    vm: cluster_vm.Vm | None = None
    """Settings for `provider: vm`."""
    baremetal: cluster_baremetal.BareMetal | None = None
    """Settings for `provider: baremetal`."""
    twin: Twin | None = None
    """Makes the cluster a sealed copy of your own site."""
    attach: Attach | None = None
    """Makes a cluster of hosts that already run your site."""
    node_count: Annotated[int, Field(ge=2, le=250)]
    """The number of nodes, without the observers.
    Required without `twin`, `attach` or a Compose file
    """
    topology: Kind = "mesh"
    """[Which nodes share a link](topologies.md). A ring needs three nodes."""
    links: list[LinkOrPair] | None = None
    """Only for `topology: custom`: the links, which must connect all nodes. `[n1, n2]` is short for
    `{between: [n1, n2]}`.
    """
    hub: HostName | None = None
    """Only for `topology: star`: the node in the middle.
    Default: the first node
    """
    partition_tolerance: Tolerance = True
    """How many nodes faults may take down at once. `true` is a minority (2 of 5, 1 of 4), and `false` is
    none. Partitions count only with `attach`, where the default is 1.
    """
    allow_outages: bool = False
    """Lets a search or a grid take down more nodes than `partition_tolerance`, up to all. New containers then
    get a [disk](cluster.md#limits) for power cuts.
    """
    max_rate: Annotated[float, Field(gt=0, le=20000)] | None = None
    """For slow clusters: the upper limit for a scenario's `rate`. It does not slow down `users` without a
    rate.
    """
    min_operation_timeout: Duration | None = None
    """For slow clusters: the lower limit for a scenario's `operation_timeout`."""
    scrape_interval: Annotated[Duration, AfterValidator(_scrape_interval), durations(1, 60)] = 1.0
    """How often nodes and systems are monitored."""
    metrics: bool = True
    """With `false`, no exporters and no Prometheus run, and criteria that need them are refused. Attached
    hosts never have them.
    """
    subnet: Subnet = None
    """The network of the lab, which must be unused on this machine. On bare metal, every address must be in
    it.
    Required except on bare metal
    """
    applications: list[SystemName] = Field(default=[])
    """The [systems](system.md) to deploy on every node, by the names of their roles."""
    image: Image = Image()
    """The software of the nodes.
    Default: Debian 12
    """
    group_image: dict[GroupName, Image] = Field(default={})
    """The `image` of the nodes in some groups, such as `{db: {from: "ubuntu:24.04"}}`. Each key replaces that
    of the cluster.
    """
    resource_limits: ResourceLimits = ResourceLimits()
    """The limits of every node."""
    network_latency: NetworkLatency | None = None
    """The latency of the links."""
    nodes: list[NodeSpec] = Field(default=[])
    """Settings of single nodes."""
    observer_count: Annotated[int, Field(ge=1, le=8)] = 1
    """The number of observers: extra hosts that send the load."""
    observer_resource_limits: ResourceLimits = ResourceLimits()
    """The limits of every observer."""

    @model_validator(mode="before")
    @classmethod
    def _with_defaults_of_site(cls, given: Any) -> Any:
        """Let the list of nodes of a twin or of attached hosts stand for `node_count`."""
        if not isinstance(given, dict) or (given.get("twin") is None and given.get("attach") is None):
            return given
        nodes = given.get("nodes")
        defaults: dict[str, Any] = {"node_count": max(2, len(nodes)) if isinstance(nodes, list) else 2}
        if given.get("attach") is not None:
            defaults |= {"provider": "baremetal", "partition_tolerance": 1}
        return defaults | given

    @model_validator(mode="after")
    def _consistent(self, info: ValidationInfo) -> Cluster:
        if self.attach and (problems := list(attach_problems(self))):
            raise Mistakes(problems)
        if self.twin:
            lay_out_site(self, key_name=info.context or str)  # raises the site's mistakes
        elif problems := list(keys_without_twin(self)):
            raise Mistakes(problems)
        cluster_baremetal.check(self)
        cluster_vm.check(self)
        names = [node.name for node in self.nodes]
        double = sorted({name for name in names if names.count(name) > 1})
        if double:
            raise Mistake(
                "nodes",
                given=f"the name {double[0]!r} {names.count(double[0])} times",
                allowed="each name once",
            )
        _refuse_other_case([*self.observer_names, *names])
        if len(names) > self.node_count:
            raise Mistake(
                "nodes", given=f"{len(names)} nodes", allowed=f"at most node_count ({self.node_count})"
            )
        if self.partition_tolerance > self.node_count:
            raise Mistake(
                "partition_tolerance",
                given=quoted(self.partition_tolerance),
                allowed=f"at most node_count ({self.node_count})",
            )
        clash = sorted(set(names) & set(self.observer_names))
        if clash:
            raise Mistake(
                "nodes",
                given=f"the name {clash[0]!r}",
                allowed=f"a name that no observer has ({', '.join(self.observer_names)})",
            )
        groups = {*RESERVED_NAMES, *map(short_name, self.system_names())} & set(names)
        if groups:
            raise Mistake(
                "nodes",
                given=f"the name {min(groups)!r}",
                allowed="a name other than localhost and the groups' names",
            )
        needed = self.node_count + self.observer_count + 3
        if self.provider != "baremetal" and self.subnet.size < needed:
            raise Mistake(
                "subnet",
                given=f"{self.subnet} with {self.subnet.size} addresses",
                allowed=f"a network with at least {needed} for {self.node_count} nodes, "
                f"{self.observer_count} observers, the gateway, network and broadcast addresses",
            )
        if problems := list(self._group_clashes()):
            raise Mistakes(problems)
        _ = self.laid_out
        return self

    def _group_clashes(self) -> Iterator[Mistake]:
        """Yield a mistake for each group whose name is taken. The user's own stay out of the inventory."""
        taken = {"all": "which has every node"}
        if not self.has_users_groups:
            own = (*RESERVED_NAMES, "hypervisor", "testbed_hypervisors")
            taken = dict.fromkeys(own, "a name that the testbed uses") | taken
            taken |= dict.fromkeys(map(short_name, self.system_names()), "the name of a system")
            hosts = [*(node.name for node in self.node_specs()), *self.observer_names]
            taken |= dict.fromkeys(hosts, "the name of a host")
        for place, node in enumerate(self.nodes):
            for group in node.groups:
                meaning = taken.get(group)
                if not self.has_users_groups and group.startswith(OWN_GROUP_PREFIXES):
                    meaning = "which starts like the testbed's own groups"
                if meaning:
                    yield Mistake(
                        f"nodes[{place}].groups", given=f"{group!r}, {meaning}", allowed="another name"
                    )

    @property
    def has_users_groups(self) -> bool:
        """Whether the groups of the nodes are those of the user's own inventory."""
        return bool(self.twin or self.attach)

    def node_groups(self) -> dict[str, list[str]]:
        """Return the nodes of each group that `nodes` names."""
        groups: dict[str, list[str]] = {}
        for node in self.nodes:
            for group in dict.fromkeys(node.groups):
                groups.setdefault(group, []).append(node.name)
        return groups

    @cached_property
    def laid_out(self) -> Topology:
        """The topology; raises Mistakes."""
        names = [node.name for node in self.node_specs()]
        return lay_out(self.topology, names, self.testbed_id, self.links, self.hub, self.network_latency)

    @cached_property
    def site(self) -> Site | None:
        """The addresses of a twin, or None for any other cluster; raises Mistakes."""
        return lay_out_site(self) if self.twin else None

    @property
    def observer_names(self) -> list[str]:
        """Names of the observers: observer1, observer2, …. Among attached hosts, a node does their work."""
        if self.attach:
            return []
        return [f"observer{i}" for i in range(1, self.observer_count + 1)]

    @property
    def tolerated_nodes(self) -> int:
        """Most nodes that faults may take down at once; `true` means a minority, `false` none."""
        given = self.partition_tolerance
        return (self.node_count - 1) // 2 if given is True else int(given)

    def existing_hosts(self) -> dict[str, cluster_baremetal.ExistingHost]:
        """Return the bare-metal nodes and observers by name; empty for other providers."""
        if self.attach:
            return {node.name: node for node in self.nodes}
        if self.provider != "baremetal" or self.baremetal is None:
            return {}
        observers = zip(self.observer_names, self.baremetal.observers, strict=True)
        return {**dict(observers), **{node.name: node for node in self.nodes}}

    @property
    def images(self) -> dict[str, Image]:
        """Every `image` in the description, by its key."""
        return {
            "image": self.image,
            **{f"group_image.{group}": image for group, image in self.group_image.items()},
            **{f"nodes[{place}].image": node.image for place, node in enumerate(self.nodes)},
        }

    def images_of_groups(self, node: NodeSpec) -> dict[str, Image]:
        """Return the images of a node's groups, by group."""
        return {group: image for group, image in self.group_image.items() if group in node.groups}

    def image_of(self, node: NodeSpec) -> dict[str, Any]:
        """Return the keys of `image` that hold for a node."""
        return merged([self.image, *self.images_of_groups(node).values(), node.image])

    def members(self, system: str) -> list[str]:
        """Return the names of the nodes that run a system."""
        return [
            node.name
            for node in self.node_specs()
            if system in (self.applications if node.applications is None else node.applications)
        ]

    def system_names(self) -> list[str]:
        """Return the names of all applications in the description."""
        return sorted(set(self.applications).union(*(node.applications or [] for node in self.nodes)))

    def node_specs(self) -> list[NodeSpec]:
        """Return the given nodes, filled up to node_count with unused names n1, n2, ….

        No playbook deploys those that fill up a twin, so they run no system.
        """
        taken = {node.name.lower() for node in self.nodes} | set(self.observer_names)
        fresh = (name for i in range(1, 2 * self.node_count + 1) if (name := f"n{i}") not in taken)
        missing = self.node_count - len(self.nodes)
        applications: list[str] | None = [] if self.twin else None
        return [*self.nodes, *(NodeSpec(name=next(fresh), applications=applications) for _ in range(missing))]


def _refuse_other_case(names: list[str]) -> None:
    """Raise ValueError for two names that differ only in case: to a resolver they are the same host."""
    spellings: dict[str, str] = {}
    for name in names:
        first = spellings.setdefault(name.lower(), name)
        if first != name:
            raise Mistake(
                "nodes",
                given=f"the names {first!r} and {name!r}",
                allowed="names that differ in more than case",
            )


def parse_cluster(
    data: object, source: str | Source, applications: set[str], folder: Path = Path(), key_name: KeyName = str
) -> Cluster:
    """Check a description in `folder`; raises InputError with one line for each mistake."""
    cluster = parse_model(Cluster, data, source, context=key_name)
    problems = _unknown_applications("applications", cluster.applications, applications)
    for i, node in enumerate(cluster.nodes):
        problems += _unknown_applications(f"nodes[{i}].applications", node.applications or [], applications)
        problems += _foreign_overrides(f"nodes[{i}].config_overrides", node, cluster)
    problems += image_problems(cluster, folder)
    names = [short_name(name) for name in cluster.system_names()]
    for name in sorted({name for name in names if names.count(name) > 1}):
        problems.append(Mistake("applications", given=f"several systems named {name!r}", allowed="one"))
    if problems:
        where = source if isinstance(source, Source) else Source(source)
        raise where.refused(problems)
    return cluster


def _unknown_applications(key: str, given: list[str], applications: set[str]) -> list[Mistake]:
    problems = [
        not_among(key, name, applications, advice=f"roles/{name}/system.yml does not exist")
        for name in given
        if name not in applications
    ]
    double = sorted({name for name in given if given.count(name) > 1})
    return problems + [
        Mistake(key, given=f"{name!r} {given.count(name)} times", allowed="once") for name in double
    ]


def _foreign_overrides(key: str, node: NodeSpec, cluster: Cluster) -> list[Mistake]:
    applications = cluster.applications if node.applications is None else node.applications
    prefixes = tuple(f"{short_name(name)}_" for name in applications)
    return [
        Mistake(
            key,
            given=repr(name),
            allowed="variables of the node's applications, named "
            f"{', '.join(prefix + '*' for prefix in prefixes) or '(it has none)'}",
        )
        for name in node.config_overrides
        if not name.startswith(prefixes)
    ]
