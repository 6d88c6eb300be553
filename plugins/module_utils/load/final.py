# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read everything that a run wrote. Each read is repeated until it is answered."""

from __future__ import annotations

import asyncio
import math
from typing import Any

from .clients import Group, Outcome
from .engine import Engine
from .schedule import NS, Op

WORKERS = 8
MAX_WORKERS = 64
SLOW_READ_S = 0.1
PAUSE_S = 0.1
NOTHING: dict[str, Any] = {"keys": 0, "read": 0, "unread": []}

Read = tuple[str, ...]
"""An entry of `Workload.final_reads`."""


def workers_for(reads: int, timeout_s: float) -> int:
    """Return how many reads are under way at once, so that even slow ones end within the timeout."""
    return min(max(WORKERS, math.ceil(reads * SLOW_READ_S / max(timeout_s, 1.0))), MAX_WORKERS)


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

    def __init__(self, engine: Engine, reads: list[Read], timeout_s: float) -> None:
        with_options = getattr(engine.module, "OPTIONS_IN_FINAL_READ", False)
        spec = failover_spec(engine.program["clients"], with_options)
        self._engine = engine
        self._group: Group = engine.groups.get(spec["name"]) or engine.add_group(spec)
        self._group.end_load()
        self._todo = reads[::-1]
        self._deadline_ns = engine.now_ns() + int(timeout_s * NS)
        self._unread: list[Read] = []
        self._workers = workers_for(len(reads), timeout_s)

    async def run(self) -> list[Read]:
        """Return the reads that were not complete in time."""
        await asyncio.gather(*(self._work() for _ in range(self._workers)))
        return self._unread

    async def _work(self) -> None:
        while self._todo:
            read = self._todo.pop()
            f, key, *client = read
            group = self._engine.groups[client[0]] if client else self._group
            if not await self._read(f, key, group):
                self._unread.append(read)

    async def _read(self, f: str, key: str, group: Group) -> bool:
        workload = self._engine.workload
        while self._engine.now_ns() < self._deadline_ns:
            answered = (await attempt(self._engine, f, key, group, "final")).type == "ok"
            if answered and workload.is_read(f, key, group.name):
                return True
            if not (answered and workload._reads_on_at_once(key)):
                await asyncio.sleep(PAUSE_S)
        return False


async def attempt(engine: Engine, f: str, key: str, group: Group, phase: str) -> Outcome:
    """Send one read after the end of the load, and record it."""
    number = engine.next_number()
    f, value = engine.workload.prepare_final(number, f, key, group.name)
    return await send(engine, number, f, key, value, group, phase)


async def send(
    engine: Engine, number: int, f: str, key: str, value: Any, group: Group, phase: str
) -> Outcome:
    """Send one operation after the end of the load, and record it."""
    op = Op(number, engine.now_ns(), group.name, f, key)
    flight = engine.begin(op, group.take(), f, value, phase)
    engine.recorder.flush()
    flight.task = asyncio.ensure_future(engine.execute(flight))
    return await flight.task
