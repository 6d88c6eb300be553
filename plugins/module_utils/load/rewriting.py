# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write to the load's keys again after the faults, through every node that owes writes.

These writes are part of the history, in a phase of their own.
"""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable
from typing import Any, NamedTuple, Optional

from ..workload import REWRITE
from .clients import Group
from .duties import Role, is_standby, owes_writes
from .engine import Engine
from .final import send
from .probes import Probes, error_of
from .retrying import Retrying

MAX_KEYS = 100


class Write(NamedTuple):
    """A task: a write through one node to any key, or to one key through any node."""

    node: Optional[str] = None
    key: Optional[str] = None


def keys_to_rewrite(engine: Engine) -> list[str]:
    """Return the keys for which the load's clients have a write; a sample if there are many.

    Keys with an unanswered write come first, as a lock that the write held may never have been released.
    """
    operations = {f for _client, f in engine.facts.succeeded}
    keys = []
    for key in engine.workload.keys:
        write = engine.workload.rewrite(0, key)
        if write and write[0] in operations:
            keys.append(key)
    suspects = _spread([key for key in keys if key in engine.facts.unanswered_keys], MAX_KEYS * 3 // 4)
    others = [key for key in keys if key not in suspects]
    return suspects + _spread(others, MAX_KEYS - len(suspects))


def _spread(keys: list[str], limit: int) -> list[str]:
    """Return at most `limit` keys, at even distances."""
    if len(keys) <= limit:
        return keys
    return [keys[place * len(keys) // limit] for place in range(limit)]


class Rewriting(Retrying[Write]):
    """Writes until every key has taken a write, and every node that owes writes has accepted one.

    The two are separate tasks, so that a locked key is not blamed on a node, nor a refusing node on a key:
    a node retries with a key that has taken a write, and a key through a node that has accepted one.
    Roles are asked before each sweep. If no node is known to owe writes, `find_writer` names one.
    """

    def __init__(
        self,
        engine: Engine,
        probes: Probes,
        nodes: list[str],
        keys: list[str],
        find_writer: Callable[[], Awaitable[str]],
    ) -> None:
        super().__init__(engine)
        self.touched: dict[str, None] = {}
        """The keys that may have changed."""
        self._probes = probes
        self._nodes = nodes
        self._keys = keys
        self._find_writer = find_writer
        self._roles: dict[str, Role] = {}
        self._owing: list[str] = []
        self._writers: list[str] = []
        """The nodes that get the writes of this sweep."""
        self._written: list[str] = []
        self._accepted: set[str] = set()
        self._errors: dict[Write, str] = {}
        self._turn = 0
        self._groups: dict[str, Group] = {}
        self._locks: defaultdict[str, asyncio.Lock] = defaultdict(asyncio.Lock)

    async def run(self, deadline_s: float) -> dict[str, Any]:
        """Return which keys took no write, which nodes refused, and which were not checked."""
        failed = await self.retry(deadline_s)
        refusing = {task.node: self._errors[task] for task in failed if task.node and self._written}
        locked = [task for task in failed if task.key or not self._written]
        baseline = self._probes.baseline
        report: dict[str, Any] = {
            "keys": len(self._keys),
            "open": len(self._keys) - len(self._written),
            "through": sorted(self._accepted) or self._writers,
            "refusing": refusing,
            "unchecked": [
                node
                for node, role in self._roles.items()
                if node not in self._accepted
                and Write(node=node) not in failed
                and not is_standby(baseline.writers, role)
            ],
        }
        if locked:
            example = next(key for key in (locked[-1].key, *self._open_keys()) if key)
            refused = sum(Write(key=key) in self._errors for key in self._open_keys())
            report["locked"] = {"keys": refused, "example": example, "error": self._errors[locked[-1]]}
        return report

    def is_done(self) -> bool:
        """Return whether all keys and all nodes have taken a write."""
        return not self._open_keys() and self._accepted.issuperset(self._owing)

    async def open_tasks(self, is_late: bool) -> list[Write]:
        """Choose the nodes by their present roles, and return the open tasks."""
        baseline = self._probes.baseline
        self._roles = await self._probes.roles(self._nodes)
        self._owing = [
            node
            for node, role in self._roles.items()
            if owes_writes(baseline.habits, baseline.writers, node, role)
        ]
        if self._has_deposed_leader() and not is_late:
            return []
        self._writers = self._owing or [await self._find_writer()]
        nodes = [Write(node=node) for node in self._owing if node not in self._accepted]
        return nodes + [Write(key=key) for key in self._open_keys()]

    async def attempt(self, task: Write) -> bool:
        """Send one write."""
        self._turn += 1
        proven = [node for node in self._writers if node in self._accepted]
        if task.node:
            node = task.node
            first_keys = [] if task in self._errors else self._open_keys()
            keys = first_keys or self._written or self._keys
            key = keys[self._turn % len(keys)]
        else:
            nodes = proven or self._writers
            node = nodes[self._turn % len(nodes)]
            key = str(task.key)
        async with self._locks[key]:
            if task.key in self._written:
                return True
            return await self._write(node, key)

    def _open_keys(self) -> list[str]:
        return [key for key in self._keys if key not in self._written]

    def _has_deposed_leader(self) -> bool:
        """Return whether there are more leaders than before: one of them may discard what it accepts."""
        before = sum(habits.role is True for habits in self._probes.baseline.habits.values())
        return list(self._roles.values()).count(True) > max(before, 1)

    async def _write(self, node: str, key: str) -> bool:
        number = self._engine.next_number()
        f, value = self._engine.workload.rewrite(number, key)
        outcome = await send(self._engine, number, f, key, value, self._group(node, f), REWRITE)
        if outcome.type != "fail":
            self.touched[key] = None
        if outcome.type != "ok":
            self._errors[Write(node=node)] = error_of(outcome)
            self._errors[Write(key=key)] = error_of(outcome)
            return False
        self._accepted.add(node)
        if key not in self._written:
            self._written.append(key)
        return True

    def _group(self, node: str, f: str) -> Group:
        """Return new clients of a node; those of the load may hold connections that a fault has broken."""
        if node not in self._groups:
            spec = {
                "name": f"{REWRITE}-{node}",
                "pinned": True,
                "endpoints": {node: self._probes.addresses[node]},
                "options": self._probes.write_options(node, f),
            }
            self._groups[node] = self._engine.add_group(spec)
        return self._groups[node]
