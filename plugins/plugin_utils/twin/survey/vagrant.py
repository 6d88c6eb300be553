# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the addresses and the boxes of the machines in a Vagrantfile. Pure."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Iterator, Sequence
from ipaddress import IPv4Interface

from .addresses import ADDRESS_WORDS, FOREIGN_WORDS, OWN_WORDS, Hint, as_address
from .ruby import Group, Literal, Statement, read_ruby
from .variables import words_of

# The words in the keys of a table of machines.
_NAME_WORDS = {"name", "hostname", "host", "fqdn", "id", "node", "vm", "machine"}
_NETWORK_WORDS = {"ips", "addresses", "eth", "net", "nets", "network", "networks", "nics", "interfaces"}
_OWN_ADDRESS_WORDS = {*ADDRESS_WORDS, *OWN_WORDS, *_NETWORK_WORDS, "static", "vm"}
_COMPUTED_ADDRESS = re.compile(r"\d+\.\d+\.[\d.]*#\{.{1,60}")


class Vagrantfile:
    """A Vagrantfile, as far as it can be read without Ruby.

    An address belongs to a machine if it stands in that machine's `vm.define`, or in the same entry of a
    table as its name. The order of the lines decides nothing, and any other address belongs to no machine.
    """

    def __init__(self, name: str, text: str):
        self.name = name
        self._top = read_ruby(text)
        self._loop_netmask = _netmask_in_loops(self._top)

    def hints(self, names: Collection[str]) -> list[Hint]:
        """Return the addresses of the machines that have one of these names."""
        defined = [hint for hint in _defined_machines(self._top) if hint.name in names and hint.addresses]
        others = set(names) - {hint.name for hint in defined}
        return [*defined, *(hint for hint in self._table_entries(self._top, others) if hint.addresses)]

    def address_lines(self) -> dict[str, int]:
        """Return the line of each text that may be a machine's address, even if a part of it is computed."""
        lines: dict[str, int] = {}
        for statement in (*_data_statements(self._top), *_network_calls(self._top)):
            for literal in statement.literals:
                is_address = as_address(literal.text) or _COMPUTED_ADDRESS.fullmatch(literal.text)
                if is_address and not words_of(literal.key) & FOREIGN_WORDS:
                    lines.setdefault(literal.text, literal.line)
        return lines

    def boxes(self) -> dict[str, int]:
        """Return the first line of each text that may name a box."""
        lines: dict[str, int] = {}
        for statement in self._top.walk():
            for literal in statement.literals:
                if statement.call.endswith(".vm.box") or literal.key == "box":
                    lines.setdefault(literal.text, literal.line)
        return lines

    def _table_entries(self, group: Group, names: Collection[str]) -> Iterator[Hint]:
        """Yield the machines in `{name: "a", ip: ...}`, `["a", ...]` and `"a" => ...`, at any depth."""
        labels = {name for statement in group.statements for name in _labels(statement, names)}
        if group.is_data and len(labels) == 1:
            yield Hint(labels.pop(), self._entry_addresses(group.statements, names), is_from_vagrant=True)
            return
        for statement in group.statements:
            if ".vm." in statement.call:
                continue
            keys = [key for key in statement.keys if key in names]
            if len(keys) == 1:
                yield Hint(keys[0], self._entry_addresses([statement], keys), is_from_vagrant=True)
            else:
                for inner in statement.groups:
                    yield from self._table_entries(inner, names)

    def _entry_addresses(self, items: Sequence[Statement], names: Collection[str]) -> list[IPv4Interface]:
        netmask = _netmask_of(items) or self._loop_netmask
        addresses = []
        for item in items:
            if all(key in names or words_of(key) <= _OWN_ADDRESS_WORDS for key in item.keys):
                addresses += _with_netmask(item.literals, netmask)
                for group in item.groups:
                    addresses += self._entry_addresses(group.statements, ())
        return addresses


def _labels(item: Statement, names: Collection[str]) -> list[str]:
    """Return the names that an item of a table gives its entry."""
    return [
        literal.text
        for literal in item.literals
        if literal.text in names and words_of(literal.key) <= _NAME_WORDS
    ]


def _defined_machines(top: Group) -> Iterator[Hint]:
    """Yield each machine under each of its names. A file that defines none has one, named `default`."""
    definitions = [statement for statement in top.walk() if statement.call.endswith(".vm.define")]
    for definition in definitions or [Statement(literals=[Literal("default", 1)], groups=[top])]:
        names = [literal.text for literal in definition.literals if not literal.key]
        for statement in definition.walk():
            if statement.call.endswith(".vm.hostname"):
                names += [literal.text for literal in statement.literals]
        addresses = []
        for call in _network_calls(definition):
            given = _with_netmask(_values(call, "ip"), _netmask_of([call]))
            if len(given) == 1:  # several are the values that a variable may have
                addresses += given
        yield from (Hint(name, addresses, is_from_vagrant=True) for name in dict.fromkeys(names))


def _network_calls(place: Group | Statement) -> Iterator[Statement]:
    for statement in place.walk():
        is_forwarding = any(literal.text == "forwarded_port" for literal in statement.literals)
        if statement.call.endswith(".vm.network") and not is_forwarding:
            yield statement


def _data_statements(group: Group) -> Iterator[Statement]:
    """Yield the statements outside Vagrant's own calls, such as constants and the items of tables."""
    for statement in group.statements:
        if ".vm." not in statement.call and not _is_foreign(statement):
            yield statement
            for inner in statement.groups:
                yield from _data_statements(inner)


def _is_foreign(item: Statement) -> bool:
    return any(words_of(key) & FOREIGN_WORDS for key in item.keys)


def _netmask_in_loops(top: Group) -> str:
    """Return the netmask of the networks whose address comes from a table, if they all have the same."""
    netmasks = {_netmask_of([call]) for call in _network_calls(top) if not _values(call, "ip")}
    return netmasks.pop() if len(netmasks) == 1 else ""


def _values(statement: Statement, key: str) -> list[Literal]:
    return [literal for literal in statement.literals if literal.key == key]


def _netmask_of(statements: Sequence[Statement]) -> str:
    netmasks = [literal.text for statement in statements for literal in _values(statement, "netmask")]
    return netmasks[0] if len(netmasks) == 1 else ""


def _with_netmask(literals: Sequence[Literal], netmask: str) -> list[IPv4Interface]:
    """Return the addresses among literals; /32 stands for a netmask that is missing or wrong."""
    addresses = []
    for address in filter(None, (as_address(literal.text) for literal in literals)):
        interface = IPv4Interface(address)
        with contextlib.suppress(ValueError):
            interface = IPv4Interface(f"{address}/{netmask}")
        addresses.append(interface)
    return addresses
