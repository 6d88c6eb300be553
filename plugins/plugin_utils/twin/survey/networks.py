# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Lay networks around a site's addresses, and find free addresses and subnets. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, collapse_addresses
from itertools import pairwise, takewhile

from ....module_utils.lab.site_node import OUTSIDE_ADDRESS
from ...cluster.twin import MAX_NETWORKS
from .clouds import PRIVATE_NETWORKS

DEFAULT_PREFIX = 24
# A shorter prefix, as in 10.0.0.0/8, is a rule of a firewall and not a subnet.
PREFIXES = range(16, 30)
SPARE_ADDRESSES = 2
"""One for the router, and one for the observer."""
FORBIDDEN = tuple(map(IPv4Network, ("0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", OUTSIDE_ADDRESS)))


def networks_around(
    addresses: Collection[IPv4Address], mentioned: Collection[IPv4Interface], extra_hosts: int = 0
) -> list[IPv4Network]:
    """Return networks for the addresses, with the prefixes that the repository mentions, or else /24.

    Each has room for a router, an observer and `extra_hosts` on addresses that are not mentioned. If there
    are more than a twin can have, the nearest private ones are joined. Public ones never are, as the twin
    could not download from any host between them. So the last addresses may be left without a network.
    """
    taken = {*addresses, *(one.ip for one in mentioned)}
    with_prefix = [one for one in mentioned if one.network.prefixlen in PREFIXES]
    networks: list[IPv4Network] = []
    for address in addresses:
        if not any(is_usable(address, network) for network in networks):
            network = _mentioned_network(address, with_prefix)
            while not (
                is_usable(address, network) and _room(network, taken) >= SPARE_ADDRESSES + extra_hosts
            ):
                network = network.supernet()
            if not any(map(network.overlaps, FORBIDDEN)):
                networks.append(network)
    networks = _without_inner(networks)
    while len(networks) > MAX_NETWORKS:
        joined = [_common_network(*pair) for pair in pairwise(networks)]
        private = [network for network in joined if _is_private_network(network)]
        if not private:
            break
        networks = _without_inner([*networks, max(private, key=lambda network: network.prefixlen)])
    in_order_of_addresses = dict.fromkeys(
        network for address in addresses for network in networks if address in network
    )
    return sorted(list(in_order_of_addresses)[:MAX_NETWORKS])


def _is_private_network(network: IPv4Network) -> bool:
    return any(map(network.subnet_of, PRIVATE_NETWORKS))


def _mentioned_network(address: IPv4Address, with_prefix: Sequence[IPv4Interface]) -> IPv4Network:
    """Return the smallest network around an address; one of an interface goes before one of a rule."""
    around = [one for one in with_prefix if is_usable(address, one.network)]
    of_interfaces = [one.network for one in around if one.ip != one.network.network_address]
    # A rule's wide public network is that of a provider or a campus, which also has others' servers.
    of_rules = [
        one.network
        for one in around
        if one.network.prefixlen >= DEFAULT_PREFIX or _is_private_network(one.network)
    ]
    default = IPv4Network((address, DEFAULT_PREFIX), strict=False)
    return max(of_interfaces or of_rules, key=lambda network: network.prefixlen, default=default)


def _room(network: IPv4Network, taken: Collection[IPv4Address]) -> int:
    return network.num_addresses - 2 - sum(is_usable(address, network) for address in taken)


def _without_inner(networks: Iterable[IPv4Network]) -> list[IPv4Network]:
    outer: list[IPv4Network] = []
    for network in sorted(networks):
        if not (outer and network.subnet_of(outer[-1])):
            outer.append(network)
    return outer


def _common_network(network: IPv4Network, other: IPv4Network) -> IPv4Network:
    while not other.subnet_of(network):
        network = network.supernet()
    return network


def is_usable(address: IPv4Address, network: IPv4Network) -> bool:
    """Return whether a host of the network can have the address."""
    return network.network_address < address < network.broadcast_address


def free_addresses(network: IPv4Network, taken: Collection[IPv4Address]) -> Iterator[IPv4Address]:
    """Yield the addresses for further hosts: from the eleventh on, as low ones are often routers."""
    numbers = range(int(network.network_address) + 1, int(network.broadcast_address))
    for part in (numbers[10:], numbers[:10]):
        yield from (address for address in map(IPv4Address, part) if address not in taken)


def other_router(
    network: IPv4Network, claimed: Collection[IPv4Address], mentioned: Collection[IPv4Address]
) -> IPv4Address | None:
    """Return an address for a network's router, if the first one that no host has is mentioned."""
    unclaimed = (address for address in network.hosts() if address not in claimed)
    if next(unclaimed, None) not in mentioned:
        return None
    return next((address for address in unclaimed if address not in mentioned), None)


def addresses_to_reserve(
    network: IPv4Network, claimed: Collection[IPv4Address], mentioned: Collection[IPv4Address]
) -> list[IPv4Address]:
    """Return the mentioned addresses at the end of a network, which the observer would otherwise get."""
    from_end = map(IPv4Address, range(int(network.broadcast_address) - 1, int(network.network_address), -1))
    unclaimed = (address for address in from_end if address not in claimed)
    return sorted(takewhile(lambda address: address in mentioned, unclaimed))


def free_subnets(used: Iterable[IPv4Network], number: int, size: int = 256) -> Iterator[IPv4Network]:
    """Yield private networks of at least `size` addresses that are apart from the used ones.

    `number`, up to 255, selects the first one, so that different projects get different networks.
    """
    avoided = list(collapse_addresses(used))
    prefix = min(DEFAULT_PREFIX, 32 - (size - 1).bit_length())
    for block in ("10.81.0.0/16", "172.29.0.0/16", "192.168.0.0/16"):
        subnets = list(IPv4Network(block).subnets(new_prefix=prefix))
        first = number % len(subnets)
        for subnet in (*subnets[first:], *subnets[:first]):
            if not any(map(subnet.overlaps, avoided)):
                yield subnet
