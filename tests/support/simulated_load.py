# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load on an in-process etcd without real time: requests overlap at random, and some get no answer."""

from __future__ import annotations

import asyncio
import json
import random
from itertools import count
from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client
from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import Choice
from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import NoAnswer

etcd = load_client(Path(__file__).parents[2] / "roles/etcd/files/client.py")
NODES = {"n1": "192.0.2.1", "n2": "192.0.2.2", "n3": "192.0.2.3"}
CLIENTS = 6


class Client(etcd.Client):
    """A client of an in-process etcd. A share of its requests is refused, or gets no answer."""

    def __init__(self, store: Any, rng: random.Random, doubtful: float) -> None:
        super().__init__(NODES, 1.0, {})
        self._store, self._rng, self._doubtful = store, rng, doubtful

    async def exchange(self, node, method, path, body=None, query=None, until_s=None):
        await self._pause()
        fate = self._rng.random() / self._doubtful if self._doubtful else 1.0
        if fate < 0.3:
            raise NoAnswer("refused")
        answer = asyncio.ensure_future(self._answer(path, body))
        if fate < 0.6:
            raise NoAnswer("timeout")  # before it takes effect
        text = await answer
        await self._pause()
        if fate < 1.0:
            raise NoAnswer("timeout")
        return 200, text

    async def _answer(self, path: str, body: Any) -> str:
        await self._pause()
        return json.dumps(await self._store.ask(path, body, 1.0, True))

    async def _pause(self) -> None:
        for _ in range(self._rng.randrange(6)):
            await asyncio.sleep(0)


class Load:
    """Runs a workload and records its history, as the engine does."""

    def __init__(self, workload: Workload, store: Any, seed: int, doubtful: float) -> None:
        self._workload, self._rng = workload, random.Random(seed)
        self._clients = [Client(store, self._rng, doubtful) for _ in range(CLIENTS)]
        self._numbers, self._clock, self.history = count(), count(), []  # type: Any, Any, list[Operation]

    async def run(self, operations: int, keys: int) -> list[Operation]:
        """Send operations with all clients at once, then read everything; return the history."""
        choice = Choice(dict(self._workload.mix), "mix")
        self._workload.start(keys)

        async def work(client: Client) -> None:
            while (number := next(self._numbers)) < operations:
                f, key = choice.draw(self._rng), f"r0-{self._rng.randrange(keys)}"
                f, key, value = self._workload.choose(number, f, key, "any")
                self._workload.keys[key] = None
                await self._do(client, number, key, f, value, "main")

        await asyncio.gather(*map(work, self._clients))
        todo = self._workload.final_reads()

        async def read(client: Client) -> None:
            while todo:
                f, key = todo.pop()
                while True:
                    number = next(self._numbers)
                    asked = self._workload.prepare_final(number, f, key, "any")
                    done = await self._do(client, number, key, *asked, "final")
                    if done == "ok" and self._workload.is_read(f, key, "any"):
                        break

        await asyncio.gather(*map(read, self._clients))
        return self.history

    async def _do(self, client: Client, number: int, key: str, f: str, value: Any, phase: str) -> str:
        start = next(self._clock)
        done = await client.invoke(f, f"run/{key}", value)
        answered = self._workload.answers(done.type, done.error)
        value = json.loads(
            json.dumps(done.value if answered and f in self._workload.returns_value else value)
        )
        self._workload.observe(f, key, value, done.type)
        self.history.append(
            Operation("o-0", number, 0, "any", f, key, value, start, next(self._clock), start, done.node,
                      done.type, done.error, phase, answered and done.type == "fail")
        )  # fmt: skip
        return done.type


def history_of(workload: Workload, store: Any, seed: int = 1, doubtful: float = 0.0) -> list[Operation]:
    """Return the history that a workload leaves on a store; a share of the requests is `doubtful`."""
    return asyncio.run(Load(workload, store, seed, doubtful).run(operations=300, keys=3))
