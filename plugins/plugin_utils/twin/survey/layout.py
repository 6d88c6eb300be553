# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Put a site's hosts into networks, with the addresses and interface names of its repository. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum
from ipaddress import IPv4Address, IPv4Interface, IPv4Network, IPv6Address
from itertools import chain, count
from typing import NamedTuple

from ...cluster.twin import MAX_NETWORKS
from ..logins import CLEARED_VARIABLES
from . import interfaces
from .addresses import OwnAddress, addresses_in, as_address, gateways_of, login_target, own_addresses
from .clouds import is_private
from .floating import Instance, Placement, as_ipv6, floating_of, instances_of, sources_of
from .hosts import Host, one_of_each_kind
from .interfaces import Evidence, Use
from .networks import (
    PREFIXES,
    addresses_to_reserve,
    free_addresses,
    free_subnets,
    is_usable,
    networks_around,
    other_router,
)
from .surroundings import Surroundings
from .variables import UNKNOWN, leaves

LAB_SPARE_ADDRESSES = 4
MAX_COMPARED = 20
"""So many of the hosts that are left out show which variables differ between hosts."""
VAGRANTS_OWN = ("eth0", "enp0s3")
"""Vagrant keeps a machine's first interface for itself, and gives the Vagrantfile's address to the next."""


class Doubt(Enum):
    """What the user should check about an interface, in the words of its mark in `cluster.yml`."""

    MADE_UP = "made up"
    ADDRESS = "guessed address"
    NAME = "guessed name"
    ROUTE = "guessed default route"


class Interface(NamedTuple):
    """An interface of a host in the twin."""

    address: IPv4Address
    doubts: Sequence[Doubt] = ()


@dataclass(frozen=True)
class Layout:
    """The addresses of a twin. `networks` has each router's address, unless that is the first free one."""

    interfaces: Mapping[str, Mapping[str, Interface]]
    networks: Mapping[IPv4Network, IPv4Address | None]
    floating: Sequence[IPv4Address]
    reserved: Sequence[IPv4Address]
    invented: Collection[IPv4Address]
    """The hosts' addresses that are not from the repository."""
    missing: Sequence[IPv4Address]
    """The addresses in the networks that the playbooks use, and that nothing in the twin has."""
    lab_subnet: IPv4Network
    ipv6: Sequence[IPv6Address] = ()
    """The logins and floating addresses that the twin lacks, as it has only IPv4."""
    moved: Sequence[IPv4Address] = ()
    """The site's addresses for which the twin has no network."""

    @property
    def addresses(self) -> set[IPv4Address]:
        """The addresses of the hosts, and the floating ones."""
        own = (interface.address for host in self.interfaces.values() for interface in host.values())
        return {*own, *self.floating}


class NetworkRank(NamedTuple):
    """The order of a twin's networks. The first one gets the observers, and the hosts without an address."""

    has_no_floating_address: bool
    minus_known_addresses: int


def lay_out(hosts: Sequence[Host], left_out: Sequence[Host], around: Surroundings) -> Layout:
    """Return the addresses of a twin of `hosts`; the inventory's hosts that are `left_out` keep theirs."""
    everyone = [*hosts, *left_out[:MAX_COMPARED]]
    kinds = one_of_each_kind(everyone)
    instances = {kind: list(instances_of(kind)) for kind in set(kinds.values())}
    placements = {host: list(floating_of(host, instances[kinds[host]])) for host in everyone}
    logins = {as_address(login_target(host)) for host in everyone}
    floating_by_host = {host.name: _floating_addresses(placements[host], logins) for host in everyone}
    all_floating = set(chain.from_iterable(floating_by_host.values()))
    floating = list(dict.fromkeys(chain.from_iterable(floating_by_host[host.name] for host in hosts)))
    further_logins = {as_address(login_target(host)) for host in left_out[MAX_COMPARED:]} - logins
    by_host = own_addresses(everyone, around.hints, {*all_floating, *filter(None, further_logins)})

    used: set[IPv4Interface] = set()
    for kind in {kinds[host] for host in hosts}:
        used.update(_addresses_used_by(kind))
    mentioned = {*around.mentioned, *used, *_addresses_in_inventory([*hosts, *left_out])}
    for of_host in by_host.values():
        mentioned.update(IPv4Interface(own.address) for own in of_host)

    known = list(floating)
    translated: set[IPv4Address] = set()
    for host in hosts:
        known += [own.address for own in by_host[host.name]]
        translated.update(own.address for own in by_host[host.name] if own.is_translated)
    unaddressed = [host for host in hosts if not by_host[host.name]]
    networks = networks_around(known, mentioned, len(unaddressed))
    moved = [address for address in known if not any(is_usable(address, network) for network in networks)]
    if moved:
        known = [address for address in known if address not in moved]
        floating = [address for address in floating if address not in moved]
        for host in hosts:
            by_host[host.name] = [own for own in by_host[host.name] if own.address not in moved]
            floating_by_host[host.name] = [one for one in floating_by_host[host.name] if one not in moved]
        networks = networks_around(known, mentioned, sum(not by_host[host.name] for host in hosts))
    plan = _Plan(networks, mentioned, floating, around)
    if not plan.networks:
        plan.networks.append(
            _likeliest_network(used, mentioned, len(hosts)) or plan.spare_network(len(hosts))
        )
    population = Counter(plan.network_of(address) for address in known if address not in translated)
    of_floating = {plan.network_of(address) for address in floating}
    plan.networks.sort(
        key=lambda network: NetworkRank(
            has_no_floating_address=network not in of_floating, minus_known_addresses=-population[network]
        )
    )

    uses = _interface_uses(hosts, kinds, instances, placements)
    site_uses = list(dict.fromkeys(use for host in hosts for use in uses[host] if use.name != UNKNOWN))
    named = {}
    for host in hosts:
        addresses = plan.complete(by_host[host.name], floating_by_host[host.name])
        on_interfaces = [own for own in addresses if not own.is_translated]
        named[host.name] = plan.name(on_interfaces, uses[host], site_uses)
        named[host.name] |= _name_translated(addresses, {*named[host.name], *(use.name for use in site_uses)})
    needed = {*known, *(one.ip for one in used if one.network.prefixlen == 32)}
    layout = plan.finish(named, gateways_of(hosts), needed)
    return replace(layout, ipv6=_ipv6_addresses(hosts, placements), moved=moved)


