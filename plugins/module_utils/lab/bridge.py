# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The bridge that connects the nodes of one lab with each other and with this machine."""

from __future__ import annotations

import contextlib
import fcntl
import hashlib
import ipaddress
import json
import shutil
import socket
import struct
from pathlib import Path
from typing import Any, Optional

from ..shortfall import Shortfall, joined
from ..waiting import wait_until
from .command import LabError, run

# The ioctl that sets the flags of a link (netdevice(7)).
SIOCSIFFLAGS = 0x8914


def bridge_name(testbed_id: str) -> str:
    """Name of a lab's bridge; a testbed id has at most 11 characters, a link name 15."""
    return f"tb-{testbed_id}"


def conflicting_route(routes: list[dict[str, Any]], subnet: str, own_link: str) -> Optional[str]:
    """Return the route that already uses the subnet on this machine, or None."""
    wanted = ipaddress.ip_network(subnet)
    for route in routes:
        if route.get("dst", "default") == "default" or route.get("dev") == own_link:
            continue
        if wanted.overlaps(ipaddress.ip_network(route["dst"], strict=False)):
            return f"{route['dst']} on {route.get('dev', '?')}"
    return None


def present(name: str) -> bool:
    """Return whether the link exists."""
    return Path("/sys/class/net", name).exists()


def is_bridge(name: str) -> bool:
    """Return whether a bridge of this name exists."""
    return Path("/sys/class/net", name, "bridge").is_dir()


def require_bridge(name: str) -> None:
    """Raise LabError unless the user's own bridge exists."""
    if not is_bridge(name):
        raise LabError(f"vm.bridge: given {name}; allowed: a bridge on this machine")


def require_free(name: str, gateway: str, subnet: str) -> None:
    """Raise LabError if something other than the lab's bridge has its subnet or its name."""
    prefix = ipaddress.ip_network(subnet).prefixlen
    used = conflicting_route(json.loads(run(["ip", "-j", "-4", "route"]) or "[]"), subnet, name)
    if used:
        raise LabError(
            f"subnet: given {subnet}; this machine already uses {used}; allowed: a network that is not "
            "in use here"
        )
    if present(name):
        addresses = json.loads(run(["ip", "-j", "-4", "address", "show", "dev", name]))[0]["addr_info"]
        if any(a["local"] == gateway and a["prefixlen"] == prefix for a in addresses):
            return
        raise LabError(
            f"the link {name} exists but is not this lab's bridge ({gateway}/{prefix}); "
            "remove it or choose another testbed_id"
        )


def ensure(testbed_id: str, gateway: str, subnet: str) -> None:
    """Create the bridge with this machine's address, unless it exists. Raises LabError."""
    name = bridge_name(testbed_id)
    require_free(name, gateway, subnet)
    if present(name):
        return
    refuse_dropping_firewall(name)
    prefix = ipaddress.ip_network(subnet).prefixlen
    # Without an address of its own, a bridge takes that of a port, and loses it when that node is off.
    mac = "52:54:03:" + hashlib.sha256(name.encode()).digest()[:3].hex(":")
    run(["ip", "link", "add", name, "address", mac, "type", "bridge"])
    run(["ip", "address", "add", f"{gateway}/{prefix}", "dev", name])
    run(["ip", "link", "set", name, "up"])


def remove(testbed_id: str) -> None:
    """Remove the bridge, if it exists."""
    name = bridge_name(testbed_id)
    if present(name):
        run(["ip", "link", "delete", name])


def remove_port(index: int, patience_s: float = 5.0) -> None:
    """Wait until the link of a killed node is gone, and remove it if it stays."""
    if not wait_until(lambda: _name_of(index) is None, patience_s):
        cut_port(index)


def silence_port(index: int) -> None:
    """Set the link of a running node down. Unlike a command, this returns as soon as it has taken effect."""
    with contextlib.suppress(OSError), socket.socket() as handle:  # it may disappear at this moment
        fcntl.ioctl(handle, SIOCSIFFLAGS, struct.pack("16s24x", socket.if_indextoname(index).encode()))


def cut_port(index: int) -> None:
    """Remove the link of a running node, which takes it off the network at once."""
    with contextlib.suppress(LabError):  # it may disappear at this moment
        run(["ip", "link", "delete", str(_name_of(index))])


def _name_of(index: int) -> Optional[str]:
    try:
        return socket.if_indextoname(index)
    except OSError:
        return None


def refuse_dropping_firewall(name: str) -> None:
    """Raise LabError if the nodes on a bridge could not reach each other."""
    if shortfalls := firewall_shortfalls(name):
        raise LabError(joined(shortfalls))


def firewall_shortfalls(name: str) -> list[Shortfall]:
    """Return a shortfall if this machine's FORWARD chain would drop bridged packets."""
    switch = Path("/proc/sys/net/bridge/bridge-nf-call-iptables")
    if (
        not switch.exists()
        or switch.read_text(encoding="utf-8").strip() != "1"
        or not shutil.which("iptables")
    ):
        return []
    rules = run(["iptables", "-S", "FORWARD"]).splitlines()
    accepting = " ".join(rule for rule in rules if "ACCEPT" in rule)
    if "-P FORWARD DROP" in rules and name not in accepting and "tb-+" not in accepting:  # + matches any lab
        owner = "Docker" if any("DOCKER" in rule for rule in rules) else "this machine"
        problem = (
            f"{owner}'s firewall drops forwarded packets, including bridged ones (FORWARD policy DROP, "
            "net.bridge.bridge-nf-call-iptables=1): nodes could not reach each other"
        )
        return [Shortfall(problem, "iptables -I FORWARD -i tb-+ -o tb-+ -j ACCEPT")]  # a search adds labs
    return []
