# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the names that a repository expects of a host's network interfaces. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import IntEnum
from itertools import count

from .addresses import ADDRESS_WORDS, OwnAddress
from .hosts import Host
from .variables import leaves, words_of

_USUAL = r"(?:eth\d{1,2}|em\d|bond\d|en(?:[osX]\d{1,8}|p\d{1,3}s\d{1,3})(?:f\d)?|enx[0-9a-f]{12})"
_USUAL_NAME = re.compile(rf"(?<![A-Za-z0-9]){_USUAL}(?:\.\d{{1,4}})?(?![A-Za-z0-9])")
_FACT = re.compile(rf"""(?:ansible_|ansible_facts(?:\.|\[["']))({_USUAL})(?![A-Za-z0-9])""")
_DEFAULT_FILTER = re.compile(r"\|\s*(?:default|d)\([^)]{0,100}\)")
_VRRP_LINE = re.compile(r"^[ \t]*interface[ \t]+(.+)$", re.MULTILINE)
_VARIABLE_NAME = re.compile(r"interface|iface|(?<![a-z])(if|nic|intf|int|eth|dev|device)(?![a-z])", re.I)
_VRRP_WORDS = {"keepalived", "vrrp", "vip", "virtual", "floating"}
# Any other name, unless it is that of an interface which the playbooks or a program create.
_OTHER_NAME = re.compile(
    r"(?!lo$|wg|tun|tap|docker|br|veth|cni|flannel|dummy|vxlan)[A-Za-z][\w-]{0,13}\d", re.A
)


class Evidence(IntEnum):
    """How a repository uses the name of an interface; a higher value counts more."""

    TEXT = 1
    VARIABLE = 2
    FACT = 3
    VRRP = 4


@dataclass(frozen=True)
class Use:
    """One use of an interface's name; `variable` holds the name, if any does."""

    name: str
    evidence: Evidence
    variable: str = ""


def uses_in_texts(host: Host) -> list[Use]:
    """Return the literal names in a host's tasks and templates, and the facts that its variables read."""
    uses = []
    for text in host.texts.values():
        uses += [Use(name, Evidence.FACT) for name in _FACT.findall(text)]
        uses += [Use(name, Evidence.TEXT) for name in _USUAL_NAME.findall(_DEFAULT_FILTER.sub("", text))]
    for written in host.variables.written.values():
        uses += [Use(name, Evidence.FACT) for _path, text in leaves(written) for name in _FACT.findall(text)]
    return uses


def vrrp_lines(host: Host) -> list[str]:
    """Return what follows `interface` in a host's templates for keepalived."""
    texts = (text for text in host.texts.values() if "vrrp_instance" in text)
    return [line for text in texts for line in _VRRP_LINE.findall(text)]


def uses_in_variables(host: Host, lines_of_vrrp: Iterable[str]) -> Iterator[Use]:
    """Yield the names that a host's variables hold, and those that keepalived's templates come to."""
    for line in lines_of_vrrp:
        name = host.variables.render(line).partition("#")[0].strip().strip("\"'")
        if _USUAL_NAME.fullmatch(name) or _OTHER_NAME.fullmatch(name):
            yield Use(name, Evidence.VRRP)
    for path, name in host.variables.leaves(_VARIABLE_NAME):
        words = words_of(path)
        is_surely_an_interface = words & {"interface", "iface"} and _OTHER_NAME.fullmatch(name)
        if _USUAL_NAME.fullmatch(name) or is_surely_an_interface:
            yield Use(name, Evidence.VRRP if words & _VRRP_WORDS else Evidence.VARIABLE, path)


def ranked_names(uses: Sequence[Use]) -> list[str]:
    """Return the names, first those with the best and the most evidence."""
    frequency = Counter(use.name for use in uses)
    ordered = sorted(uses, key=lambda use: (-use.evidence, -frequency[use.name], use.name))
    return list(dict.fromkeys(use.name for use in ordered))


def name_interfaces(
    addresses: Sequence[OwnAddress], uses: Sequence[Use], beside_floating: Collection[OwnAddress] = ()
) -> list[str]:
    """Return a different name for each address of a host.

    Variables that belong together, such as `storage_ip` and `storage_interface`, go first. Then keepalived's
    interface goes to the address `beside_floating`. The other names go to the other addresses in their order.
    """
    names: dict[OwnAddress, str] = {}

    def give(address: OwnAddress, name: str) -> None:
        if address not in names and name not in names.values():
            names[address] = name

    for address in addresses:
        for use in uses:
            if _subject(address.variable) and _subject(address.variable) == _subject(use.variable):
                give(address, use.name)
    for address in beside_floating:
        for name in ranked_names([use for use in uses if use.evidence == Evidence.VRRP]):
            give(address, name)
    unnamed = [address for address in addresses if address not in names]
    spare = [name for name in ranked_names(uses) if name not in names.values()][: len(unnamed)]
    usual = (name for number in count() if (name := f"eth{number}") not in (*spare, *names.values()))
    spare += [next(usual) for _ in unnamed[len(spare) :]]
    for address, name in zip(unnamed, sorted(spare, key=_order_of_detection), strict=True):
        give(address, name)
    return [names[address] for address in addresses]


def _subject(variable: str) -> set[str]:
    return words_of(_VARIABLE_NAME.sub("", variable)) - ADDRESS_WORDS - {"name"}


def _order_of_detection(name: str) -> tuple[list[int], str]:
    return [int(number) for number in re.findall(r"\d+", name)], name
