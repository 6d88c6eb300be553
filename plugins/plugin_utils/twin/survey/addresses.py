# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the addresses of a site's hosts and of its routers. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Interface

from ....module_utils.lab.site_node import OUTSIDE_ADDRESS
from .clouds import is_private, translates_public_addresses
from .hosts import Host
from .variables import words_of

LOGIN_VARIABLES = ("ansible_ssh_host", "ansible_host")
ADDRESS_WORDS = {"ip", "ipv4", "ipaddr", "ipaddress", "addr", "address", "host"}
# A variable with one of these words holds an address of the host itself, even if no other host has it.
OWN_WORDS = {"private", "internal", "public", "local", "node", "own", "my", "bind", "listen", "advertise"}
# A variable with one of these words holds another machine's address.
FOREIGN_WORDS = {
    "peer", "peers", "other", "partner", "remote", "gateway", "gw", "router", "dns", "nameserver", "ntp",
    "upstream", "allow", "allowed", "mask", "netmask", "broadcast", "ipmi", "bmc", "ilo", "idrac", "bastion",
    "jump", "wg", "wireguard", "vpn", "tunnel", "loopback",
}  # fmt: skip
_ADDRESS = re.compile(r"(?<![\w.])(\d{1,3}(?:\.\d{1,3}){3})(?:/(\d{1,2})\b)?(?!\w|\.\d)")
_ADDRESS_NAME = re.compile(r"ip|addr|host", re.IGNORECASE)
_GATEWAY_NAME = re.compile(r"(?<![a-z])(gateway4?|gw)(?![a-z])", re.IGNORECASE)
_HOSTS_LINE = re.compile(r"^\W{0,20}(?:line\W+)?(\d[\d.]{6,14})[ \t]+([\w. \t-]+)", re.MULTILINE)
_DNS_NAME = re.compile(r"(?![\d.]+$)\w[\w.-]{0,252}")


@dataclass(frozen=True)
class OwnAddress:
    """An address of a host; `variable` holds it, unless it comes from the login or a hint."""

    address: IPv4Address
    variable: str = ""
    is_guess: bool = False
    """Whether it may be another machine's, or that of another environment."""
    is_from_vagrant: bool = False
    is_translated: bool = False
    """Whether a cloud maps it to a private address, so that the real host has it on no interface."""


@dataclass(frozen=True)
class Hint:
    """The addresses that a file gives a name, in the order of its interfaces; /32 if it has no netmask."""

    name: str
    addresses: Sequence[IPv4Interface]
    is_from_vagrant: bool = False

    @property
    def ips(self) -> list[IPv4Address]:
        """The addresses without their netmasks."""
        return [address.ip for address in self.addresses]


def addresses_in(text: str) -> Iterator[IPv4Interface]:
    """Yield the addresses and networks in a text that a site can have; /32 for those without a prefix."""
    for address, prefix in _ADDRESS.findall(text):
        try:
            found = IPv4Interface(f"{address}/{prefix or 32}")
        except ValueError:
            continue
        first_byte = found.ip.packed[0]
        if 0 < first_byte < 224 and not found.ip.is_loopback and address != OUTSIDE_ADDRESS:
            yield found


def as_address(text: str) -> IPv4Address | None:
    """Return the address that a text is, with or without a prefix."""
    found = next(addresses_in(text), None) if _ADDRESS.fullmatch(text.strip()) else None
    if found is None or (found.network.prefixlen < 31 and found.ip == found.network.network_address):
        return None
    return found.ip


def login_target(host: Host) -> str:
    """Return the name or address at which Ansible logs in to a host."""
    return host.variables.text(*LOGIN_VARIABLES) or host.name


def aliases_of(hosts: Sequence[Host]) -> dict[str, list[str]]:
    """Return for each host the DNS name by which Ansible logs in, if no other host has it."""
    targets = {host.name: login_target(host) for host in hosts}
    uses = Counter(name.lower() for name in (*targets, *targets.values(), "localhost"))
    return {
        name: [target] if _DNS_NAME.fullmatch(target) and uses[target.lower()] == 1 else []
        for name, target in targets.items()
    }


def gateways_of(hosts: Sequence[Host]) -> list[IPv4Address]:
    """Return the addresses in variables that are named like a router."""
    texts = (text for host in hosts for _path, text in host.variables.leaves(_GATEWAY_NAME))
    return list(dict.fromkeys(filter(None, map(as_address, texts))))


