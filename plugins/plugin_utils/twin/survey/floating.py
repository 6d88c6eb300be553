# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find a site's floating addresses, and the interfaces that keepalived and Pacemaker put them on. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address

from .addresses import as_address
from .hosts import Host
from .variables import leaves, words_of

_FLOATING_NAME = re.compile(
    r"(?<![a-z])(vips?|floating|(virtual|shared|failover)_?(ip|addr)\w*|(keepalived|vrrp)_(ip|addr)\w*)(?![a-z])",
    re.IGNORECASE,
)
_NOT_FLOATING_WORDS = {"mask", "netmask", "broadcast", "gateway", "peer", "peers", "src", "real", "subnet"}
_ADDRESS_BLOCK = re.compile(r"virtual_ipaddress\w*\s*\{((?:\{\{[^}]*\}\}|\{%[^}]*%\}|[^{}]){1,2000})\}")
_INTERFACE_LINE = re.compile(r"^[ \t]*interface[ \t]+(.+)$", re.MULTILINE)
_SOURCE_LINE = re.compile(r"^[ \t]*(?:unicast|mcast)_src_ip[ \t]+(.+)$", re.MULTILINE)
_DEVICE = re.compile(r"\sdev\s+(\S+)")
_RESOURCE = re.compile(r"\b(?:IPaddr2?|IPv6addr)\b(.{0,400})")
_RESOURCE_ADDRESS = re.compile(r"""\b(?:ip|ipv6addr)=["']?((?:\{\{[^}]*\}\}|[\da-fA-F.:])+)""")
_RESOURCE_INTERFACE = re.compile(r"""\bnic=["']?((?:\{\{[^}]*\}\}|[\w.-])+)""")


@dataclass(frozen=True)
class Instance:
    """An instance of keepalived or an address of Pacemaker, with its templates as they are written.

    It has several `interfaces` only if a template chooses among them. `sources` are its host's own addresses.
    """

    addresses: Sequence[str]
    interfaces: Sequence[str]
    sources: Sequence[str] = ()


@dataclass(frozen=True)
class Placement:
    """An address as a text, with the name of its interface if the repository gives one."""

    text: str
    interface: str = ""

    @property
    def address(self) -> IPv4Address | None:
        """The address, unless it is IPv6 or unknown."""
        return as_address(self.text)


def instances_of(host: Host) -> Iterator[Instance]:
    """Yield the instances in a host's templates, files and tasks, and in its inventory variables."""
    for text in (*host.texts.values(), *_texts_in_variables(host)):
        before, *instances = text.split("vrrp_instance")
        if blocks := _ADDRESS_BLOCK.findall(before):
            yield Instance(blocks, ())
        for instance in instances:
            yield Instance(
                _ADDRESS_BLOCK.findall(instance),
                _INTERFACE_LINE.findall(instance),
                _SOURCE_LINE.findall(instance),
            )
        for options in _RESOURCE.findall(text):
            yield Instance(_RESOURCE_ADDRESS.findall(options), _RESOURCE_INTERFACE.findall(options))


def _texts_in_variables(host: Host) -> Iterator[str]:
    """Yield each list and mapping of the inventory as one text, with a resource's type before its options."""
    by_parent: dict[str, list[str]] = {}
    for name, value in host.from_inventory.items():
        for path, text in leaves(value, name):
            by_parent.setdefault(path.rpartition(".")[0] or name, []).append(text)
    for texts in by_parent.values():
        yield " ".join(sorted(texts, key=lambda text: not _RESOURCE.search(text)))


def floating_of(host: Host, instances: Sequence[Instance]) -> Iterator[Placement]:
    """Yield the floating addresses in a host's variables and instances."""
    for path, text in host.variables.leaves(_FLOATING_NAME):
        if not words_of(path) & _NOT_FLOATING_WORDS:
            yield _placement(text)
    for instance in instances:
        for block in instance.addresses:
            for line in host.variables.render(block).splitlines():
                yield _placement(line, _only_interface(host, instance))


def sources_of(host: Host, instances: Sequence[Instance]) -> Iterator[Placement]:
    """Yield the host's own addresses from which keepalived sends."""
    for instance in instances:
        for source in instance.sources:
            yield Placement(first_word(host.variables.render(source)), _only_interface(host, instance))


def _placement(line: str, default_interface: str = "") -> Placement:
    device = _DEVICE.search(line)
    return Placement(first_word(line), first_word(device[1]) if device else default_interface)


def _only_interface(host: Host, instance: Instance) -> str:
    return first_word(host.variables.render(instance.interfaces[0])) if len(instance.interfaces) == 1 else ""


def first_word(text: str) -> str:
    """Return the value at the start of a line of keepalived, without quotes and comments."""
    words = re.split("[#!]", text)[0].split()
    return words[0].strip("\"'") if words else ""


def as_ipv6(text: str) -> IPv6Address | None:
    """Return the IPv6 address that a text is, with or without a prefix, unless it is a host's loopback."""
    with contextlib.suppress(ValueError):
        address = IPv6Address(text.partition("/")[0].strip("[]"))
        if not (address.is_loopback or address.is_unspecified):
            return address
    return None
