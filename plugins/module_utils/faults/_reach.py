# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide how a node recognizes all traffic of a network fault's peers, and what stays open.

On a shared network, a host is known by its MAC address. That covers each of its IPv4 and IPv6 addresses, and
a floating one exactly while it holds it. Behind a router, only the addresses in the plan are known.

Besides its peers' addresses, a fault's program may have these keys:

- `further_addresses`: by peer, those of its other interfaces. A peer whose name is its address counts as a
  whole host only if it is listed here. `own_addresses`: the same of this node.
- `floating_addresses`: those of a twin.
- `multicast`: only if the peers apply no rules themselves. Whether the fault includes what this node sends to
  all hosts at once; see `plan/cut_scope.py`.
- `unplugged`: the node is cut off from all hosts, in both directions.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..cluster_view import ClusterView
from ..packets.surroundings import Surroundings, surroundings
from ..paths import TWIN, run_dir
from ..topology import part
from ..words import listed

MULTICAST_PASSED = "its multicast and broadcast, which other hosts than its peers may need"


@dataclass(frozen=True)
class Reach:
    """What the rules of one fault match on this node.

    - `addresses`: the peers' IPv4 addresses that never move; `own`: those of this node.
    - `macs`: the peers' MAC addresses; `devices`: the devices on which they answer.
    - `device_of`: by address of a peer, the device through which it is reached.
    - `floating`: by floating address on one of this node's networks, its device.
    - `multicast`: whether the fault includes outgoing multicast, and broadcast to `broadcasts`.
    - `unplugged`: whether it includes every frame on `devices`.
    - `stays_open`: the traffic with the peers that none of this covers, in words.
    """

    addresses: Sequence[str]
    own: Sequence[str] = ()
    macs: Sequence[str] = ()
    devices: Sequence[str] = ()
    device_of: Mapping[str, str] = field(default_factory=dict)
    floating: Mapping[str, str] = field(default_factory=dict)
    broadcasts: Sequence[str] = ()
    controller: str = ""
    multicast: bool = False
    unplugged: bool = False
    stays_open: Sequence[str] = ()

    def evidence(self, more: Sequence[str]) -> dict[str, list[str]]:
        """Return what stays open, with `more` that the fault has noticed; nothing if all is covered."""
        stays_open = [*self.stays_open, *more]
        return {"stays_open": stays_open} if stays_open else {}


def planned_addresses(node: str, peers: Mapping[str, str], cluster: ClusterView) -> dict[str, Any]:
    """Return the keys of a node's program for the addresses that `peers` lacks; usually none. Pure."""
    further = {
        peer: list(cluster.further_addresses.get(peer, ()))
        for peer, address in peers.items()
        if cluster.further_addresses.get(peer) or (peer == address and peer in cluster.nodes)
    }
    keys = {
        "further_addresses": further,
        "own_addresses": list(cluster.further_addresses.get(node, ())),
        "floating_addresses": list(cluster.floating_addresses),
    }
    return {key: value for key, value in keys.items() if value}


def find_reach(run: str, peers: Mapping[str, str], program: Mapping[str, Any]) -> Reach:
    """Return the reach of a fault on this node; call it at the start of the run, while all hosts answer."""
    topology = part.read()
    if not peers or (topology is not None and not topology.complete):  # frames may be those of other nodes
        return Reach(list(peers.values()))
    others = [*program.get("own_addresses", ()), *program.get("floating_addresses", ())]
    return reach_of(
        peers, program, surroundings(run_dir(run), _addresses(peers, program), others), TWIN.exists()
    )