def _floating_addresses(placements: Sequence[Placement], logins: Collection[object]) -> list[IPv4Address]:
    addresses = (placement.address for placement in placements)
    return list(dict.fromkeys(address for address in addresses if address and address not in logins))


def _name_translated(addresses: Sequence[OwnAddress], taken: Collection[str]) -> dict[str, Interface]:
    """Return an extra interface for each translated address, as the twin's routers translate nothing."""
    names = (f"eth{number}" for number in count(1) if f"eth{number}" not in taken)
    return {
        next(names): Interface(own.address, [Doubt.ADDRESS] if own.is_guess else [])
        for own in addresses
        if own.is_translated
    }


def _may_be_translated(first: OwnAddress, addresses: Sequence[OwnAddress]) -> bool:
    """Return whether a host's first address is public, although its default route may use a private one."""
    if first.is_from_vagrant or is_private(first.address):
        return False
    return any(is_private(own.address) and own.variable for own in addresses)


class _Plan:
    """The networks of a twin while its hosts get their interfaces; it hands out each free address once."""

    def __init__(
        self,
        networks: list[IPv4Network],
        mentioned: Collection[IPv4Interface],
        floating: Sequence[IPv4Address],
        around: Surroundings,
    ):
        self.networks = networks
        self._mentioned = mentioned
        self._floating = floating
        self._around = around
        self._taken = {*(one.ip for one in mentioned), *floating}
        self._invented: set[IPv4Address] = set()
        self._spare_by_name: dict[str, IPv4Network] = {}

    def network_of(self, address: IPv4Address) -> IPv4Network:
        return next(network for network in self.networks if address in network)

    def spare_network(
        self, host_count: int, avoided: Collection[IPv4Network] = (), offset: int = 1
    ) -> IPv4Network:
        """Return a network that is apart from the site's, and if possible from all that is mentioned."""
        narrow = [one.network for one in self._mentioned if one.network.prefixlen >= PREFIXES.start]
        number = self._around.number + offset
        size = host_count + LAB_SPARE_ADDRESSES
        choices = [[*self.networks, *narrow, *avoided], [*self.networks, *avoided], self.networks, []]
        return next(chain.from_iterable(free_subnets(used, number, size) for used in choices))

    def complete(self, found: Sequence[OwnAddress], floating: Sequence[IPv4Address]) -> list[OwnAddress]:
        """Return one address of a host in each of its networks, and in those of its floating addresses."""
        by_network: dict[IPv4Network, OwnAddress] = {}
        for own in found:
            by_network.setdefault(self.network_of(own.address), own)
        needed = (
            [self.network_of(address) for address in floating] if floating or found else self.networks[:1]
        )
        for network in needed:
            if network not in by_network and (address := self._invent(network)):
                by_network[network] = OwnAddress(address)
        return list(by_network.values())

    def name(
        self, addresses: Sequence[OwnAddress], all_uses: Sequence[Use], site_uses: Sequence[Use]
    ) -> dict[str, Interface]:
        """Return a host's interfaces. One that its facts or variables need gets a network if it has none."""
        uses = [use for use in all_uses if use.name != UNKNOWN]
        has_enough_names = len({use.name for use in uses}) >= len(addresses)
        chosen_uses = uses if has_enough_names else [*uses, *site_uses]
        if any(own.is_from_vagrant for own in addresses):
            chosen_uses = [use for use in chosen_uses if use.name not in VAGRANTS_OWN] or chosen_uses
        networks = [self.network_of(own.address) for own in addresses]
        namings = interfaces.name_interfaces(addresses, chosen_uses, networks, self._floating)
        needs_unknown_name = len(uses) < len(all_uses)
        named = {}
        for own, naming in zip(addresses, namings, strict=True):
            doubts = []
            if own.address in self._invented:
                doubts.append(Doubt.MADE_UP)
            if own.is_guess:
                doubts.append(Doubt.ADDRESS)
            is_default = all(use.name != naming.name for use in uses)
            if (naming.is_guess and uses) or (needs_unknown_name and is_default):
                doubts.append(Doubt.NAME)
            if own is addresses[0] and _may_be_translated(own, addresses):
                doubts.append(Doubt.ROUTE)
            named[naming.name] = Interface(own.address, doubts)
        for name in interfaces.ranked_names([use for use in uses if use.evidence > Evidence.TEXT]):
            if name not in named and name not in self._spare_by_name and len(self.networks) < MAX_NETWORKS:
                self._spare_by_name[name] = self.spare_network(0)
                self.networks.append(self._spare_by_name[name])
            needs_address = name not in named and name in self._spare_by_name
            if needs_address and (address := self._invent(self._spare_by_name[name])):
                named[name] = Interface(address, [Doubt.MADE_UP])
        return named

    def _invent(self, network: IPv4Network) -> IPv4Address | None:
        address = next(free_addresses(network, self._taken), None)
        if address:
            self._taken.add(address)
            self._invented.add(address)
        return address

    def _is_usable(self, address: IPv4Address) -> bool:
        return any(is_usable(address, network) for network in self.networks)

    def finish(
        self,
        named: Mapping[str, Mapping[str, Interface]],
        gateways: Sequence[IPv4Address],
        used: Collection[IPv4Address],
    ) -> Layout:
        """Return the layout with these interfaces; `used` has the addresses that the playbooks mention."""
        claimed = set(self._floating)
        for of_host in named.values():
            claimed.update(interface.address for interface in of_host.values())
        routers = {}
        for network in self.networks:
            named_routers = (one for one in gateways if is_usable(one, network) and one not in claimed)
            routers[network] = next(named_routers, None) or other_router(network, claimed, self._taken)
        claimed.update(filter(None, routers.values()))
        reserved = addresses_to_reserve(self.networks[0], claimed, self._taken)
        missing = [address for address in sorted(set(used) - claimed) if self._is_usable(address)]
        lab_subnet = self.spare_network(len(named) + 1, self._around.routes, offset=0)
        return Layout(named, routers, self._floating, reserved, self._invented, missing, lab_subnet)


