# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Interface: take network interfaces down, so that the host itself sees its link fail.

A pulled cable would only remove the carrier, but a node cannot do that to itself: neither a veth nor a usual
network card lets it. So the interface is set down, and the heal restores what the kernel deletes with that.
Each active fault has a record of its interfaces and their saved states. Faults that overlap on an interface
share the state that the first one saved, and the last one to end brings the interface up.
"""

from __future__ import annotations

import asyncio
import errno
import socket
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any, ClassVar, Optional

from ..cluster_view import ClusterView
from ..fault import NETWORK, Context, Fault, Row, Targets
from ..fault_variant import Cell
from ..linux.files import read_json
from ..management import controller_address, ssh_connection
from ..mistake import Mistake
from ..packets.routes import read_routes
from ..values import Parameter, many, not_allowed, text
from ..waiting import wait_until
from ..words import listed
from . import _interface_state
from ._active import ActiveFaults
from ._interfaces import Devices, controllers_interfaces, holders_of, read_devices, with_vlans

ACTIVE = ActiveFaults("interface")
# Seconds after the end within which the carrier must be back; a network card negotiates its link first.
RECOVERY_S = 10.0
ALL_HOSTS = ("224.0.0.1", 9)

_interface_name = text(
    r"(?!lo$)[A-Za-z0-9][A-Za-z0-9_.-]{0,14}", "the name of an interface other than lo, such as eth1"
)
_NEEDS = {"container": "a twin", "vm": "a twin", "baremetal": "another interface for the controller"}


class Interface(Fault):
    """Interfaces of this node that are down; `program` holds their `names`, or else the node's `address`."""

    title: ClassVar[str] = "Take network interfaces down"
    about: ClassVar[Sequence[str]] = (
        "Sets interfaces down, so that the host itself sees its link fail. At the end they get their routes "
        "back, except those of the host's daemons.",
        "An interface that carries the controller's connection is refused. So this needs a twin, or a host "
        "with another interface for the controller.",
    )
    node_state: ClassVar[str] = "partitioned"
    parameters: ClassVar[Mapping[str, Parameter]] = {
        "name": Parameter(
            many(_interface_name),
            "The interfaces to take down. Each chosen node must have them all. Default: in a twin, all of "
            "the host's `interfaces`; elsewhere, the one with the node's address",
            phrase="{}",
        ),
    }
    disables: ClassVar[Collection[str]] = (NETWORK,)
    lasts_until_reverted: ClassVar[bool] = True
    cells: ClassVar[Sequence[Cell]] = (
        Cell(
            "interface-down", "the interfaces of {nodes} down", [{}], shortest_s=2, is_promised=True,
            title="interface down", place=11,
            meaning="the host's network interfaces are set down",
        ),
    )  # fmt: skip
    catalogue: ClassVar[Sequence[Row]] = (
        Row("interface: the host's interfaces go down", "nodes: [n1]", needs=_NEEDS),
        Row("interface: only one of them", "name: eth1, nodes: [n1]", needs=_NEEDS),
    )

    def __init__(self, context: Context):
        super().__init__(context)
        self.trace = f"interface_{context.run}_{context.fault_id}"
        self._carrier_changes: dict[str, int] = {}
        """Of each interface, just after it went down."""
        self._sends = {"refused": 0, "accepted": 0}

    @staticmethod
    def happened(params: Mapping[str, Any], nodes: str, were: str) -> str:
        """Describe the fault for the report."""
        if "name" in params:
            return f"{listed(params['name'])} went down on {nodes}"
        return f"the network interfaces of {nodes} went down"

    @staticmethod
    def plan(params: dict[str, Any], targets: Targets) -> dict[str, dict[str, Any]]:
        """Return each node's interfaces; raises ValueError."""
        return {node: _program(node, params.get("name"), targets.cluster) for node in targets.chosen}

    @staticmethod
    def cuts_off(program: dict[str, Any]) -> Iterable[tuple[str, str]]:
        """Return nothing: the program has no peers, and `capable` protects the controller's connection."""
        return ()

    @staticmethod
    def capable(program: dict[str, Any]) -> list[str]:
        """Check that the interfaces are up, do not carry the controller's connection, and can be restored."""
        held = _held()
        devices = read_devices()
        held |= _held()  # another fault may have started or ended meanwhile
        if reasons := list(_unusable(program, devices, held)):
            return reasons
        names = _chosen(program, devices, held)
        connection = ssh_connection()
        spared = controllers_interfaces(connection, devices)
        if needed := [name for name in names if name in spared]:
            others = [name for name in devices if name not in spared and name != "lo"]
            return [
                f"name: the controller connects from {controller_address(connection)} and needs "
                f"{listed(needed)}; allowed: {', '.join(others) or 'no interface of this node'}"
            ]
        routes = read_routes()
        return [reason for name in names for reason in _interface_state.obstacles(devices[name], routes)]

    @property
    def evidence_kind(self) -> str:
        """No send may have been accepted, from the start until the last evidence."""
        return "sum"

    def undo(self) -> dict[str, Any]:
        """Return the name of the fault's record, which `apply` writes before it changes anything."""
        return {"trace": self.trace}

    def apply(self) -> None:
        """Save the state of the interfaces, and take them down; raises RuntimeError or OSError."""
        with ACTIVE.alone():
            held = _held()
            devices = read_devices()
            if reasons := list(_unusable(self.program, devices, held)):
                raise RuntimeError("; ".join(reasons))
            routes = [*_interface_state.preferred_routes(held.values()), *read_routes()]
            states = {
                name: held.get(name) or _interface_state.save(devices[name], routes)
                for name in _chosen(self.program, devices, held)
            }
            ACTIVE.add(self.trace, {"interfaces": states})
            for name, saved in states.items():
                _interface_state.take_down(name, saved)
            devices = read_devices()
            self._carrier_changes = {name: devices[name].carrier_changes for name in states}

    def observe(self) -> None:
        """Ask the kernel whether it would send through each interface."""
        for name in self._carrier_changes:
            self._sends["accepted" if _can_send(name) else "refused"] += 1

    def evidence(self) -> dict[str, Any]:
        """Return whether the interfaces have stayed down, and how often the kernel refused to send."""
        self.observe()
        devices = read_devices()
        # A network card may report the loss of its carrier late, which is one change.
        revived = [
            name
            for name, changes in self._carrier_changes.items()
            if name in devices and (devices[name].is_up or devices[name].carrier_changes > changes + 1)
        ]
        evidence = {
            "present": not revived,
            "effective": self._sends["refused"] > 0 and self._sends["accepted"] == 0,
            "interfaces": list(self._carrier_changes),
            "sends": dict(self._sends),
        }
        if revived:
            evidence["reason"] = f"something else brought {listed(revived)} up"
        return evidence

    @staticmethod
    def revert(undo: dict[str, Any]) -> None:
        """Bring up the fault's interfaces that no other fault holds; raises RuntimeError or OSError."""
        with ACTIVE.alone():
            record = read_json(ACTIVE.path(undo["trace"]))
            if record is None:
                return
            held = _held(but=undo["trace"])
            _interface_state.bring_up(
                {name: saved for name, saved in record["interfaces"].items() if name not in held}
            )
            ACTIVE.remove(undo["trace"])

    @staticmethod
    def leftovers() -> list[dict[str, Any]]:
        """Return an undo record for every active fault."""
        return [{"trace": record["name"]} for record in ACTIVE.records()]

    async def recovered(self) -> bool:
        """Whether each interface has its carrier again, unless another fault holds it."""
        return bool(await asyncio.to_thread(wait_until, self._has_carrier, RECOVERY_S))

    def _has_carrier(self) -> bool:
        working = [name for name, device in read_devices().items() if "LOWER_UP" in device.flags]
        return set(self._carrier_changes) <= {*working, *_held()}


