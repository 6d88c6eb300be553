# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""This node's network interfaces, and which of them carry the controller's connection."""

from __future__ import annotations

import ipaddress
import json
import subprocess
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Optional

from ..management import controller_address

# The kinds of interfaces whose packets visibly leave through themselves or through those below them. A
# network card has no kind. A tunnel may use any interface.
TRACEABLE_KINDS = ("", "veth", "vlan", "bond", "team", "bridge", "macvlan", "ipvlan")


@dataclass(frozen=True)
class Device:
    """One interface. It is stacked on its `parent`, like a VLAN, or a port of its `master`, such as a bond.

    `addresses` are the entries of `ip -json address`.
    """

    name: str
    index: int = 0
    flags: Collection[str] = ("UP", "LOWER_UP")
    kind: str = ""
    parent: Optional[str] = None
    master: Optional[str] = None
    addresses: Sequence[Mapping[str, Any]] = ()
    carrier_changes: int = 0

    @property
    def is_up(self) -> bool:
        """Whether it is switched on, with or without a carrier."""
        return "UP" in self.flags

    def has_address(self, address: Optional[str]) -> bool:
        """Return whether an address is one of its own."""
        return any(own["local"] == address for own in self.addresses)


Devices = Mapping[str, Device]


def ip(*words: str) -> Any:
    """Run `ip`, and return its output as parsed JSON; raises RuntimeError."""
    done = subprocess.run(["ip", "-json", *words], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"ip {' '.join(words)}: {done.stderr.strip()}")
    return json.loads(done.stdout or "[]")


def read_devices() -> dict[str, Device]:
    """Return all interfaces by name, oldest first; raises RuntimeError."""
    entries = sorted(ip("-details", "-stats", "-stats", "address", "show"), key=lambda one: one["ifindex"])
    return {entry["ifname"]: _device(entry) for entry in entries}


def _device(entry: Mapping[str, Any]) -> Device:
    kind = entry.get("linkinfo", {}).get("info_kind", "")
    return Device(
        name=entry["ifname"],
        index=entry["ifindex"],
        flags=entry["flags"],
        kind="loopback" if "LOOPBACK" in entry["flags"] else kind,
        parent=entry.get("link"),
        master=entry.get("master"),
        addresses=entry.get("addr_info", ()),
        carrier_changes=entry.get("stats64", {}).get("tx", {}).get("carrier_changes", 0),
    )


def holders_of(address: Optional[str], devices: Devices) -> list[str]:
    """Return the names of the interfaces that have an address. Pure."""
    return [name for name, device in devices.items() if device.has_address(address)]


def with_vlans(names: Iterable[str], devices: Devices) -> list[str]:
    """Return interfaces and the VLANs on them, which the kernel takes down with them; lowest first. Pure."""
    chosen = set(names)
    for device in devices.values():  # a VLAN is younger than its parent
        if device.kind == "vlan" and device.parent in chosen:
            chosen.add(device.name)
    return [name for name in devices if name in chosen]


def carriers_of(names: Iterable[str], devices: Devices) -> set[str]:
    """Return the interfaces that the packets of some interfaces may pass; all, if that is unknown. Pure."""
    carriers: set[str] = set()
    waiting = list(names)
    while waiting:
        name = waiting.pop()
        if name in carriers:
            continue
        if name not in devices or devices[name].kind not in TRACEABLE_KINDS:
            return set(devices)
        carriers.add(name)
        waiting += [port.name for port in devices.values() if port.master == name]
        if parent := devices[name].parent:
            waiting.append(parent)
    return carriers


def controllers_interfaces(connection: str, devices: Devices) -> set[str]:
    """Return the interfaces that may carry an ssh connection, given as in `SSH_CONNECTION`.

    There are none if it ends at an address that no interface has: a twin's lies in another network namespace.
    """
    controller = controller_address(connection)
    own = controller_address(" ".join(connection.split()[2:]))
    if controller is None or own is None:
        return set()
    controller = controller.partition("%")[0]
    own = own.partition("%")[0]
    incoming = holders_of(own, devices)
    if not incoming or ipaddress.ip_address(own).is_link_local:
        return carriers_of(incoming, devices)
    try:
        (route,) = ip("route", "get", "fibmatch", controller, "from", own)
    except RuntimeError:
        return set(devices)
    outgoing = [hop.get("dev", "") for hop in route.get("nexthops", [route])]
    return carriers_of([*incoming, *outgoing], devices)
