# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cluster as the planner and the fault types see it. Its documented path is `fault.ClusterView`."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Optional

from .mistake import Mistake
from .oci.planned import PlannedContainer
from .paths import CONTAINER
from .services import ACTIVE, STANDBY, Layout, PeerGroup, Service

HOLDER = "holder"


@dataclass(frozen=True)
class ClusterView:
    """The cluster as the planner sees it; `nodes` and `observers` hold addresses by name, in inventory order.

    - `management`: addresses from which the controller reaches the nodes; no fault may cut them off.
    - `units`, `states`, `data_paths`, `series`, `options`, `client_options` (allowed values of each),
      `operations` (of a ready-made client), `ports`, `log_errors` and `warnings`: by system.
    - `exit_rules`: what the `system.yml` of each system says about exits.
    - `described`: the `system.yml` of each system that has a ready-made client.
    - `chaining`: the systems whose episodes may follow each other without a reset.
    - `restores`: whether this is a twin that returns to its deployed state, as it has no reset steps.
    - `promises`: by system, the promise that its `system.yml` names for a workload; None if it keeps none.
    - `sized`: by system, the workloads for which `workload.value_size` takes effect.
    - `sends_to_leader`: the systems whose clients follow the leader by default.
    - `provider` and `switches` (names of power switches), and `containers` where there is one: by node.
    - `groups`: the inventory's groups, with their nodes.
    - `topology`: kind, hub and links; no links means a full mesh without latency.
    - `secrets`: the names of the variables that are set for the client options of scenarios.
    - `max_rate`: the most operations per second that all observers together can send.
    - `min_operation_timeout_s`: the shortest timeout of an operation.
    - `scrape_interval_s`: time between two scrapes of the nodes' metrics, if the cluster `has_metrics`.
    - `allow_outages`: a search may take more nodes down than `max_down`.
    - `volatile`: the systems that keep no data while a majority of their nodes is down.
    - `with_recovery_step`: the systems whose `system.yml` has one.
    - `recovery_step_after`: by system, the fault types after which it may need that step, besides outages.
    - `without_failover`: the systems that need each of their nodes.
    - `own_disks`: the containers that have a disk of their own, or will be created with one.
    - `actions`: by system, the `actions` of its `system.yml`, with all their keys.
    - `own_tests`: by system, the load and the checks in its `system.yml`.
    - `tiers`: by system, if its `units` are a mapping; `backends`: its members that no client talks to.
    - `node_groups`: the groups of `cluster.yml`, with their nodes. Those of a twin are not among `groups`.
    - `further_addresses`: by node, those of its other interfaces; `floating_addresses` belong to no node.
    - `site_interfaces`: by node of a twin, the names of its interfaces.
    - `holders`: by floating address, the node that has it now, as far as that is known.
    - `roles`: the same by the names in `role_names`.
    - `terms`: the `Terms` on which the hosts are attached; None if they are the testbed's own.
    - `ansible_folder`: where the user runs Ansible for a twin or attached hosts; None for other clusters.
    """

    testbed_id: str
    nodes: Mapping[str, str]
    observers: Mapping[str, str]
    systems: Mapping[str, Sequence[str]]
    workloads: Mapping[str, Sequence[str]]
    units: Mapping[str, Sequence[str]] = field(default_factory=dict)
    states: Mapping[str, Sequence[str]] = field(default_factory=dict)
    data_paths: Mapping[str, Sequence[str]] = field(default_factory=dict)
    series: Mapping[str, Sequence[dict[str, Any]]] = field(default_factory=dict)
    options: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    client_options: Mapping[str, Mapping[str, Sequence[Any]]] = field(default_factory=dict)
    log_errors: Mapping[str, Sequence[str]] = field(default_factory=dict)
    operations: Mapping[str, Collection[str]] = field(default_factory=dict)
    ports: Mapping[str, Mapping[str, int]] = field(default_factory=dict)
    provider: Mapping[str, str] = field(default_factory=dict)
    switches: Mapping[str, str] = field(default_factory=dict)
    groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    topology: Mapping[str, Any] = field(default_factory=dict)
    management: Sequence[str] = ()
    max_down: int = 0
    max_rate: float = math.inf
    min_operation_timeout_s: float = 0.0
    scrape_interval_s: float = 1.0
    warnings: Mapping[str, Sequence[str]] = field(default_factory=dict)
    described: Mapping[str, Any] = field(default_factory=dict)
    sends_to_leader: Collection[str] = ()
    chaining: Collection[str] = ()
    restores: bool = False
    containers: Mapping[str, PlannedContainer] = field(default_factory=dict)
    secrets: Collection[str] = ()
    exit_rules: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    allow_outages: bool = False
    volatile: Collection[str] = ()
    with_recovery_step: Collection[str] = ()
    own_disks: Collection[str] = ()
    promises: Mapping[str, Mapping[str, Optional[str]]] = field(default_factory=dict)
    sized: Mapping[str, Collection[str]] = field(default_factory=dict)
    actions: Mapping[str, Mapping[str, Mapping[str, Any]]] = field(default_factory=dict)
    own_tests: Mapping[str, Any] = field(default_factory=dict)
    recovery_step_after: Mapping[str, Collection[str]] = field(default_factory=dict)
    without_failover: Collection[str] = ()
    tiers: Mapping[str, Sequence[Service]] = field(default_factory=dict)
    backends: Mapping[str, Collection[str]] = field(default_factory=dict)
    node_groups: Mapping[str, Sequence[str]] = field(default_factory=dict)
    further_addresses: Mapping[str, Sequence[str]] = field(default_factory=dict)
    floating_addresses: Sequence[str] = ()
    site_interfaces: Mapping[str, Sequence[str]] = field(default_factory=dict)
    holders: Mapping[str, str] = field(default_factory=dict)
    terms: Any = None
    has_metrics: bool = True
    ansible_folder: Optional[str] = None
    roles: Mapping[str, str] = field(default_factory=dict)

    @property
    def jobs(self) -> set[str]:
        """The nodes whose container has ended before any run."""
        return {name for name, each in self.containers.items() if each.is_job}

    def members(self, system: str) -> list[str]:
        """Return the nodes that have a system."""
        return [name for name in self.nodes if system in self.systems.get(name, ())]

    def endpoints(self, system: str) -> dict[str, str]:
        """Return the addresses of the members that clients talk to."""
        behind = {name for name, each in self.containers.items() if not each.serves}
        behind.update(self.backends.get(system, ()))
        return {name: self.nodes[name] for name in self.members(system) if name not in behind}

    def layout(self, system: str) -> Layout:
        """Return the services of a system, with their nodes and units."""
        units = self.units.get(system, ())
        return Layout(self.members(system), units, self.tiers.get(system), self.containers, self.node_groups)

    def service_nodes(self) -> dict[str, list[str]]:
        """Return the nodes of each Compose service, which may be a job, and of each tier of any system."""
        nodes: dict[str, list[str]] = {}
        for node, container in self.containers.items():
            if container.service:
                nodes.setdefault(container.service, []).append(node)
        for tiers in self.tiers.values():
            for tier in tiers:
                nodes.setdefault(tier.name, []).extend(tier.nodes)
        return nodes

    def holder_names(self) -> dict[str, str]:
        """Return the floating address whose holder each name stands for; `holder` is that of the first."""
        names = {HOLDER: self.floating_addresses[0]} if self.floating_addresses else {}
        names.update({f"{HOLDER}-{address}": address for address in self.floating_addresses})
        taken = self._own_names()
        return {name: address for name, address in names.items() if name not in taken}

    def role_names(self) -> dict[str, tuple[PeerGroup, str]]:
        """Return the group and the role that each name such as `active-db-patroni` stands for."""
        groups = (group for system in self.workloads for group in self.layout(system).peer_groups)
        names = {
            group.role_name(role): (group, role)
            for group in groups
            for role in (ACTIVE, STANDBY)
            if len(group.nodes) > 1
        }
        taken = self._own_names()
        return {name: meaning for name, meaning in names.items() if name not in taken}

    def _own_names(self) -> set[str]:
        return {*self.nodes, *self.observers, *self.service_nodes(), *self.node_groups}

    def nodes_by_name(self) -> dict[str, Sequence[str]]:
        """Return the nodes that a node, group, service, holder or role stands for; the first one counts."""
        holders = {
            name: [self.holders[address]]
            for name, address in self.holder_names().items()
            if address in self.holders
        }
        roles = {name: [node] for name, node in self.roles.items()}
        shared = {**roles, **holders, **self.service_nodes(), **self.node_groups}
        by_name = {name: nodes for name, nodes in shared.items() if name not in self.observers}
        return by_name | {node: [node] for node in self.nodes}

    def units_on(self, node: str) -> list[str]:
        """Return the units that run a node's systems."""
        return [unit for system in self.systems.get(node, ()) for unit in self.layout(system).units_on(node)]

    def require_units(self, node: str, units: Iterable[str]) -> None:
        """Raise ValueError for a unit that belongs to a tier, but not to this node.

        Any other service is for the node to check.
        """
        for unit in units:
            owners = [tier.name for tiers in self.tiers.values() for tier in tiers if unit in tier.units]
            if owners and unit not in (own := self.units_on(node)):
                raise Mistake(
                    "unit",
                    given=f"{unit!r}, which {node} does not have",
                    allowed=f"{', '.join(own) or 'none'} there, or the nodes of {', '.join(owners)}",
                )

    def data_paths_on(self, node: str) -> list[str]:
        """Return the data paths of a node's systems."""
        return [path for system in self.systems.get(node, ()) for path in self.data_paths.get(system, ())]

    def disk_path(self, node: str, given: Optional[str]) -> Optional[str]:
        """Return a node's path on the disk of a given one, by default that of its data; raises ValueError."""
        if node in self.containers:
            self.containers[node].on_own_disk("path", given or "/")
            return str(CONTAINER)
        return given or next(iter(self.data_paths_on(node)), None)

    def checks_client_options(self, system: str) -> bool:
        """Whether a system's client options are known: a `client.py` need not declare them."""
        return bool(self.client_options.get(system)) or system in self.operations

    def switch_of(self, node: str) -> str:
        """Return the name of a node's power switch, by default that of its provider."""
        return self.switches.get(node, self.provider.get(node, ""))
