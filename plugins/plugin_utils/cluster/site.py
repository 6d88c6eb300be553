# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site that a twin copies: the addresses of its hosts, its routers and its name server. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Interface, IPv4Network
from itertools import combinations
from typing import Any

from ...module_utils.lab.site_node import OUTSIDE_ADDRESS
from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.node_names import is_address
from .twin import Twin, argument_problems

DEFAULT_INTERFACE = "eth0"

KeyName = Callable[[str], str]
"""Returns what the user's file calls a key of `cluster.yml`, for a mistake that refers to a second key."""


@dataclass(frozen=True)
class SiteHost:
    """A node or an observer in the site. Its first interface has its address and its default route."""

    interfaces: Mapping[str, IPv4Interface]
    aliases: Sequence[str] = ()

    @property
    def address(self) -> str:
        """The address by which faults and the load know the host."""
        return str(next(iter(self.interfaces.values())).ip)


@dataclass(frozen=True)
class Site:
    """All addresses of a twin; `gateways` has the router's address in each network."""

    twin: Twin
    gateways: Sequence[IPv4Interface]
    hosts: Mapping[str, SiteHost]
    observers: Sequence[str]

    @property
    def networks(self) -> list[IPv4Network]:
        """The site's networks, in the order of `cluster.yml`."""
        return [gateway.network for gateway in self.gateways]

    @property
    def nameserver(self) -> str:
        """The address of the first observer, which answers DNS queries."""
        return self.hosts[self.observers[0]].address

    def host_lines(self) -> list[str]:
        """Return the lines of /etc/hosts for the site's hosts; an address needs none as a name."""
        all_names = {
            host.address: [one for one in (name, *host.aliases) if not is_address(one)]
            for name, host in self.hosts.items()
        }
        sharing = Counter(short for names in all_names.values() for short in set(_short_names(names)))
        lines = []
        for address, names in all_names.items():
            unique = [short for short in _short_names(names) if sharing[short] == 1]
            if names:
                lines.append(" ".join([address, *dict.fromkeys([*names, *unique])]))
        return lines

    def node_request(self, name: str) -> dict[str, Any]:
        """Return a host's part of the site as the providers' modules take it; see `SiteNode`."""
        links = [
            {"name": interface, "address": str(address), "network": self.networks.index(address.network)}
            for interface, address in self.hosts[name].interfaces.items()
        ]
        runs_containers = self.twin.runs_containers and name not in self.observers
        return {
            "links": links,
            "gateways": [str(gateway) for gateway in self.gateways],
            "nameserver": self.nameserver,
            "host_lines": self.host_lines(),
            "users": [] if name in self.observers else [user for user in self.twin.users if user != "root"],
            "is_observer": name in self.observers,
            **({"runs_containers": True} if runs_containers else {}),
        }


def _short_names(names: Sequence[str]) -> list[str]:
    return [name.partition(".")[0] for name in names]


def lay_out_site(cluster: Any, key_name: KeyName = str) -> Site:
    """Return the site of a `Cluster` with a twin; hosts without an address get one. Raises Mistakes."""
    twin: Twin = cluster.twin
    networks = [IPv4Network(str(network.subnet)) for network in twin.networks]
    claims = list(_claimed_addresses(cluster))
    problems = [
        *_unsupported(cluster),
        *(
            problem.under("twin.arguments")
            for problem in argument_problems(twin.arguments, f"under {key_name('twin.inventories')}")
        ),
        *_network_problems(twin, networks, cluster.subnet, key_name),
        *_address_problems(claims, networks, key_name),
    ]
    if problems:
        raise Mistakes(problems)

    taken = {IPv4Address(address) for _key, address in claims}
    taken.update(map(IPv4Address, twin.reserved_addresses))
    gateways = []
    for place, network in enumerate(networks):
        given = twin.networks[place].gateway
        gateways.append(_in_network(given, networks) if given else _take_address(network, taken, place))
    hosts = {}
    for node in cluster.node_specs():
        interfaces = {name: _in_network(address, networks) for name, address in node.interfaces.items()}
        if not interfaces:
            interfaces = {DEFAULT_INTERFACE: _take_address(networks[0], taken, 0)}
        hosts[node.name] = SiteHost(interfaces, node.aliases)
    for name in cluster.observer_names:
        hosts[name] = SiteHost({DEFAULT_INTERFACE: _take_address(networks[0], taken, 0, from_end=True)})
    return Site(twin, gateways, hosts, cluster.observer_names)


