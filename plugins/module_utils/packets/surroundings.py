# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Survey how this node reaches some addresses: through which device, and at which MAC address.

A run surveys at its start, while all hosts answer, and keeps the result in its folder. So a fault still knows
a peer that is off by then, and a node that boots knows its peers before it has a network.
"""

from __future__ import annotations

import contextlib
import dataclasses
import threading
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple

from ..linux.files import read_json, sync, write_json
from ..paths import CONTROLLER_FILE
from .neighbours import Neighbour, ip, read_neighbours, solicit

FILE = "surroundings.json"
# Seconds to wait for the answers to ARP, and between two looks.
ANSWER_S, LOOK_S = 0.1, 0.005


class Route(NamedTuple):
    """The way to an address: its device, this node's address on it, and whether no router lies between."""

    device: str = ""
    source: str = ""
    is_direct: bool = False


@dataclass(frozen=True)
class Surroundings:
    """What a node has found out about its networks.

    `routes` has an entry for each surveyed address; an empty one if there is no route. `broadcasts` are the
    broadcast addresses of its networks. `controller` is empty if it is unknown.
    """

    routes: Mapping[str, Route] = field(default_factory=dict)
    neighbours: Sequence[Neighbour] = ()
    gateways: Sequence[str] = ()
    broadcasts: Sequence[str] = ()
    controller: str = ""

    def route(self, address: str) -> Route:
        """Return the way to an address."""
        return self.routes.get(address, Route())

    def mac_of(self, address: str) -> str:
        """Return the MAC address that has answered for an address without a router; empty if none has."""
        route = self.route(address)
        for neighbour in self.neighbours if route.is_direct else ():
            if (neighbour.address, neighbour.device) == (address, route.device):
                return neighbour.mac
        return ""


def surroundings(folder: Path, hosts: Collection[str], others: Collection[str] = ()) -> Surroundings:
    """Return a run's survey, with the MAC addresses of `hosts` and the routes to `others` too.

    Without a run's folder, nothing is surveyed.
    """
    known = _kept(folder)
    if {*hosts, *others} <= set(known.routes) or not folder.is_dir():
        return known
    found = _survey(known, hosts, others)
    with contextlib.suppress(OSError):  # on a full disk, the next fault surveys again
        write_json(folder / FILE, dataclasses.asdict(found))
        threading.Thread(target=_sync, args=(folder,), daemon=True).start()
    return found


def _sync(folder: Path) -> None:
    """Let the survey outlast a power cut. The run does not wait for the disk."""
    with contextlib.suppress(OSError):
        sync(folder / FILE)
        sync(folder)


def _kept(folder: Path) -> Surroundings:
    with contextlib.suppress(ValueError):  # a power cut can leave an empty file
        if kept := read_json(folder / FILE):
            routes = {address: Route(*route) for address, route in kept["routes"].items()}
            neighbours = [Neighbour(*neighbour) for neighbour in kept["neighbours"]]
            return Surroundings(**{**kept, "routes": routes, "neighbours": neighbours})
    with contextlib.suppress(ValueError):
        return Surroundings(controller=read_json(folder / CONTROLLER_FILE) or "")
    return Surroundings()


def _survey(known: Surroundings, hosts: Collection[str], others: Collection[str]) -> Surroundings:
    """Add the addresses that are not known yet."""
    new = [address for address in dict.fromkeys([*hosts, *others]) if address not in known.routes]
    table = ip(["route show table all"])
    found = Surroundings(
        routes={**known.routes, **parse_routes(new, ip(f"route get {address}" for address in new), table)},
        neighbours=[*known.neighbours, *read_neighbours()],
        gateways=sorted({*known.gateways, *parse_gateways(table)}),
        broadcasts=sorted({entry["dst"] for entry in table if entry.get("type") == "broadcast"}),
        controller=known.controller,
    )
    direct = [address for address in new if address in hosts and found.route(address).is_direct]
    solicit({address: found.route(address).device for address in direct if not found.mac_of(address)})
    deadline_s = time.monotonic() + ANSWER_S
    while not all(map(found.mac_of, direct)) and time.monotonic() < deadline_s:
        time.sleep(LOOK_S)
        found = dataclasses.replace(found, neighbours=[*known.neighbours, *read_neighbours()])
    return dataclasses.replace(found, neighbours=list(dict.fromkeys(found.neighbours)))


def parse_routes(
    addresses: Sequence[str], answers: Sequence[Mapping[str, Any]], table: Sequence[Mapping[str, Any]]
) -> dict[str, Route]:
    """Return the route to each address, from `ip route get` and the routing table. Pure.

    An address of this node counts as one on the network of its device.
    """
    own_devices = {entry["dst"]: entry["dev"] for entry in table if entry.get("type") == "local"}
    routes = dict.fromkeys(addresses, Route())
    for answer in answers:
        address = answer["dst"]
        if address in own_devices:
            routes[address] = Route(own_devices[address], "", True)
        else:
            is_direct = not {"gateway", "via"} & set(answer)
            routes[address] = Route(answer.get("dev", ""), answer.get("prefsrc", ""), is_direct)
    return routes


def parse_gateways(table: Sequence[Mapping[str, Any]]) -> set[str]:
    """Return the addresses of all routers in a routing table. Pure."""
    hops = [hop for entry in table for hop in entry.get("nexthops", [entry])]
    return {hop.get("gateway") or hop["via"]["host"] for hop in hops if {"gateway", "via"} & set(hop)}