def own_addresses(
    hosts: Sequence[Host], hints: Sequence[Hint], floating: Iterable[IPv4Address] = ()
) -> dict[str, list[OwnAddress]]:
    """Return each host's addresses: that of its login, those in its variables, and those of a hint.

    No address goes to two hosts. Hosts that share their login's address are behind a port forwarding.
    """
    logins = {host.name: as_address(login_target(host)) for host in hosts}
    login_uses = Counter(logins.values())
    own = {
        name: [OwnAddress(address)] if address and login_uses[address] == 1 else []
        for name, address in logins.items()
    }
    taken = {*logins.values(), *floating}

    def give(name: str, address: IPv4Address | None, variable: str = "", is_guess: bool = False) -> None:
        if address and address not in taken:
            taken.add(address)
            own[name].append(OwnAddress(address, variable, is_guess))

    for host in hosts:
        give(host.name, as_address(host.name))
    candidates = {host.name: dict(_address_variables(host)) for host in hosts}
    holders = Counter(path for found in candidates.values() for path in found)
    uses = Counter(pair for found in candidates.values() for pair in found.items())
    for name, found in candidates.items():
        for path, address in found.items():
            words = words_of(path)
            is_named_as_own = words & OWN_WORDS or words <= ADDRESS_WORDS
            if uses[path, address] == 1 and (holders[path] > 1 or is_named_as_own):
                give(name, address, path, is_guess=not is_named_as_own)
    name_uses = Counter(name for host in hosts for name in names_of(host))
    for host in hosts:
        names = [name for name in names_of(host) if name == host.name or name_uses[name] == 1]
        of_host = [hint for name in names for hint in hints if hint.name == name]
        own[host.name] = _mark_translated(host, _with_hint(own[host.name], of_host, taken))
        taken.update(known.address for known in own[host.name])
    return own


def _mark_translated(host: Host, addresses: list[OwnAddress]) -> list[OwnAddress]:
    has_both_kinds = len({is_private(own.address) for own in addresses}) > 1
    if not (has_both_kinds and translates_public_addresses(host)):
        return addresses
    return [replace(own, is_translated=not is_private(own.address)) for own in addresses]


def _with_hint(known: list[OwnAddress], hints: Sequence[Hint], taken: Collection[object]) -> list[OwnAddress]:
    """Return a host's addresses with those of the fullest hint that agrees with them."""
    by_address = {own.address: own for own in known}
    agreeing = [hint for hint in hints if not known or by_address.keys() & set(hint.ips)]
    if not agreeing:
        return known
    hint = max(agreeing, key=lambda candidate: len(candidate.addresses))
    is_disputed = any(not set(other.ips) <= set(hint.ips) for other in agreeing)
    is_from_vagrant = any(other.is_from_vagrant and other.ips == hint.ips for other in agreeing)
    addresses = []
    for address in dict.fromkeys(hint.ips):
        if address in by_address:
            addresses.append(
                replace(by_address.pop(address), is_guess=False, is_from_vagrant=is_from_vagrant)
            )
        elif address not in taken:
            addresses.append(OwnAddress(address, is_guess=is_disputed, is_from_vagrant=is_from_vagrant))
    return [*addresses, *by_address.values()]


def _address_variables(host: Host) -> Iterator[tuple[str, IPv4Address]]:
    for path, text in host.variables.leaves(_ADDRESS_NAME):
        words = words_of(path)
        is_own = words & ADDRESS_WORDS and not words & FOREIGN_WORDS and path not in LOGIN_VARIABLES
        if is_own and (address := as_address(text)):
            yield path, address


def hints_in_hosts_files(texts: Iterable[str]) -> Iterator[Hint]:
    """Yield the addresses of names in lines like those of /etc/hosts."""
    for text in texts:
        for first, names in _HOSTS_LINE.findall(text):
            if address := as_address(first):
                yield from (Hint(name, [IPv4Interface(address)]) for name in names.split())


def names_of(host: Host) -> list[str]:
    """Return the names under which a Vagrantfile or /etc/hosts may list a host."""
    names = [name for name in (host.name, login_target(host)) if _DNS_NAME.fullmatch(name)]
    if host.name in names:
        names.append(host.name.partition(".")[0])
    return [name for name in dict.fromkeys(names) if name != "localhost"]