def keys_without_twin(cluster: Any) -> Iterator[Mistake]:
    """Yield a problem for each key of a node that only a twin has."""
    for place, node in enumerate(cluster.nodes):
        for key in ("interfaces", "aliases"):
            if getattr(node, key):
                yield Mistake(f"nodes[{place}].{key}", given="without twin", allowed="only in a twin")


def _unsupported(cluster: Any) -> Iterator[Mistake]:
    if not cluster.nodes:
        yield Mistake("nodes", "is required but missing; list the hosts of the inventory that the twin has")
    if cluster.provider == "baremetal":
        yield Mistake("provider", given="baremetal for a twin", allowed="container, vm")
    for key in ("bridge", "image", "hypervisor"):
        if cluster.vm and getattr(cluster.vm, key):
            yield Mistake(
                f"vm.{key}", given="for a twin", allowed="the testbed's own machines on this machine"
            )
    if cluster.topology != "mesh" or cluster.network_latency:
        key = "network_latency" if cluster.network_latency else "topology"
        yield Mistake(
            key, given="for a twin", allowed="the site's own networks, and link faults in scenarios"
        )


def _network_problems(
    twin: Twin, networks: Sequence[IPv4Network], lab_subnet: Any, key_name: KeyName
) -> Iterator[Mistake]:
    for (first, one), (second, other) in combinations(enumerate(networks), 2):
        if one.overlaps(other):
            allowed = "one apart from " + key_name(f"twin.networks[{first}]")
            yield Mistake(f"twin.networks[{second}]", given=str(other), allowed=allowed)
    for place, network in enumerate(networks):
        key = f"twin.networks[{place}]"
        gateway = twin.networks[place].gateway
        if network.is_loopback or network.is_multicast or IPv4Address(OUTSIDE_ADDRESS) in network:
            yield Mistake(
                f"{key}.subnet", given=str(network), allowed=f"a network of hosts, without {OUTSIDE_ADDRESS}"
            )
        elif lab_subnet and network.overlaps(IPv4Network(str(lab_subnet))):
            yield Mistake(
                "subnet", given=str(lab_subnet), allowed=f"a network of the lab's own, apart from {network}"
            )
        if gateway and IPv4Address(gateway) not in network:
            yield Mistake(f"{key}.gateway", given=str(gateway), allowed=f"an address in {network}")


def _claimed_addresses(cluster: Any) -> Iterator[tuple[str, str]]:
    """Yield each address that `cluster.yml` names, with its key."""
    for place, node in enumerate(cluster.nodes):
        for name, address in node.interfaces.items():
            yield f"nodes[{place}].interfaces.{name}", address
    for place, address in enumerate(cluster.twin.floating_addresses):
        yield f"twin.floating_addresses[{place}]", address
    for place, network in enumerate(cluster.twin.networks):
        if network.gateway:
            yield f"twin.networks[{place}].gateway", network.gateway


def _address_problems(
    claims: Sequence[tuple[str, str]], networks: Sequence[IPv4Network], key_name: KeyName
) -> Iterator[Mistake]:
    owners: dict[str, str] = {}
    for key, address in claims:
        if not any(_is_usable(IPv4Address(address), network) for network in networks):
            allowed = ", ".join(map(str, networks))
            yield Mistake(
                key,
                given=str(address),
                allowed=f"the address of a host in {key_name('twin.networks')} ({allowed})",
            )
        elif owners.setdefault(address, key) != key:
            yield Mistake(
                key, given=f"{address}, as for {key_name(owners[address])}", allowed="each address once"
            )


def _is_usable(address: IPv4Address, network: IPv4Network) -> bool:
    return network.network_address < address < network.broadcast_address


def _in_network(address: str, networks: Sequence[IPv4Network]) -> IPv4Interface:
    network = next(network for network in networks if IPv4Address(address) in network)
    return IPv4Interface((address, network.prefixlen))


def _take_address(
    network: IPv4Network, taken: set[IPv4Address], place: int, from_end: bool = False
) -> IPv4Interface:
    """Return the first or last free address of a network, and add it to `taken`; raises Mistake."""
    numbers = range(int(network.network_address) + 1, int(network.broadcast_address))
    for address in map(IPv4Address, reversed(numbers) if from_end else numbers):
        if address not in taken:
            taken.add(address)
            return IPv4Interface((address, network.prefixlen))
    allowed = "a network with room for the hosts, a router and the observers"
    raise Mistake(f"twin.networks[{place}].subnet", given=str(network), allowed=allowed)
