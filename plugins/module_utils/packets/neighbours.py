# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the kernel's table of neighbours, which maps addresses to MAC addresses, and let it ask for more."""

from __future__ import annotations

import contextlib
import ipaddress
import json
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from ..linux.tools import try_tool


class Neighbour(NamedTuple):
    """An IPv4 or IPv6 address on one of this node's networks, and who has answered for it."""

    address: str
    device: str
    mac: str
    is_stale: bool = False


def ip(commands: Iterable[str]) -> list[dict[str, Any]]:
    """Run commands of `ip`, and return all entries that they print; one that fails prints none."""
    batch = "".join(f"{command}\n" for command in commands)
    try:
        done = try_tool("ip", "-json", "-force", "-batch", "-", stdin=batch)
    except FileNotFoundError:
        return []
    entries = []
    for line in done.stdout.splitlines():
        with contextlib.suppress(ValueError):
            entries += json.loads(line)
    return entries


def read_neighbours() -> list[Neighbour]:
    """Return the neighbours whose Ethernet address is known."""
    return [
        Neighbour(entry["dst"], entry["dev"], entry["lladdr"], "STALE" in entry.get("state", ()))
        for entry in ip(["neighbour show"])
        if len(entry.get("lladdr", "").split(":")) == 6
    ]


def solicit(devices: Mapping[str, str]) -> None:
    """Let the kernel ask who has each address on its device, as it does for a packet; does not wait."""
    if devices:
        ip(f"neighbour replace {address} dev {device} use" for address, device in devices.items())


def link_local_address(mac: str) -> str:
    """Return the IPv6 address that a host derives from its MAC address by default (RFC 4291)."""
    octets = bytes.fromhex(mac.replace(":", ""))
    interface_id = bytes([octets[0] ^ 0x02]) + octets[1:3] + b"\xff\xfe" + octets[3:]
    return str(ipaddress.IPv6Address(b"\xfe\x80" + bytes(6) + interface_id))
