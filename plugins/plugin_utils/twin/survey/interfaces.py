# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the names that a repository expects of a host's network interfaces. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from ipaddress import IPv4Address, IPv4Network
from itertools import count, islice, product
from typing import NamedTuple

from .addresses import ADDRESS_WORDS, OwnAddress
from .floating import Instance, Placement, first_word
from .hosts import Host
from .variables import UNKNOWN, leaves, words_of

_USUAL = r"(?:eth\d{1,2}|em\d|bond\d|en(?:[osX]\d{1,8}|p\d{1,3}s\d{1,3})(?:f\d)?|enx[0-9a-f]{12})"
_USUAL_NAME = re.compile(rf"(?<![A-Za-z0-9]){_USUAL}(?:\.\d{{1,4}})?(?![A-Za-z0-9])")
_FACT = re.compile(rf"""(?:ansible_|ansible_facts(?:\.|\[["']))({_USUAL})(?![A-Za-z0-9])""")
_DEFAULT_FILTER = re.compile(r"\|\s*(?:default|d)\([^)]{0,100}\)")
_VARIABLE_NAME = re.compile(r"interface|iface|(?<![a-z])(if|nic|intf|int|eth|dev|device)(?![a-z])", re.I)
_VRRP_WORDS = {"keepalived", "vrrp", "vip", "virtual", "floating"}
_ANY_NAME = re.compile(r"[A-Za-z][\w.-]{0,14}", re.ASCII)
# The playbooks or a program create these.
_CREATED = re.compile(r"lo$|wg|tun|tap|docker|br|veth|cni|flannel|dummy|vxlan")
_NUMBERED = re.compile(r"[\w-]+\d")
_NO_NAMES = ("all", "any", "auto", "default", "localhost", "none", "yes", "no", "true", "false")


class Evidence(IntEnum):
    """How a repository uses the name of an interface; a higher value counts more."""

    TEXT = 1
    VARIABLE = 2
    FACT = 3
    VRRP = 4


@dataclass(frozen=True)
class Use:
    """One use of an interface's name, which is `UNKNOWN` if it cannot be read for sure."""

    name: str
    evidence: Evidence
    variable: str = ""
    """The variable that holds the name, if any does."""
    beside: IPv4Address | None = None
    """An address that the repository puts on this interface."""


class Naming(NamedTuple):
    """The name that an address gets."""

    name: str
    is_guess: bool


def uses_in_texts(host: Host) -> list[Use]:
    """Return the literal names in a host's tasks and templates, and the facts that its variables read."""
    uses = []
    for text in host.texts.values():
        uses += [Use(name, Evidence.FACT) for name in _FACT.findall(text)]
        uses += [Use(name, Evidence.TEXT) for name in _USUAL_NAME.findall(_DEFAULT_FILTER.sub("", text))]
    for written in host.variables.written.values():
        uses += [Use(name, Evidence.FACT) for _path, text in leaves(written) for name in _FACT.findall(text)]
    return uses


def uses_of_instances(
    host: Host, instances: Sequence[Instance], placements: Iterable[Placement]
) -> Iterator[Use]:
    """Yield the names that keepalived's and Pacemaker's settings come to on a host."""
    for placement in placements:
        if placement.address and _is_name(placement.interface):
            yield Use(placement.interface, Evidence.VRRP, beside=placement.address)
    for line in (line for instance in instances for line in instance.interfaces):
        name = first_word(host.variables.render(line))
        if _is_name(name):
            yield Use(name, Evidence.VRRP)
        elif UNKNOWN in name and not host.variables.leads_to(line, "default_ipv4"):
            yield Use(UNKNOWN, Evidence.VRRP)


def uses_in_variables(host: Host) -> Iterator[Use]:
    """Yield the names that a host's variables hold."""
    for path, name in host.variables.leaves(_VARIABLE_NAME):
        words = words_of(path)
        evidence = Evidence.VRRP if words & _VRRP_WORDS else Evidence.VARIABLE
        is_numbered = words & {"interface", "iface"} and _NUMBERED.fullmatch(name)
        if _USUAL_NAME.fullmatch(name) or (is_numbered and _is_name(name)):
            yield Use(name, evidence, path)
        elif path.lower().endswith(("interface", "iface")) and _is_name(name):
            # Elsewhere than in keepalived, such a word may also be a host or a zone.
            yield Use(name if evidence == Evidence.VRRP else UNKNOWN, evidence, path)


def _is_name(text: str) -> bool:
    return bool(_ANY_NAME.fullmatch(text)) and not _CREATED.match(text) and text.lower() not in _NO_NAMES


def ranked_names(uses: Sequence[Use]) -> list[str]:
    """Return the names, first those with the best and the most evidence."""
    frequency = Counter(use.name for use in uses)
    ordered = sorted(uses, key=lambda use: (-use.evidence, -frequency[use.name], use.name))
    return list(dict.fromkeys(use.name for use in ordered))


def name_interfaces(
    addresses: Sequence[OwnAddress],
    uses: Sequence[Use],
    networks: Sequence[IPv4Network],
    floating: Collection[IPv4Address],
) -> list[Naming]:
    """Return a different name for each address of a host; `networks` has the network of each.

    A name that gets an address goes to that address's network. Next are variables that belong together, such
    as `storage_ip` and `storage_interface`. Then keepalived's interface goes to the network of a `floating`
    address. The other names go to the other addresses in their order. The last two steps guess, unless there
    is only one way to take them.
    """
    namings: dict[OwnAddress, Naming] = {}

    def is_free(name: str) -> bool:
        return all(naming.name != name for naming in namings.values())

    def give(address: OwnAddress, name: str, is_guess: bool = False) -> None:
        if address not in namings and is_free(name):
            namings[address] = Naming(name, is_guess)

    network_of = dict(zip(addresses, networks, strict=True))
    for address, use in product(addresses, uses):
        if use.beside and use.beside in network_of[address]:
            give(address, use.name)
    for address, use in product(addresses, uses):
        if _subject(address.variable) and _subject(address.variable) == _subject(use.variable):
            give(address, use.name)

    unnamed = [address for address in addresses if address not in namings]
    beside_floating = [own for own in unnamed if any(address in network_of[own] for address in floating)]
    of_vrrp = list(filter(is_free, ranked_names([use for use in uses if use.evidence == Evidence.VRRP])))
    for address, name in zip(beside_floating, of_vrrp, strict=False):
        give(address, name, is_guess=len(beside_floating) > 1 or len(of_vrrp) > 1)

    unnamed = [address for address in addresses if address not in namings]
    wanted = list(filter(is_free, ranked_names(uses)))
    is_guess = len(wanted) > 1 or (bool(wanted) and len(unnamed) > 1)
    names = wanted[: len(unnamed)]
    # Vagrant keeps eth0 for itself. A single interface still gets that name, which more playbooks assume.
    first_number = 1 if len([own for own in addresses if own.is_from_vagrant]) > 1 else 0
    usual = (f"eth{number}" for number in count(first_number))
    names += islice(
        (name for name in usual if is_free(name) and name not in wanted), len(unnamed) - len(names)
    )
    for address, name in zip(unnamed, sorted(names, key=_order_of_detection), strict=True):
        give(address, name, is_guess)
    return [namings[address] for address in addresses]


def _subject(variable: str) -> set[str]:
    return words_of(_VARIABLE_NAME.sub("", variable)) - ADDRESS_WORDS - {"name"}


def _order_of_detection(name: str) -> tuple[list[int], str]:
    return [int(number) for number in re.findall(r"\d+", name)], name