def _addresses_used_by(host: Host) -> Iterator[IPv4Interface]:
    for text in host.texts.values():
        yield from addresses_in(text)
    for name in host.variables:
        if name in CLEARED_VARIABLES:  # such as a jump host, which the twin does not use
            continue
        for _path, text in leaves(host.variables[name]):
            yield from addresses_in(text)


def _addresses_in_inventory(hosts: Sequence[Host]) -> Iterator[IPv4Interface]:
    """Yield the addresses in the hosts' names and variables, except for those in a vault."""
    texts = {f"{host.name} {login_target(host)}" for host in hosts}
    for host in hosts:
        texts.update(str(value) for name, value in host.from_inventory.items() if name not in host.overriding)
    for text in texts:
        yield from addresses_in(text)


def _likeliest_network(
    used: Collection[IPv4Interface], mentioned: Collection[IPv4Interface], host_count: int
) -> IPv4Network | None:
    """Return a private subnet that the playbooks name, as in a firewall, for hosts without addresses."""
    subnets = [one.network for one in used if one.network.prefixlen in PREFIXES and one.ip.is_private]
    if not subnets:
        return None
    smallest = max(sorted(subnets), key=lambda network: network.prefixlen)
    return next(iter(networks_around([smallest[1]], mentioned, host_count)), None)


def _interface_uses(
    hosts: Sequence[Host],
    kinds: Mapping[Host, Host],
    instances: Mapping[Host, Sequence[Instance]],
    placements: Mapping[Host, Sequence[Placement]],
) -> dict[Host, list[Use]]:
    in_texts = {kind: interfaces.uses_in_texts(kind) for kind in {kinds[host] for host in hosts}}
    uses = {}
    for host in hosts:
        own_instances = instances[kinds[host]]
        own_placements = [*placements[host], *sources_of(host, own_instances)]
        uses[host] = [
            *interfaces.uses_of_instances(host, own_instances, own_placements),
            *interfaces.uses_in_variables(host),
            *in_texts[kinds[host]],
        ]
    return uses


def _ipv6_addresses(
    hosts: Sequence[Host], placements: Mapping[Host, Sequence[Placement]]
) -> list[IPv6Address]:
    """Return the logins and the floating addresses that are IPv6."""
    texts = [login_target(host) for host in hosts]
    texts += [placement.text for host in hosts for placement in placements[host]]
    return list(dict.fromkeys(filter(None, map(as_ipv6, texts))))
