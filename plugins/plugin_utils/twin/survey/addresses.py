# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the addresses of a site's hosts, its floating addresses and its routers. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Interface

from ....module_utils.lab.site_node import OUTSIDE_ADDRESS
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
_FLOATING_NAME = re.compile(
    r"(?<![a-z])(vips?|floating|(virtual|shared|failover)_?(ip|addr)\w*|(keepalived|vrrp)_(ip|addr)\w*)(?![a-z])",
    re.IGNORECASE,
)
_NOT_FLOATING_WORDS = {"mask", "netmask", "broadcast", "gateway", "peer", "peers", "src", "real", "subnet"}
_FLOATING_TEXT = re.compile(
    r"virtual_ipaddress\w*\s*\{((?:\{\{[^}]*\}\}|\{%[^}]*%\}|[^{}]){1,2000})\}"
    r"|IPaddr2?\b.{0,200}?\bip=[\"']?((?:\{\{[^}]*\}\}|[\d.])+)"
)
_GATEWAY_NAME = re.compile(r"(?<![a-z])(gateway4?|gw)(?![a-z])", re.IGNORECASE)
_HOSTS_LINE = re.compile(r"^\W{0,20}(?:line\W+)?(\d[\d.]{6,14})[ \t]+([\w. \t-]+)", re.MULTILINE)
_DNS_NAME = re.compile(r"(?![\d.]+$)\w[\w.-]{0,252}")


@dataclass(frozen=True)
class OwnAddress:
    """An address of a host; `variable` holds it, unless it comes from the login or a hint."""

    address: IPv4Address
    variable: str = ""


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


def floating_addresses(hosts: Sequence[Host], kinds: Mapping[Host, Host]) -> dict[str, list[IPv4Address]]:
    """Return for each host the floating addresses in its variables and in its settings of a cluster."""
    logins = {as_address(login_target(host)) for host in hosts}
    blocks = {
        kind: [block or address for text in kind.texts.values() for block, address in _floating_parts(text)]
        for kind in set(kinds.values())
    }
    floating = {}
    for host in hosts:
        texts = [
            text
            for path, text in host.variables.leaves(_FLOATING_NAME)
            if not words_of(path) & _NOT_FLOATING_WORDS
        ]
        for block in blocks[kinds[host]]:
            texts += host.variables.render(block).splitlines()
        first_words = (text.split()[0] for text in texts if text.strip())
        found = (as_address(word) for word in first_words)
        floating[host.name] = list(dict.fromkeys(one for one in found if one and one not in logins))
    return floating


def _floating_parts(text: str) -> list[tuple[str, str]]:
    return _FLOATING_TEXT.findall(text) if "virtual_ipaddress" in text or "IPaddr" in text else []


def gateways_of(hosts: Sequence[Host]) -> list[IPv4Address]:
    """Return the addresses in variables that are named like a router."""
    texts = (text for host in hosts for _path, text in host.variables.leaves(_GATEWAY_NAME))
    return list(dict.fromkeys(filter(None, map(as_address, texts))))


def own_addresses(
    hosts: Sequence[Host], hints: Mapping[str, IPv4Address], floating: Iterable[IPv4Address] = ()
) -> dict[str, list[OwnAddress]]:
    """Return each host's addresses: that of its login, and those in its variables, or else a hint's.

    No address goes to two hosts. Hosts that share their login's address are behind a port forwarding.
    """
    logins = {host.name: as_address(login_target(host)) for host in hosts}
    login_uses = Counter(logins.values())
    own = {
        name: [OwnAddress(address)] if address and login_uses[address] == 1 else []
        for name, address in logins.items()
    }
    taken = {*logins.values(), *floating}

    def give(name: str, address: IPv4Address | None, variable: str = "") -> None:
        if address and address not in taken:
            taken.add(address)
            own[name].append(OwnAddress(address, variable))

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
                give(name, address, path)
    for host in hosts:
        if not own[host.name]:
            names = (host.name, login_target(host), host.name.partition(".")[0])
            give(host.name, next((hints[name] for name in names if name in hints), None))
    return own


def _address_variables(host: Host) -> Iterator[tuple[str, IPv4Address]]:
    for path, text in host.variables.leaves(_ADDRESS_NAME):
        words = words_of(path)
        is_own = words & ADDRESS_WORDS and not words & FOREIGN_WORDS and path not in LOGIN_VARIABLES
        if is_own and (address := as_address(text)):
            yield path, address


def hints_in_hosts_files(texts: Iterable[str]) -> dict[str, IPv4Address]:
    """Return the addresses of names in lines like those of /etc/hosts."""
    hints: dict[str, IPv4Address] = {}
    for text in texts:
        for first, names in _HOSTS_LINE.findall(text):
            if address := as_address(first):
                hints = dict.fromkeys(names.split(), address) | hints
    return hints


def hints_in_vagrantfile(text: str, names: Iterable[str]) -> dict[str, IPv4Address]:
    """Return for each host the address in its line of a Vagrantfile, or else the next before another host."""
    wanted = set(names)
    hints: dict[str, IPv4Address] = {}
    current = ""
    for line in text.splitlines():
        code = line.partition("# ")[0] if not line.lstrip().startswith("#") else ""
        named = [word for word in re.findall(r"""["':]([\w.-]+)""", code) if word in wanted]
        if named or ".define" in code:
            current = named[0] if named else ""
        if current and (found := next(addresses_in(code), None)):
            hints.setdefault(current, found.ip)
    return hints