def reach_of(
    peers: Mapping[str, str], program: Mapping[str, Any], around: Surroundings, is_twin: bool
) -> Reach:
    """Return the reach of a fault. In a twin, the controller has a network of its own. Pure."""
    hosts = _hosts(peers, program)
    addresses = _addresses(peers, program)
    spared = set() if is_twin else _spared_macs(program, around)
    known = [one for own in hosts.values() for one in own if around.mac_of(one) not in {"", *spared}]
    own = list(program.get("own_addresses", ()))
    floating = program.get("floating_addresses", ())
    unplugged = is_twin and bool(program.get("unplugged"))
    devices = {around.route(address).device for address in ([*addresses, *own] if unplugged else known)}

    stays_open: list[str] = []
    if not unplugged:
        stays_open += _unknown_hosts(hosts, around, spared, is_twin)
        if is_twin and "multicast" in program:
            stays_open += _floating_behind_router(hosts, floating, around)
        if not is_twin and known:
            stays_open += _other_networks(devices, around, spared)
    return Reach(
        addresses=addresses,
        own=sorted({*own, *(around.route(address).source for address in addresses)} - {""}),
        macs=sorted(set(map(around.mac_of, known))),
        devices=sorted(devices - {""}),
        device_of={address: around.route(address).device for address in addresses},
        floating={one: around.route(one).device for one in floating if around.route(one).is_direct},
        broadcasts=around.broadcasts,
        controller=around.controller,
        # On a network that is not a lab's own, the routers or the way to the controller may need multicast.
        multicast=bool(program.get("multicast")) and (is_twin or around.controller in around.gateways),
        unplugged=unplugged,
        stays_open=stays_open,
    )


def _addresses(peers: Mapping[str, str], program: Mapping[str, Any]) -> list[str]:
    further = (address for own in program.get("further_addresses", {}).values() for address in own)
    return list(dict.fromkeys([*peers.values(), *further]))


def _hosts(peers: Mapping[str, str], program: Mapping[str, Any]) -> dict[str, list[str]]:
    """Return the addresses of the peers that are whole hosts, and not just an address."""
    further = program.get("further_addresses", {})
    return {
        peer: [address, *further.get(peer, ())]
        for peer, address in peers.items()
        if peer != address or peer in further
    }


def _spared_macs(program: Mapping[str, Any], around: Surroundings) -> set[str]:
    """Return the MAC addresses of the routers, of the controller, and of the hosts that are not cut off."""
    spared = {*around.gateways, around.controller, *program.get("open", {}).values()}
    return {neighbour.mac for neighbour in around.neighbours if neighbour.address in spared}


def _unknown_hosts(
    hosts: Mapping[str, Sequence[str]], around: Surroundings, spared: set[str], is_twin: bool
) -> Iterator[str]:
    """Yield the peers that are known only by the addresses in the plan, by reason."""
    by_reason: dict[str, list[str]] = {}
    for host, addresses in hosts.items():
        routes = [around.route(address) for address in addresses]
        macs = [around.mac_of(address) for address in addresses if around.route(address).is_direct]
        if "" in macs or not all(route.device for route in routes):
            by_reason.setdefault("no answer to ARP", []).append(host)
        elif spared.intersection(macs):
            reason = "a router, the controller or another node has the same MAC address"
            by_reason.setdefault(reason, []).append(host)
        elif not macs and not is_twin:  # a twin's plan has all addresses, and its router carries only IPv4
            by_reason.setdefault("a router lies between", []).append(host)
    for reason, names in by_reason.items():
        yield f"other addresses of {listed(names)} than those in the inventory ({reason})"


def _floating_behind_router(
    hosts: Mapping[str, Sequence[str]], floating: Sequence[str], around: Surroundings
) -> Iterator[str]:
    routed = [address for address in floating if not around.route(address).is_direct]
    holders = [host for host, own in hosts.items() if not all(around.route(one).is_direct for one in own)]
    if routed and holders:
        yield f"{listed(routed)}, if held by {' or '.join(holders)} (a router lies between)"


def _other_networks(devices: set[str], around: Surroundings, spared: set[str]) -> Iterator[str]:
    others = {neighbour.device for neighbour in around.neighbours if neighbour.mac not in spared} - devices
    if others:
        yield f"any traffic with its peers through {listed(sorted(others))} (their addresses are unknown)"
