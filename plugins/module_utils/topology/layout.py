# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Set up a node's part of the topology in the kernel, remove it, and report what is missing."""

from __future__ import annotations

import json
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ..linux.files import read_json, write_json
from ..linux.tools import run_tool, try_tool
from ..packets import netem as _netem
from ..packets import netlink as _netlink
from ..packets import nft as _nft
from ..packets import queue_rules as _queue_rules
from ..packets.impairment import LIMIT
from ..waiting import wait_until
from . import part as parts
from . import rules
from .part import NETEM, NFQUEUE, Part

# Seconds to wait for the network device to get its address after a boot.
_DEVICE_S = 30.0
_SYSCTL = Path("/proc/sys/net/ipv4/conf")


def device_of(address: str) -> dict[str, Any]:
    """Return the network device with an address, as `{"device", "mac"}`; empty if there is none."""
    done = try_tool("ip", "-json", "address", "show")
    for link in json.loads(done.stdout or "[]"):
        for one in link.get("addr_info", []):
            if one.get("local") == address:
                return {"device": str(link["ifname"]), "mac": str(link.get("address", ""))}
    return {}


def await_device(address: str) -> str:
    """Wait for the device with this node's address and return its name; raises RuntimeError."""
    if device := wait_until(lambda: device_of(address), _DEVICE_S, 0.1):
        return str(device["device"])
    raise RuntimeError(f"no network device has the address {address}")


def choose_backend(device: str) -> str:
    """Return how to delay packets: netem if the kernel has it and the device is free, else nfqueue."""
    taken = _netem.occupied(device)
    if (taken is None or rules.HANDLE in taken) and not netem_refused():
        return NETEM
    return NFQUEUE


def netem_refused() -> str:
    """Return why netem does not work here, or an empty string; tried out in a separate network namespace."""
    done = try_tool(
        "unshare", "--net", "tc", "-batch", "-", stdin=_lines(rules.tree("lo", {"192.0.2.1": 1.0}, 1))
    )
    return done.stderr.strip() if done.returncode != 0 else ""


def frames_of(part: Part, device: str, alone: bool) -> str:
    """Return the rules that drop frames from nodes without a link to this one."""
    linked = [part.macs[name] for name in part.neighbours]
    others = [mac for name, mac in part.macs.items() if name != part.node and mac not in linked]
    return rules.frames(device, part.addresses.values(), linked, others, alone)


def sysctls(device: str) -> dict[str, str]:
    """Return the required sysctls: forward packets from the device, and neither send nor accept redirects."""
    return {
        f"{device}/forwarding": "1",
        f"{device}/send_redirects": "0",
        "all/send_redirects": "0",
        f"{device}/accept_redirects": "0",
        "all/accept_redirects": "0",
    }


def up(part: Part) -> None:
    """Set up the topology, after removing any earlier one; raises RuntimeError or OSError."""
    down()
    device = await_device(part.own)
    before: dict[str, Any] = {"device": device, "sysctls": {}}
    if not part.complete:
        wanted = sysctls(device)
        before["sysctls"] = {name: (_SYSCTL / name).read_text(encoding="ascii").strip() for name in wanted}
    parts.BEFORE.parent.mkdir(parents=True, exist_ok=True)
    write_json(parts.BEFORE, before)
    if not part.complete:
        _nft.load(frames_of(part, device, _forwards_alone(before, device)))
        for name, value in wanted.items():
            (_SYSCTL / name).write_text(value, encoding="ascii")
        set_ways(part, device, part.ways(), {})
    if part.held_ms():
        hold(part, device)


def _forwards_alone(before: dict[str, Any], device: str) -> bool:
    """Return whether only the topology forwards from a device; Docker, for one, turns that on earlier."""
    return bool(before.get("sysctls", {}).get(f"{device}/forwarding") == "0")


