# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The hosts of a user's site, each with its plays and variables, and the choice of a few of them. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

from ..host_patterns import HostPatterns
from ..inventory import LOCAL_NAMES, SiteInventory
from .plays import Play, Task
from .releases import DEFAULT_RELEASE, Release
from .variables import UNKNOWN, Variables, leaves

IMPLICIT_GROUPS = ("all", "ungrouped")
_COMMENT = re.compile(r"^[ \t]*[#!;].*$|\{#.{0,2000}?#\}", re.MULTILINE)


@dataclass(frozen=True, eq=False)
class Host:
    """A host of the inventory, with the plays that it is in."""

    name: str
    groups: Sequence[str]
    variables: Variables
    plays: Sequence[Play]
    from_inventory: Mapping[str, Any]
    overriding: Mapping[str, Any]
    """The variables that go before those of the inventory and the plays."""
    is_within_limit: bool = True
    controller_names: Collection[str] = LOCAL_NAMES
    """The names that stand for the controller in its inventory."""

    @cached_property
    def tasks(self) -> list[Task]:
        """The tasks that may run on the host."""
        return [task for play in self.plays for task in play.tasks if self.may_run(task)]

    @cached_property
    def texts(self) -> dict[str, str]:
        """The host's templates, files and tasks as written, without comments, by their place."""
        texts = {name: _COMMENT.sub("", text) for play in self.plays for name, text in play.texts.items()}
        for task in self.tasks:
            parts = leaves([dict(task.arguments), task.loop])
            texts[task.place] = "\n".join(f"{path.rpartition('.')[2]} {text}" for path, text in parts)
        return texts

    def may_run(self, task: Task) -> bool:
        """Return whether no condition of a task is known to be false."""
        return not any(map(self.variables.rules_out, task.conditions))

    def must_succeed(self, task: Task) -> bool:
        """Return whether a task is known to run, and to stop the play if it fails."""
        values = (self.variables.evaluate(one) if isinstance(one, str) else one for one in task.conditions)
        return not task.may_fail and all(value is True for value in values)

    def words_in(self, task: Task, *keys: str) -> str:
        """Return the resolved texts of a task's loop and of some of its arguments, by default all."""
        given = [value for key, value in task.arguments.items() if key in keys or not keys]
        return "\n".join(text for _path, text in leaves(self.variables.resolve([given, task.loop])))


def describe_hosts(
    inventory: SiteInventory,
    plays: Sequence[Play],
    extra: Mapping[str, Any] | None = None,
    secret_names: Collection[str] = (),
    release: Release = DEFAULT_RELEASE,
    limit: str = "",
) -> dict[str, Host]:
    """Return all hosts. `extra` has the variables of `-e`, and `secret_names` those that a vault sets.

    A host outside the `limit` is in no play.
    """
    patterns = inventory.patterns()
    groups = patterns.groups
    within_limit = patterns.select(patterns.terms([limit or "all"]))
    given = {"ansible_limit": limit, **(extra or {})} if limit else extra
    played = {play: hosts_of_play(play, patterns, given) & within_limit for play in plays}
    controller_names = {*LOCAL_NAMES, *filter(inventory.is_controller, groups["all"])}
    members = {group: set(names) for group, names in groups.items()}
    hostvars: dict[str, Variables] = {}
    overriding = {**(extra or {}), **dict.fromkeys(secret_names, UNKNOWN)}
    hosts = {}
    for name in inventory.hosts:
        own_groups = [group for group in groups if name in members[group] and group not in IMPLICIT_GROUPS]
        from_inventory = inventory.variables.get(name, {})
        own_plays = [play for play in plays if name in played[play]]
        written: dict[str, Any] = {}
        for layer in (*(p.defaults for p in own_plays), from_inventory, *(p.variables for p in own_plays)):
            written |= layer
        written |= overriding
        special = {
            **release.facts,
            "inventory_hostname": name,
            "inventory_hostname_short": name.partition(".")[0],
            "group_names": own_groups,
            "groups": groups,
            "hostvars": hostvars,
        }
        hostvars[name] = Variables(written, special)
        hosts[name] = Host(
            name,
            own_groups,
            hostvars[name],
            own_plays,
            from_inventory,
            overriding,
            name in within_limit,
            controller_names,
        )
    return hosts


def controller_of(hosts: Sequence[Host], plays: Sequence[Play]) -> Host:
    """Return the machine on which Ansible runs, with the plays that name it. `hosts` must not be empty."""
    first = hosts[0]
    patterns = HostPatterns(first.variables["groups"])
    own_plays = []
    written: dict[str, Any] = {}
    for play in plays:
        terms = _terms(play, patterns, first.overriding)
        if {*terms, *patterns.select(terms)} & set(first.controller_names):
            own_plays.append(play)
            written |= play.defaults | play.variables
    special = {name: first.variables[name] for name in ("groups", "hostvars")}
    variables = Variables({**written, **first.overriding}, special)
    return Host("localhost", [], variables, own_plays, {}, first.overriding, True, first.controller_names)


def hosts_of_play(play: Play, patterns: HostPatterns, extra: Mapping[str, Any] | None = None) -> set[str]:
    """Return the hosts that a play may have. A part of its pattern that cannot be resolved excludes none."""
    terms = []
    for term in _terms(play, patterns, extra):
        if UNKNOWN not in term:
            terms.append(term)
        elif term[0] not in "!&":
            terms.append("all")
    return patterns.select(terms)


def _terms(play: Play, patterns: HostPatterns, extra: Mapping[str, Any] | None = None) -> list[str]:
    pattern = Variables({**play.variables, **(extra or {})}, {"groups": patterns.groups}).resolve(play.hosts)
    texts = [UNKNOWN if "{%" in text else text for _path, text in leaves(pattern)]
    return patterns.terms(texts)


def one_of_each_kind(hosts: Sequence[Host]) -> dict[Host, Host]:
    """Return for each host the first one with the same groups and plays, which stands for its tasks."""
    first: dict[object, Host] = {}
    return {host: first.setdefault((tuple(host.groups), tuple(host.plays)), host) for host in hosts}


def cut_down(hosts: Sequence[Host], per_group: int) -> list[Host]:
    """Return the first hosts of each group, and those that a play names, in the inventory's order.

    Small groups choose first, and their hosts count for the larger ones. So a group has more than `per_group`
    hosts only if other groups need them.
    """
    groups: dict[str, list[Host]] = {}
    for host in hosts:
        for group in host.groups or ["ungrouped"]:
            groups.setdefault(group, []).append(host)
    plays = {play for host in hosts for play in host.plays}
    named = {term for play in plays for term in _terms(play, HostPatterns({}))}
    chosen = {host for host in hosts if host.name in named}
    for members in sorted(groups.values(), key=len):
        missing = per_group - len(chosen.intersection(members))
        chosen.update([host for host in members if host not in chosen][: max(missing, 0)])
    return [host for host in hosts if host in chosen]
