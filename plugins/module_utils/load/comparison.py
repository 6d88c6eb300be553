# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare the load's keys between the replicas after the faults. These reads are not part of the history."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping
from typing import Any

from ..difference import Difference, difference
from .client_variables import without_values
from .duties import duties
from .engine import Engine
from .probes import Probes, error_of
from .retrying import Retrying


class Comparison(Retrying[str]):
    """Reads each key on all replicas at once, until they return the same.

    Replicas are compared with each other, and not with the final read: a write without an answer may
    take effect at any time. Whether the common value is right is for the checkers to say.
    """

    def __init__(self, engine: Engine, probes: Probes, replicas: list[str], keys: Iterable[str]) -> None:
        super().__init__(engine)
        self._probes = probes
        self._replicas = replicas
        self._serving = replicas
        self._leaders: list[str] = []
        self._open = dict.fromkeys(keys)
        self._key_count = len(self._open)
        self._differing: dict[str, dict[str, Difference]] = {}
        """For each open key, the nodes that returned something else than the others in its last round."""
        self._errors: dict[str, dict[str, str]] = {}
        """For each open key, the nodes that did not answer its last round."""

    async def run(self, deadline_s: float) -> dict[str, Any]:
        """Return the number of keys, of those that were not agreed on, and the nodes that are the cause."""
        failed = await self.retry(deadline_s)
        differing = {node for key in failed for node in self._differing[key]}
        silent = {node: key for key in failed for node in self._errors[key]}
        return {
            "keys": self._key_count,
            "open": len(self._open),
            "differing": {node: self._differences_of(node) for node in sorted(differing)},
            "silent": {
                node: {
                    "keys": self._count(node, self._errors),
                    "example": key,
                    "error": self._errors[key][node],
                }
                for node, key in silent.items()
            },
        }

    def is_done(self) -> bool:
        """Return whether the replicas have agreed on all keys."""
        return not self._open

    async def open_tasks(self, is_late: bool) -> list[str]:
        """Leave out the nodes whose present role serves no reads, and return the open keys."""
        roles = await self._probes.roles(self._replicas)
        habits = self._probes.baseline.habits
        self._serving = [node for node, role in roles.items() if duties(habits, node, role).serves]
        self._leaders = [node for node, role in roles.items() if role]
        return list(self._open)

    async def attempt(self, task: str) -> bool:
        """Read one key on all replicas."""
        key = self._engine.namespace + task
        outcomes = await asyncio.gather(*(self._probes.read(node, key) for node in self._serving))
        reads = dict(zip(self._serving, outcomes))
        values = {node: read.value for node, read in reads.items() if read.type == "ok"}
        self._errors[task] = {node: error_of(read) for node, read in reads.items() if node not in values}
        self._differing[task] = self._outliers(task, values)
        if self._errors[task] or self._differing[task]:
            return False
        del self._open[task]
        return True

    def _differences_of(self, node: str) -> dict[str, Any]:
        """Return on how many keys a node differs, the worst of them, and how it differs there."""
        by_key = {key: nodes[node] for key, nodes in self._differing.items() if node in nodes}
        worst = max(by_key, key=lambda key: by_key[key].size)
        return {"keys": len(by_key), "example": worst, "difference": without_values(by_key[worst].words)}

    def _count(self, node: str, nodes_by_key: Mapping[str, Iterable[str]]) -> int:
        return sum(node in nodes for nodes in nodes_by_key.values())

    def _outliers(self, key: str, values: Mapping[str, Any]) -> dict[str, Difference]:
        """Return how nodes differ from the leader, or else from the largest group that agrees."""
        sides: list[list[str]] = []
        for node, value in values.items():
            side = next((side for side in sides if self._agree(key, values[side[0]], value)), None)
            if side is None:
                sides.append([node])
            else:
                side.append(node)
        sides.sort(key=lambda side: (any(node in self._leaders for node in side), len(side)), reverse=True)
        return {node: difference(values[node], values[sides[0][0]]) for side in sides[1:] for node in side}

    def _agree(self, key: str, value: Any, other: Any) -> bool:
        try:
            return bool(value == other or self._engine.workload.has_converged(key, [value, other]))
        except (TypeError, ValueError):  # a value of the wrong type
            return False
