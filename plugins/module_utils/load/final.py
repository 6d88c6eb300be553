# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read everything that a run wrote. Each read is repeated until it is answered."""

from __future__ import annotations

import asyncio
from itertools import count
from typing import Any

from .clients import Group, Outcome
from .engine import Engine
from .schedule import NS, Op

WORKERS = 8
PAUSE_S = 0.1
NOTHING: dict[str, Any] = {"keys": 0, "read": 0, "unread": []}


def failover_spec(clients: list[dict[str, Any]], with_options: bool) -> dict[str, Any]:
    """Return the client group for the final read: the leader's, the failover group, or one over all nodes.

    The last has the first group's options if `with_options`, since they may say where the data is.
    """
    for spec in sorted(clients, key=lambda spec: not spec.get("follows_leader")):
        if not spec["pinned"]:
            return spec
    endpoints = {name: address for spec in clients for name, address in spec["endpoints"].items()}
    options = clients[0]["options"] if with_options else {}
    return {"name": "failover", "pinned": False, "endpoints": endpoints, "options": options}


class FinalRead:
    """Reads every key; each attempt is an operation of its own in the history, with phase `final`.

    A workload may name the client group that reads, and repeat a read until it is complete.
    """

    def __init__(self, engine: Engine, first_number: int) -> None:
        with_options = getattr(engine.module, "OPTIONS_IN_FINAL_READ", False)
        spec = failover_spec(engine.program["clients"], with_options)
        self._engine, self._numbers = engine, count(first_number)
        self._group: Group = engine.groups.get(spec["name"]) or engine.add_group(spec)
        self._group.end_load()
        self._todo = engine.workload.final_reads()
        self._deadline_ns = engine.now_ns() + int(engine.program["final_read_timeout_s"] * NS)
        self._unread: list[str] = []

    async def run(self) -> dict[str, Any]:
        """Return how many keys there were, how many were read, and which were not."""
        keys = len(self._todo)
        self._todo.reverse()
        await asyncio.gather(*(self._work() for _ in range(WORKERS)))
        return {"keys": keys, "read": keys - len(self._unread), "unread": sorted(self._unread)}

    async def _work(self) -> None:
        while self._todo:
            f, key, *client = self._todo.pop()
            group = self._engine.groups[client[0]] if client else self._group
            if not await self._read(f, key, group):
                self._unread.append(f"{key} ({client[0]})" if client else key)

    async def _read(self, f: str, key: str, group: Group) -> bool:
        workload = self._engine.workload
        while self._engine.now_ns() < self._deadline_ns:
            answered = (await attempt(self._engine, next(self._numbers), f, key, group, "final")).type == "ok"
            if answered and workload.is_read(f, key, group.name):
                return True
            if not (answered and workload.drains):
                await asyncio.sleep(PAUSE_S)
        return False


async def attempt(engine: Engine, number: int, f: str, key: str, group: Group, phase: str) -> Outcome:
    """Send one read after the end of the load, and record it."""
    op = Op(number, engine.now_ns(), group.name, f, key)
    f, value = engine.workload.prepare_final(number, f, key, group.name)
    flight = engine.begin(op, group.take(), f, value, phase)
    engine.recorder.flush()
    flight.task = asyncio.ensure_future(engine.execute(flight))
    return await flight.task
