# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The final read of a system whose nodes may lag: read every key on every node until they agree."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from itertools import count
from typing import Any, Optional

from ..workload import CONVERGE, EVENTUAL, OVERDUE
from .engine import Engine
from .final import WORKERS, attempt
from .schedule import NS

FIRST_PAUSE_S = 0.1
PAUSE_S = 0.5
QUIET_S = 2.0
"""Under `eventual`, the least time for which agreeing nodes must not change: a duplicate may come late."""
ARRIVING_SHARE = 0.5
"""Writes are still arriving if a key changed in this last share of the time for the final read."""
OVERDUE_S = 10.0
"""Time limit of the last sweep, which starts when the time for the final read is up."""


def replica_specs(clients: list[dict[str, Any]], replicas: dict[str, str]) -> list[dict[str, Any]]:
    """Return a client group for each node, with the options of the group that reached it during the load."""
    ordered = sorted(clients, key=lambda spec: not spec["pinned"])
    specs = []
    for name, address in replicas.items():
        options = next((spec for spec in ordered if name in spec["endpoints"]), ordered[0]).get("options")
        specs.append({"name": name, "pinned": True, "endpoints": {name: address}, "options": options})
    return specs


def catch_up_s(program: dict[str, Any]) -> float:
    """Return for how long nodes that answer may lag: the time for the final read, without that for a step."""
    return float(program["final_read_timeout_s"] - (program.get("step_s") or 0))


class Convergence:
    """Sweeps over all keys until the nodes agree on all of them; a round reads one key on every node at once.

    Agreement on one key may be chance, so every sweep reads all keys. When the time is up, the keys on which
    the nodes still differ get a last round, in phase `overdue`.
    """

    def __init__(self, engine: Engine, keys: Iterable[str]) -> None:
        specs = replica_specs(engine.program["clients"], engine.program["replicas"])
        self._engine = engine
        self._groups = [engine.groups.get(spec["name"]) or engine.add_group(spec) for spec in specs]
        self._silent = {key: list(engine.program["replicas"]) for key in keys}
        """For each key, the nodes that did not answer its last round."""
        self._behind: set[str] = set()
        self._held: dict[tuple[str, str], Any] = {}
        self._changed_ns: Optional[int] = None
        """When a node last returned something else for a key than before."""

    async def run(self) -> dict[str, Any]:
        """Return how many keys there were, how many every node returned, and which are missing."""
        program = self._engine.program
        timeout_s, deadline_ns = catch_up_s(program), self._in(program["final_read_timeout_s"])
        if program.get("step_s"):
            await self._await_answers(deadline_ns)
            deadline_ns = min(deadline_ns, self._in(timeout_s))
        await self._settle(deadline_ns)
        return await self._conclude(deadline_ns)

    async def run_again(self) -> dict[str, Any]:
        """Like `run`, for keys that were written again after it. This has no quiet period, and is quick."""
        deadline_ns = self._in(catch_up_s(self._engine.program))
        for number in count(1):
            await self._sweep(self._silent, CONVERGE, deadline_ns)
            if self.is_settled or self._engine.now_ns() >= deadline_ns:
                break
            await asyncio.sleep(min(number * FIRST_PAUSE_S, PAUSE_S))
        return await self._conclude(deadline_ns)

    @property
    def is_settled(self) -> bool:
        """Whether all nodes answered the last round of every key, and agreed."""
        return not self._behind and not any(self._silent.values())

    async def _conclude(self, deadline_ns: int) -> dict[str, Any]:
        timeout_s = catch_up_s(self._engine.program)
        await self._sweep(sorted(self._behind), OVERDUE, self._in(OVERDUE_S))
        unread = sorted(f"{key} ({', '.join(nodes)})" for key, nodes in self._silent.items() if nodes)
        final = {"keys": len(self._silent), "read": len(self._silent) - len(unread), "unread": unread}
        if unread:
            final["silent_nodes"] = sorted({node for nodes in self._silent.values() for node in nodes})
        is_arriving = self._behind and self._changed_since(deadline_ns - int(ARRIVING_SHARE * timeout_s * NS))
        return {**final, "still_arriving": True} if is_arriving else final

    async def _await_answers(self, deadline_ns: int) -> None:
        """Wait until every node answers again after an outage."""
        first = list(self._silent)[:1]
        while any(self._silent[key] for key in first) and self._engine.now_ns() < deadline_ns:
            await self._sweep(first, CONVERGE, deadline_ns)
            await asyncio.sleep(PAUSE_S)

    async def _settle(self, deadline_ns: int) -> None:
        """Sweep until the nodes agree; under `eventual`, until they also stay unchanged for a while."""
        engine, began_ns, agreed_ns = self._engine, self._engine.now_ns(), None
        while engine.now_ns() < deadline_ns:
            await self._sweep(self._silent, CONVERGE, deadline_ns)
            if not self.is_settled:
                agreed_ns, pause_s = None, PAUSE_S
            elif engine.workload.promise != EVENTUAL or (agreed_ns and not self._changed_since(agreed_ns)):
                return
            else:  # a system that took long to deliver may take as long to deliver again
                agreed_ns = engine.now_ns()
                left_s = (deadline_ns - agreed_ns) / NS
                pause_s = min(max(QUIET_S, (agreed_ns - began_ns) / NS), left_s / 2)
            await asyncio.sleep(pause_s)

    def _changed_since(self, instant_ns: int) -> bool:
        return self._changed_ns is not None and self._changed_ns > instant_ns

    def _in(self, seconds: float) -> int:
        return self._engine.now_ns() + int(seconds * NS)

    async def _sweep(self, keys: Iterable[str], phase: str, deadline_ns: int) -> None:
        todo = list(keys)

        async def work() -> None:
            while todo and self._engine.now_ns() < deadline_ns:
                await self._round(todo.pop(), phase)

        await asyncio.gather(*(work() for _ in range(WORKERS)))

    async def _round(self, key: str, phase: str) -> None:
        engine, f = self._engine, self._engine.workload.final_read
        outcomes = await asyncio.gather(*(attempt(engine, f, key, group, phase) for group in self._groups))
        self._silent[key] = [group.name for group, one in zip(self._groups, outcomes) if one.type != "ok"]
        for group, one in zip(self._groups, outcomes):
            if one.type == "ok":
                self._note(key, group.name, one.value)
        if self._silent[key] or engine.workload.has_converged(key, [one.value for one in outcomes]):
            self._behind.discard(key)
        else:
            self._behind.add(key)

    def _note(self, key: str, node: str, value: Any) -> None:
        size = len(value) if isinstance(value, list) else value  # elements may come in any order
        if self._held.setdefault((key, node), size) != size:
            self._held[key, node], self._changed_ns = size, self._engine.now_ns()