def hold(part: Part, device: str) -> None:
    """Delay packets to each next hop with netem, or send them to the queues of `latency`."""
    held = part.held_ms()
    hops = list(held)
    if part.backend == NETEM:
        root, *rest = rules.tree(device, held, LIMIT)
        run_tool("tc", *root)
        run_tool("tc", "-batch", "-", stdin=_lines(rest))
        chosen = {hop: f"meta priority set {name}" for hop, name in rules.classes(hops).items()}
        _nft.load(rules.delays(device, hops, chosen))
        return
    queues = queues_of(part)
    by_statement = _queue_rules.knows_queue_statement()
    statements = (
        {hop: _queue_rules.queue_statement(queue) for hop, queue in queues.items()} if by_statement else {}
    )
    _nft.load(rules.delays(device, hops, statements))
    if not by_statement:
        for at, queue in enumerate(queues.values()):
            _netlink.add_queue_rule(rules.LATENCY_TABLE, f"via_{at}", queue)


def queues_of(part: Part) -> dict[str, int]:
    """Return the queue of each next hop whose link has a latency."""
    return {hop: rules.FIRST_QUEUE + at for at, hop in enumerate(part.held_ms())}


def set_ways(part: Part, device: str, ways: dict[str, str], before: dict[str, str]) -> None:
    """Change the routes from `before` to `ways`, and save `ways` for other processes."""
    lines = rules.routes(device, part.own, ways, before)
    if lines:
        try_tool("ip", "-force", "-batch", "-", stdin="\n".join(lines) + "\n")
    write_json(parts.WAYS, ways)


def down() -> None:
    """Remove everything that `up` has set up, if there is anything."""
    before = read_json(parts.BEFORE) or {}
    try_tool("ip", "route", "flush", "proto", str(rules.PROTOCOL))
    for family, table in (("inet", rules.TABLE), ("ip", rules.LATENCY_TABLE)):
        if _nft.listing(family, table):
            _nft.delete(family, table)
    device = str(before.get("device", ""))
    if device and rules.HANDLE in (_netem.occupied(device) or ""):
        run_tool("tc", "qdisc", "del", "dev", device, "root")
    for name, value in before.get("sysctls", {}).items():
        if (_SYSCTL / name).exists():
            (_SYSCTL / name).write_text(value, encoding="ascii")
    for path in (parts.BEFORE, parts.WAYS):
        path.unlink(missing_ok=True)


def missing(part: Part) -> list[str]:
    """Describe what is missing of the topology; empty if nothing is."""
    device = str(device_of(part.own).get("device", ""))
    if not device:
        return [f"no network device has the address {part.own}"]
    lacks = []
    if not part.complete:
        alone = _forwards_alone(read_json(parts.BEFORE) or {}, device)
        if not _has_rules("inet", rules.TABLE, rules.frame_rules(alone)):
            lacks.append(f"the rules of the table inet {rules.TABLE}")
        lacks += [
            f"net.ipv4.conf.{name.replace('/', '.')} = {value}"
            for name, value in sysctls(device).items()
            if (_SYSCTL / name).read_text(encoding="ascii").strip() != value
        ]
        wanted = {to: via for to, via in (parts.ways_now() or part.ways()).items() if to != via}
        there = routes_now()
        lacks += [f"the route to {to} through {via}" for to, via in wanted.items() if there.get(to) != via]
    if part.held_ms() and not _has_rules("ip", rules.LATENCY_TABLE, 1):
        lacks.append(f"the rules of the table ip {rules.LATENCY_TABLE}")
    if part.held_ms() and part.backend == NETEM and rules.HANDLE not in (_netem.occupied(device) or ""):
        lacks.append(f"the tree of netem at the root of {device}")
    return lacks


def routes_now() -> dict[str, str]:
    """Return the next hop of each route of the topology, by destination."""
    done = try_tool("ip", "-json", "route", "show", "proto", str(rules.PROTOCOL))
    return {route["dst"]: str(route.get("gateway")) for route in json.loads(done.stdout or "[]")}


def _has_rules(family: str, table: str, least: int) -> bool:
    return sum("rule" in item for item in _nft.listing(family, table)) >= least


def _lines(commands: Sequence[Sequence[str]]) -> str:
    return "".join(" ".join(command) + "\n" for command in commands)


def main() -> int:
    """Run the command in the first argument: `up` or `down`."""
    if sys.argv[1:] == ["down"]:
        down()
        return 0
    part = parts.read()
    if part is None:
        print(f"there is no topology: {parts.CONFIG} does not exist", file=sys.stderr)
        return 1
    up(part)
    return 0


if __name__ == "__main__":
    sys.exit(main())
