# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn what was seen in a container's network into what its host shows to the rest of the site. Pure.

Other hosts call a published port, and never see the container's own address. So such a port is a listener of
the container, and calls from other hosts are counted there, before the kernel translates them. Only calls
from the same host count inside the container.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Any

from ..linux.engine_containers import Container, Published
from ..linux.sockets import TCP, is_loopback, port_name

Entry = dict[str, Any]
Lists = dict[str, list[Entry]]
ENGINE_UNITS = ("docker.service", "containerd.service", "podman.service")


def join(host: Lists, inner: Sequence[tuple[Sequence[Container], Lists]], addresses: Sequence[str]) -> Lists:
    """Return the lists of a host with these `addresses`, joined with those of each further network."""
    containers = [container for sharing, _lists in inner for container in sharing]
    of_containers = addresses_of(containers)
    published = {
        port_name(port.protocol, port.port) for container in containers for port in container.published
    }
    joined = {name: list(entries) for name, entries in host.items()}
    joined["listeners"] = [
        listener for listener in host["listeners"] if not _is_of_the_engine(listener, published)
    ]
    joined["forwarded"] = [call for call in host["forwarded"] if call["address"] not in of_containers]
    for sharing, lists in inner:
        for name, entries in _seen_from_host(sharing, lists, addresses, {*addresses, *of_containers}).items():
            joined[name] += entries
    return joined


def addresses_of(containers: Iterable[Container]) -> list[str]:
    """Return the addresses of some containers in their engines' networks."""
    return [network.address for container in containers for network in container.networks]


def _is_of_the_engine(listener: Entry, published: Collection[str]) -> bool:
    """Return whether a listener only holds a published port, or is a socket by which an engine is managed."""
    if not listener["port"][:1].isdigit():
        return listener["unit"] in ENGINE_UNITS or listener["program"] == "conmon"
    return listener["port"] in published and listener["program"].startswith(("docker", "conmon"))


def _seen_from_host(
    sharing: Sequence[Container], lists: Lists, addresses: Sequence[str], local: Collection[str]
) -> Lists:
    own_addresses = list(dict.fromkeys(addresses_of(sharing)))
    ports = [port for container in sharing for port in container.published]
    # Each container has a loopback of its own, which must not pass for the host's.
    own = {
        name: [
            _without_loopback(entry, own_addresses)
            for entry in entries
            if entry.get("unit") not in ENGINE_UNITS
        ]
        for name, entries in lists.items()
    }
    listeners = [
        inner for listener in own["listeners"] for inner in _inner_listeners(listener, own_addresses)
    ]
    for listener in lists["listeners"]:
        if not listener["is_local"]:
            listeners += _published_listeners(listener, ports)
    accepted = [call for call in own["accepted"] if call["source"] in local]
    for call in own["accepted"]:
        if call["source"] not in local:
            accepted += _as_dialed(call, ports, addresses)
    return {
        **own,
        "listeners": listeners,
        "accepted": accepted,
        "received": [call for call in own["received"] if call["source"] in local],
        "forwarded": [],
    }


def _without_loopback(entry: Entry, own_addresses: Sequence[str]) -> Entry:
    keys = [key for key in ("source", "address") if is_loopback(entry.get(key, ""))]
    return {**entry, **dict.fromkeys(keys, own_addresses[0])} if own_addresses else entry


def _inner_listeners(listener: Entry, own_addresses: Sequence[str]) -> Iterator[Entry]:
    """Yield a listener on each address of its container, which no other host can reach."""
    is_on_all = not listener["address"] and listener["port"][:1].isdigit()
    for address in own_addresses if is_on_all else [listener["address"]]:
        yield {**listener, "address": address, "is_local": True}


def _published_listeners(listener: Entry, ports: Sequence[Published]) -> Iterator[Entry]:
    for port in ports:
        if port_name(port.protocol, port.inner_port) == listener["port"]:
            name = port_name(port.protocol, port.port)
            yield {**listener, "port": name, "address": port.address, "is_local": is_loopback(port.address)}


def _as_dialed(
    call: Mapping[str, Any], ports: Sequence[Published], addresses: Sequence[str]
) -> Iterator[Entry]:
    """Yield each way in which another host may have opened a connection; only its own look shows which."""
    for port in ports:
        if (port.protocol, str(port.inner_port)) == (TCP, call["port"]):
            for address in [port.address] if port.address else addresses:
                yield {**call, "address": address, "port": str(port.port)}
