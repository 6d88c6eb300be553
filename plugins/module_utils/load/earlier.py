# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the keys of earlier episodes again, each as the final read of its own episode did.

These reads are not part of the history. Only the answers that lack something are reported.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from typing import Any, Optional

from ..retention import Loss
from ..workload import Workload, workload_class
from .clients import Group, Outcome
from .convergence import ARRIVING_SHARE, OVERDUE_S, PAUSE_S, catch_up_s, replica_specs
from .engine import GRACE_S, Engine
from .final import WORKERS, failover_spec
from .schedule import NS

Answer = tuple[Optional[dict[str, Any]], Optional[Loss]]
"""The `answer` and the `loss` of a read."""


class Read:
    """One key and one client group. It is open until it has an `answer` that nothing can improve."""

    def __init__(self, source: dict[str, Any], key: str, workload: Workload, group: Group) -> None:
        self.source, self.key, self.workload, self.group = source, key, workload, group
        self.answer: Optional[dict[str, Any]] = None
        self.loss: Optional[Loss] = None

    @property
    def is_open(self) -> bool:
        """Whether it has no answer, or one from a node that may still catch up."""
        return self.answer is None or bool(self.loss and self.workload.terms().converges)

    @property
    def name(self) -> dict[str, str]:
        """What identifies its key in the report."""
        return {
            "episode": self.source["episode"],
            "workload": self.source["load"]["workload"],
            "key": self.key,
        }


class EarlierRead:
    """Sweeps over the open reads until there are none, or the time of a final read is up."""

    def __init__(self, engine: Engine, answers: Sequence[Answer] = ()) -> None:
        """Take over the `answers` of an earlier wait, if there was one."""
        self._engine, self._changed_ns = engine, 0
        self._reads = [read for source in engine.program["earlier"] for read in self._reads_of(source)]
        for read, (answer, loss) in zip(self._reads, answers):
            read.answer = answer
            read.loss = loss

    @property
    def answers(self) -> list[Answer]:
        """What each read has found."""
        return [(read.answer, read.loss) for read in self._reads]

    @property
    def is_open(self) -> bool:
        """Whether more time could improve an answer."""
        return bool(self._open())

    async def run(self) -> dict[str, Any]:
        """Return the number of reads, those without an answer, and the answers that lack something."""
        engine, timeout_ns = self._engine, int(catch_up_s(self._engine.program) * NS)
        deadline_ns = engine.now_ns() + timeout_ns
        await self._sweep(self._open(), deadline_ns)
        while self._open() and engine.now_ns() < deadline_ns:
            await asyncio.sleep(PAUSE_S)
            await self._sweep(self._open(), deadline_ns)
        behind = [read for read in self._open() if read.answer]
        for read in behind:  # only an answer from after the deadline counts against a node
            read.answer = None
        await self._sweep(behind, engine.now_ns() + int(OVERDUE_S * NS))
        return {
            "reads": len(self._reads),
            "unread": [read.name for read in self._reads if not read.answer],
            "lacking": [read.name | read.answer for read in self._reads if read.answer and read.loss],
            "still_arriving": self._changed_ns > deadline_ns - ARRIVING_SHARE * timeout_ns,
        }

    def _open(self) -> list[Read]:
        return [read for read in self._reads if read.is_open]

    def _reads_of(self, source: dict[str, Any]) -> Iterator[Read]:
        load = source["load"]
        workload = workload_class(load["workload"], load["system"]).promising(load.get("promise"))(0, 1)
        if workload.terms().converges:
            specs = replica_specs(load["clients"], load["replicas"])
        else:
            specs = [
                failover_spec(load["clients"], getattr(self._engine.module, "OPTIONS_IN_FINAL_READ", False))
            ]
        groups = [self._group(spec) for spec in specs]
        return (Read(source, key, workload, group) for key in source["keys"] for group in groups)

    def _group(self, spec: dict[str, Any]) -> Group:
        groups = self._engine.groups
        group = next((each for each in groups.values() if each.is_like(spec)), None)
        group = group or self._engine.add_group({**spec, "name": f"earlier-{len(groups)}"})
        group.end_load()
        return group

    async def _sweep(self, reads: Sequence[Read], deadline_ns: int) -> None:
        todo = list(reversed(reads))

        async def work() -> None:
            while todo and self._engine.now_ns() < deadline_ns:
                await self._attempt(todo.pop())

        await asyncio.gather(*(work() for _ in range(WORKERS)))

    async def _attempt(self, read: Read) -> None:
        engine, workload, before = self._engine, read.workload, read.loss
        f, value = workload.prepare_final(0, workload.final_read, read.key, read.group.name)
        read.answer, invoke_ns = None, engine.now_ns()
        try:
            outcome = await self._ask(read.group, f, read.source["namespace"] + read.key, value)
            if outcome.type != "ok":
                return
            read.loss = workload.retention.loss(read.source["keys"][read.key][1], outcome.value)
        except Exception:  # the user's client, or a value of the wrong type
            return
        times = {"invoke_ns": invoke_ns, "complete_ns": engine.now_ns()}
        read.answer = {"node": outcome.node, "value": outcome.value, **times}
        if before and before != read.loss:
            self._changed_ns = engine.now_ns()

    async def _ask(self, group: Group, f: str, key: str, value: Any) -> Outcome:
        """Send one operation; a client that hangs is not used again."""
        slot = group.take()
        call = asyncio.ensure_future(slot.client.invoke(f, key, value))
        try:
            await asyncio.wait([call], timeout=self._engine.timeout_ns / NS + GRACE_S)
        finally:
            hangs = call.cancel()
        if hangs:
            return Outcome("info", None, "timeout", None)
        group.give(slot, retired=False)
        outcome: Outcome = call.result()
        return outcome
