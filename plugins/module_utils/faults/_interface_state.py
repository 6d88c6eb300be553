# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Save what an interface loses when it goes down, and give it back when it is up again.

The kernel deletes the interface's routes, its static neighbours and its link-local addresses. It keeps the
IPv4 addresses, and with `keep_addr_on_down` also the other permanent IPv6 addresses. These are never added
again here, so a floating address that a daemon has given up meanwhile stays away. Routes that a daemon has
marked as its own are left to that daemon.
"""

from __future__ import annotations

import ipaddress
import os
import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..packets.routes import BY_KERNEL, MAIN_TABLE, Route, add_route, delete_route, read_routes
from ._interfaces import Device, Devices, ip, read_devices

Saved = dict[str, Any]
"""The state of one interface, as plain JSON."""

# The protocols of redirects, router advertisements, DHCP clients, keepalived and routing daemons.
DAEMONS = frozenset((1, *range(8, 19), 42, 84, 99, 112, *range(186, 199)))
IPV6_SETTINGS = Path("/proc/sys/net/ipv6/conf")
# Seconds that a route may wait for a daemon's route to its gateway, or for duplicate address detection.
RETRY_S = 10.0


def is_restored(route: Route) -> bool:
    """Return whether the heal adds a route again. Pure.

    The kernel brings its own routes back, but a user may have changed or reordered those to IPv4 networks.
    """
    if route.protocol == BY_KERNEL:
        return route.is_ipv4 and route.table == MAIN_TABLE
    return route.protocol not in DAEMONS


def obstacles(device: Device, routes: Sequence[Route]) -> Iterator[str]:
    """Yield what an interface would lose for good."""
    if any(device.index in one.devices and one.uses_next_hop_object and is_restored(one) for one in routes):
        yield f"{device.name} has routes with objects of `ip nexthop`, which the heal cannot restore"
    if _has_static_ipv6(device):
        is_overridden = int(_keep_setting("all").read_text(encoding="ascii")) < 0
        if is_overridden or not os.access(_keep_setting(device.name), os.W_OK):
            yield f"{device.name} would lose its IPv6 addresses, as keep_addr_on_down cannot be switched on"


def save(device: Device, routes: Sequence[Route]) -> Saved:
    """Return what `bring_up` needs; `routes` are all those of the node. Raises RuntimeError."""
    first_by_key = {route.key: route for route in reversed(routes)}
    saved: Saved = {
        "routes": [
            {"body": route.body.hex(), "is_first": first_by_key[route.key] == route}
            for route in routes
            if device.index in route.devices and is_restored(route)
        ],
        "addresses": list(device.addresses),
        "neighbours": [
            [entry["dst"], "lladdr", entry["lladdr"], "nud", "permanent"]
            for entry in ip("neighbour", "show", "dev", device.name, "nud", "permanent")
            if "lladdr" in entry
        ],
    }
    saved["neighbours"] += [
        ["proxy", one["dst"]] for one in ip("neighbour", "show", "proxy", "dev", device.name)
    ]
    if _has_static_ipv6(device):
        saved["keep_addr_on_down"] = _keep_setting(device.name).read_text(encoding="ascii")
    return saved


def preferred_routes(states: Iterable[Saved]) -> list[Route]:
    """Return the saved routes that came first among their competitors, and will do so again. Pure."""
    entries = [entry for saved in states for entry in saved["routes"]]
    return [Route(bytes.fromhex(entry["body"])) for entry in entries if entry["is_first"]]


def take_down(name: str, saved: Saved) -> None:
    """Take an interface down; raises RuntimeError or OSError."""
    if "keep_addr_on_down" in saved:
        _keep_setting(name).write_text("1", encoding="ascii")
    ip("link", "set", "dev", name, "down")


def bring_up(states: Mapping[str, Saved]) -> None:
    """Bring interfaces up with what they had, unless they are gone; raises RuntimeError or OSError."""
    names = [name for name in read_devices() if name in states]
    for name in names:
        ip("link", "set", "dev", name, "up")
    for name in names:
        _remove_fresh_routes(name, states[name])
    deadline_s = time.monotonic() + RETRY_S
    while True:
        failures = [failure for name in names for failure in _restore_routes(name, states[name])]
        if not failures or time.monotonic() > deadline_s:
            break
        time.sleep(0.05)
    for name in names:
        _restore_the_rest(name, states[name])
    if failures:
        raise RuntimeError(f"{'; '.join(failures)}; add what is missing and heal again, or reboot the host")


def _remove_fresh_routes(name: str, saved: Saved) -> None:
    """Remove the routes that the kernel has just made for the old addresses; the saved ones replace them."""
    index = read_devices()[name].index
    primaries = {address["local"] for address in saved["addresses"] if not address.get("secondary")}
    for route in read_routes():
        is_fresh = route.protocol == BY_KERNEL and route.source in primaries
        if is_fresh and is_restored(route) and route.devices == {index}:
            delete_route(route)


def _restore_routes(name: str, saved: Saved) -> list[str]:
    """Add an interface's saved routes, and return a message for each that should work but was refused."""
    devices = read_devices()
    up = {device.index for device in devices.values() if device.is_up}
    entries = [(Route(bytes.fromhex(entry["body"])), entry["is_first"]) for entry in saved["routes"]]
    failures = []
    for route, is_first in sorted(entries, key=lambda entry: not entry[0].is_direct):
        if not route.devices <= up:  # the fault that holds the other interface restores it
            continue
        try:
            add_route(route, is_first)
        except OSError as error:
            if not _has_left_with_an_address(route, saved, devices[name], devices):
                failures.append(f"{name} did not get its route to {route.destination} back: {error.strerror}")
    return failures


def _has_left_with_an_address(route: Route, saved: Saved, device: Device, devices: Devices) -> bool:
    """Return whether a refused route needed an address that the host has given up, as source or network."""
    if route.source and not any(other.has_address(route.source) for other in devices.values()):
        return True
    family = "inet" if route.is_ipv4 else "inet6"
    before = [
        one["local"] for one in saved["addresses"] if one["family"] == family and one["scope"] != "link"
    ]
    return not route.source and not all(map(device.has_address, before))


def _restore_the_rest(name: str, saved: Saved) -> None:
    for address in saved["addresses"]:
        if _is_static_link_local(address):
            ip("address", "replace", f"{address['local']}/{address['prefixlen']}", "dev", name)
    for words in saved["neighbours"]:
        ip("neighbour", "replace", *words, "dev", name)
    if "keep_addr_on_down" in saved:
        _keep_setting(name).write_text(saved["keep_addr_on_down"], encoding="ascii")


def _is_ipv6_link_local(address: Mapping[str, Any]) -> bool:
    return bool(address["family"] == "inet6" and address["scope"] == "link")


def _is_static_link_local(address: Mapping[str, Any]) -> bool:
    """Return whether a link-local address is neither the kernel's nor keepalived's, which has `nodad`."""
    if not _is_ipv6_link_local(address):
        return False
    is_from_mac = ipaddress.ip_address(address["local"]).packed[11:13] == b"\xff\xfe"
    return not is_from_mac and address.keys().isdisjoint(("stable-privacy", "dynamic", "nodad"))


def _has_static_ipv6(device: Device) -> bool:
    return any(
        address["family"] == "inet6" and not _is_ipv6_link_local(address) and not address.get("dynamic")
        for address in device.addresses
    )


def _keep_setting(name: str) -> Path:
    return IPV6_SETTINGS / name / "keep_addr_on_down"
