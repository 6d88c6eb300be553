# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Types for mapping Chaos Toolkit activities: the start and end of a fault, and the hosts."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from ...module_utils.mistake import Mistake

Params = dict[str, Any]
CLEAN_SHUTDOWN = "a clean shutdown has no counterpart"


class Unmapped(Exception):
    """Part of an activity has no counterpart: where (such as `provider.func`), and why."""

    def __init__(self, where: str, why: str):
        super().__init__(why)
        self.where, self.why = where, why


@dataclass(frozen=True)
class Origin:
    """The place of an activity in its experiment, its name, and its function or program."""

    where: str
    name: str = ""
    function: str = ""

    def remark(self, key: str, text: str) -> Mistake:
        """Return an error or a warning about the activity, or about one of its keys."""
        function = f" (in {self.function})" if self.function else ""
        return Mistake(key, f"{text}{function}").under(self.where)


@dataclass(frozen=True)
class Begin:
    """The start of a fault; `undo` identifies it for the activity that ends it."""

    condition: Params
    undo: tuple[str, ...] = ()
    # Seconds after which it ends by itself, or 0.
    lasts_s: float = 0
    # Whether the action fails while the same fault is active.
    exclusive: bool = False
    # How the fault differs from the action, if it does.
    differs: str = ""
    # For a partition, the group whose nodes run the action.
    side: str = ""

    @property
    def nodes(self) -> list[str]:
        """The nodes that the action names; none if they are drawn at random."""
        nodes = self.condition["groups"][self.side] if self.side else self.condition["nodes"]
        return nodes if isinstance(nodes, list) else []

    def on(self, nodes: list[str]) -> Begin:
        """Return the same fault on other nodes."""
        where = {"groups": {**self.condition["groups"], self.side: nodes}} if self.side else {"nodes": nodes}
        return replace(self, condition={**self.condition, **where})


@dataclass(frozen=True)
class End:
    """The end of the faults whose `undo` starts with these words, on some nodes or else on all."""

    undo: tuple[str, ...]
    nodes: Sequence[str] = ()
    # What starts on those of the nodes that have no such fault.
    otherwise: Begin | None = None
    # Whether it ends only one of several such faults on each node.
    only_first: bool = False


@dataclass
class Surroundings:
    """The hosts and proxies that an activity can refer to."""

    nodes: Mapping[str, str]
    observers: list[str]
    # Nodes for commands without ssh.
    command_nodes: list[str] = field(default_factory=list)
    # The floating addresses, which belong to no node.
    floating_addresses: list[str] = field(default_factory=list)
    # By node, the addresses of its other interfaces.
    further_addresses: Mapping[str, Sequence[str]] = field(default_factory=dict)
    # The node and port behind each proxy that the experiment created, as keys of a condition.
    proxies: dict[str, Params] = field(default_factory=dict)

    def node(self, given: object, where: str) -> str:
        """Return the node with this name or address; raises Unmapped."""
        for name, address in self.nodes.items():
            if given in (name, address, *self.further_addresses.get(name, ())):
                return name
        raise Unmapped(where, f"{given!r} is not a node of the cluster ({', '.join(self.nodes)})")


Activity = Begin | End | None
