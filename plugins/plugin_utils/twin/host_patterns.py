# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ansible's patterns of hosts, as in a play's `hosts` or in `--limit`. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from functools import cached_property

_BETWEEN_COLONS = re.compile(r"(?:[^\s:\[\]]|\[[^\]]*\])+")
_SUBSCRIPT = re.compile(r"(?P<name>.+)\[(?:(?P<index>-?\d{1,9})|(?P<first>\d{1,9})[:-](?P<last>\d{0,9}))\]")


class HostPatterns:
    """Selects hosts of one inventory. `groups` has the hosts of each group, and of `all`, in order."""

    def __init__(self, groups: Mapping[str, Sequence[str]]):
        self.groups = groups

    @cached_property
    def _hosts(self) -> Collection[str]:
        return dict.fromkeys(self.groups.get("all", ()))

    def terms(self, patterns: Iterable[str]) -> list[str]:
        """Return the parts of some patterns, such as `web` and `!web1` for `web:!web1`."""
        terms = []
        for pattern in patterns:
            if pattern.lstrip("!&") in self._hosts:  # its name may have a colon
                terms.append(pattern)
            elif "," in pattern:
                terms += [part.strip() for part in pattern.split(",")]
            else:
                terms += _BETWEEN_COLONS.findall(pattern)
        return list(filter(None, terms))

    def select(self, terms: Sequence[str]) -> set[str]:
        """Return the hosts that match any plain term, each term with `&`, and no term with `!`."""
        if not terms:
            return set()
        plain = [term for term in terms if term[0] not in "!&"] or ["all"]
        hosts = {host for term in plain for host in self.matches(term)}
        for term in terms:
            if term[0] == "&":
                hosts.intersection_update(self.matches(term[1:]))
            elif term[0] == "!":
                hosts.difference_update(self.matches(term[1:]))
        return hosts

    def matches(self, term: str) -> list[str]:
        """Return the hosts of a name, a wildcard, a `~` with a regular expression, or a part like `db[0]`."""
        if term in self._hosts:
            return [term]
        subscript = None if term.startswith("~") else _SUBSCRIPT.fullmatch(term)
        if not subscript:
            return self._named(term)
        hosts = self._named(subscript["name"])
        if subscript["index"]:
            index = int(subscript["index"])
            return hosts[index:][:1] if abs(index) <= len(hosts) else []
        last = int(subscript["last"] or len(hosts))
        return hosts[int(subscript["first"]) : last + 1]

    def _named(self, name: str) -> list[str]:
        groups = [group for group in self.groups if _is_match(name, group)]
        hosts = [host for group in groups for host in self.groups[group]]
        if not groups or re.search(r"^~|[.?*\[]", name):
            hosts += [host for host in self._hosts if _is_match(name, host)]
        return hosts


def _is_match(term: str, name: str) -> bool:
    if not term.startswith("~"):
        return fnmatchcase(name, term)
    try:
        return bool(re.match(term[1:], name))
    except re.error:
        return False
