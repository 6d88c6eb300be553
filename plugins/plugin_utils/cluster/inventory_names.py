# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which names of a user's inventory fit into `cluster.yml`. Plugins generate any names. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...module_utils.mistake import Mistake
from ...module_utils.values import parse_group_name, parse_node_name, quoted
from ...module_utils.words import listed

MAX_SHOWN = 3


def is_group_name(name: str) -> bool:
    """Return whether `cluster.yml` can list a group."""
    try:
        parse_group_name(name)
    except Mistake:
        return False
    return True


def usable_groups(names: Iterable[str]) -> list[str]:
    """Return the groups that `cluster.yml` can list. The user's Ansible still has the others."""
    return list(filter(is_group_name, names))


def group_warnings(names: Iterable[str]) -> Iterator[str]:
    """Yield a warning if `cluster.yml` cannot list some of these groups."""
    unusable = [quoted(name) for name in dict.fromkeys(names) if not is_group_name(name)]
    if len(unusable) > MAX_SHOWN + 1:
        unusable[MAX_SHOWN:] = [f"{len(unusable) - MAX_SHOWN} more"]
    if unusable:
        yield (
            f"No tier or scenario can name {listed(unusable)}, as cluster.yml takes only groups with "
            "letters, digits, dots, hyphens and underscores. Your playbooks still get all groups."
        )


def host_name_problem(name: str) -> Mistake | None:
    """Return why `cluster.yml` cannot list a host, as a mistake in the inventory; None if it can."""
    try:
        parse_node_name(name)
    except Mistake as mistake:
        return Mistake(
            "--inventory", given=f"the host {quoted(name)}", allowed=mistake.allowed, advice="rename it there"
        )
    return None