def _program(node: str, names: Optional[Sequence[str]], cluster: ClusterView) -> dict[str, Any]:
    """Return one node's part of the plan; raises ValueError. Pure."""
    if in_site := cluster.site_interfaces.get(node):
        for name in names or ():
            if name not in in_site:
                raise Mistake("name", f"on {node}, {not_allowed(name, in_site)}")
        return {"names": list(names or in_site)}
    if cluster.provider.get(node, "baremetal") != "baremetal":
        raise Mistake(
            "nodes",
            given=f"{node}, whose only interface carries the controller's connection",
            allowed="hosts of a twin, or bare metal with another interface for the controller. To "
            "cut a node off here, use `type: partition, shape: alone`",
        )
    return {"names": list(names)} if names else {"address": cluster.nodes[node]}


def _held(but: str = "") -> dict[str, _interface_state.Saved]:
    """Return the saved state of each interface that an active fault holds down."""
    return {name: saved for record in ACTIVE.records(but) for name, saved in record["interfaces"].items()}


def _named(program: Mapping[str, Any], devices: Devices) -> list[str]:
    return list(program.get("names") or holders_of(program["address"], devices))


def _chosen(program: Mapping[str, Any], devices: Devices, held: Collection[str]) -> list[str]:
    """Return the interfaces that go down; a VLAN that the user keeps down is not among them. Pure."""
    return [
        name for name in with_vlans(_named(program, devices), devices) if devices[name].is_up or name in held
    ]


def _unusable(program: Mapping[str, Any], devices: Devices, held: Collection[str]) -> Iterator[str]:
    """Yield a reason for each of a program's interfaces that is missing or already down. Pure."""
    allowed = [name for name in devices if name != "lo"]
    names = _named(program, devices)
    if not names or "lo" in names:
        yield (
            f"name: is required, as no network interface has the node's address {program['address']}; "
            f"allowed: {', '.join(allowed) or 'nothing'}"
        )
        return
    for name in names:
        if name not in devices:
            yield f"name: {not_allowed(name, allowed)}"
        elif not (devices[name].is_up or name in held):
            yield f"name: {name} is down already; allowed: an interface that is up"


def _can_send(name: str) -> bool:
    """Return whether the kernel would send a datagram through an interface; none is sent."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        try:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, name.encode())
            probe.connect(ALL_HOSTS)
        except OSError as error:
            if error.errno in (errno.ENETUNREACH, errno.ENODEV):
                return False
            raise
    return True


FAULT = Interface
