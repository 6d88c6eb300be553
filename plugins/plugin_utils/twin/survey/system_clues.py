# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out which distributions a site runs, from its inventory, its tasks and its machines for trials. Pure.

The hosts must have been described without facts of a distribution, which would choose that one's tasks.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from .distribution import OS_FAMILIES, Distributions, Mention, parse_distribution
from .hosts import Host, one_of_each_kind
from .plays import Task

MODULE_FAMILIES = {
    "apt": "Debian", "dnf": "RedHat", "dnf5": "RedHat", "yum": "RedHat", "yum_repository": "RedHat",
    "zypper": "Suse", "pacman": "Archlinux",
}  # fmt: skip
LOGIN_VARIABLES = ("ansible_user", "ansible_ssh_user")
SYSTEM_VARIABLES = ("os", "os_image", "distro", "distribution", "box", "vm_image", "vm_template")
CLOUD_LOGINS = {"ubuntu": "Ubuntu", **dict.fromkeys(("rocky", "almalinux", "centos"), OS_FAMILIES["RedHat"])}
"""The system that the user of a cloud image shows. Sites keep the name when they leave CentOS."""
# A name such as oracle1 or rocky2 may only count hosts.
_SYSTEM_IN_NAME = re.compile(r"(?<![a-z])(ubuntu-?\d\d\.?04|debian-?1[1-3]|rhel-?(8|9|10))(?!\d)")
_FAMILY_TEST = re.compile(r"os_family\W+(lower\W+)?debian", re.IGNORECASE)


def site_distributions(hosts: Sequence[Host], trials: Sequence[Mention]) -> Distributions:
    """Return what the played hosts may run.

    The inventory describes the real hosts, so it goes before the `trials`. Of either, only systems remain
    whose package manager the tasks use.
    """
    played = [host for host in hosts if host.plays]
    kinds = list(dict.fromkeys(one_of_each_kind(played).values()))
    of_inventory = [mention for host in played for mention in _named_by_inventory(host)]
    mentions = _with_versions(of_inventory, trials) or trials
    return Distributions(_fitting(mentions, _needed_families(kinds)), _suspected(kinds))


def _named_by_inventory(host: Host) -> Iterator[Mention]:
    given = {name: value for name, value in host.from_inventory.items() if isinstance(value, str)}
    if in_name := _SYSTEM_IN_NAME.search(host.name):
        yield Mention(in_name[0], f"the name {host.name}")
    for name in SYSTEM_VARIABLES:
        if name not in host.overriding and parse_distribution(given.get(name, "")):
            yield Mention(given[name], f"{name} of {host.name}")
    for name in LOGIN_VARIABLES:
        if name not in host.overriding and given.get(name) in CLOUD_LOGINS:
            yield Mention(CLOUD_LOGINS[given[name]], f"{name} of {host.name}")


def _with_versions(mentions: Sequence[Mention], trials: Sequence[Mention]) -> list[Mention]:
    """Replace each mention without a version by those that say the same more exactly."""
    completed: list[Mention] = []
    for mention in {mention.title: mention for mention in reversed(mentions)}.values():
        exact = _more_exact(mention, mentions) or _more_exact(mention, trials)
        completed += exact or [mention]
    return completed


def _more_exact(vague: Mention, mentions: Sequence[Mention]) -> list[Mention]:
    if vague.distribution is None:
        return [
            mention for mention in mentions if mention.distribution and mention.os_family == vague.os_family
        ]
    return [mention for mention in mentions if mention.title.startswith(f"{vague.title} ")]


def _needed_families(hosts: Sequence[Host]) -> dict[str, str]:
    """Return the first place that cannot do without each of Ansible's families of systems."""
    places: dict[str, str] = {}
    for host in hosts:
        for task in host.tasks:
            family = MODULE_FAMILIES.get(task.short_module)
            if family and not task.is_delegated and not task.is_handler and host.must_succeed(task):
                places.setdefault(family, f"{task.short_module} in {task.place}")
    return places


def _fitting(mentions: Sequence[Mention], needed: dict[str, str]) -> Sequence[Mention]:
    """Drop the systems that cannot run the tasks, and add the families that nothing else names."""
    if not needed:
        return mentions
    fitting = [mention for mention in mentions if mention.os_family in (*needed, "")]
    if list(needed) == ["Debian"]:
        return fitting
    named = {mention.os_family for mention in fitting}
    others = [Mention(OS_FAMILIES[family], place) for family, place in needed.items() if family not in named]
    return [*fitting, *others]


def _suspected(hosts: Sequence[Host]) -> Mention | None:
    """Return the first mention of Ubuntu in a role that does not provide for Debian by name too."""
    tasks = [task for host in hosts for task in host.tasks]
    portable_roles = {task.role for task in tasks if "Debian" in _named_by_conditions(task)}
    for task in tasks:
        is_source = task.module == "apt_repository" and "ubuntu" in str(task.arguments.get("repo"))
        if task.role not in portable_roles and (is_source or "Ubuntu" in _named_by_conditions(task)):
            return Mention("Ubuntu", task.place)
    return None


def _named_by_conditions(task: Task) -> set[str]:
    """Return the distributions that a task's conditions compare the facts with."""
    texts = [text for text in map(str, task.conditions) if "distribution" in text]
    words = re.findall("[a-z]+", _FAMILY_TEST.sub("", " ".join(texts)).lower())
    return {found.family for found in map(parse_distribution, set(words)) if found}
