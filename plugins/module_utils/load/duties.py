# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a node must do after the faults, given what the nodes of its role did before them. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple, Optional

Role = Optional[bool]
"""Whether a node claims to be the leader; None if it does not say."""


class Habits(NamedTuple):
    """Whether a node in a role `serves` reads, and whether they show what the load wrote (`follows`)."""

    role: Role = None
    serves: bool = False
    follows: bool = False


def duties(before: Mapping[str, Habits], node: str, role: Role) -> Habits:
    """Return what a node owes in its present role.

    A node that has kept a known role owes what it did itself. Any other must serve reads only if all
    nodes of that role did, or all nodes if the role is new: the others may have been silent standbys.
    """
    if role is not None and before[node].role == role:
        return before[node]
    if role is None and before[node].serves and all(each.role is not None for each in before.values()):
        return before[node]  # no standby hid its role, so this node is none
    peers = [each for each in before.values() if each.role == role] or list(before.values())
    serves = all(each.serves for each in peers)
    follows = before[node].follows if role is None else all(each.follows for each in peers)
    return Habits(role, serves, serves and follows)


def owes_writes(before: Mapping[str, Habits], writers: Mapping[str, Role], node: str, role: Role) -> bool:
    """Return whether a node must take writes in its present role; `writers` did, each in its role then.

    A node that has kept a known role owes what it did itself. Any other must take writes only if all
    nodes of that role did, or all nodes if the role is new.
    """
    roles = {name: writers.get(name, habits.role) for name, habits in before.items()}
    if role is not None and roles[node] == role:
        return node in writers
    peers = [name for name in roles if roles[name] == role] or list(roles)
    return all(name in writers for name in peers)


def is_standby(writers: Mapping[str, Role], role: Role) -> bool:
    """Return whether a node is no leader in a system where only leaders took writes."""
    return role is False and set(writers.values()) == {True}
