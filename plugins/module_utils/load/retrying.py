# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Repeat tasks until they succeed, and tell those that keep failing from those that ran out of time."""

from __future__ import annotations

import asyncio
import math
from collections import Counter
from collections.abc import Hashable
from itertools import count
from typing import Generic, TypeVar

from .engine import GRACE_S, Engine
from .final import WORKERS
from .schedule import NS

PAUSE_S = 0.1
LONGEST_PAUSE_S = 0.5
TASKS_PER_WORKER = 3
"""Each worker opens its own connections, so a short sweep has few workers."""
LEAST_WAIT_S = 5.0
"""The time that tasks get even if earlier stages have used up `recovery_wait`, unless that is shorter."""
LATE_SWEEPS = 3
LATE_SWEEP_S = 1.0
"""For how long a sweep after the deadline starts tasks."""

Task = TypeVar("Task", bound=Hashable)


def longest_overtime_s(operation_timeout_s: float) -> float:
    """Return for how long `Retrying.retry` may go on after `recovery_wait` has ended."""
    operation_s = operation_timeout_s + 3 * GRACE_S  # with the time to give up a client that hangs
    sweep_s = LONGEST_PAUSE_S + LATE_SWEEP_S + 3 * operation_s
    return LEAST_WAIT_S + (1 + LATE_SWEEPS) * sweep_s


class Retrying(Generic[Task]):
    """Sweeps over the open tasks until there are none, or the time is up.

    A few short sweeps follow the deadline. Only a task that fails in all of them has failed: any other
    may merely have been tried too early, too rarely, or not at all.
    """

    def __init__(self, engine: Engine) -> None:
        self._engine = engine

    async def open_tasks(self, is_late: bool) -> list[Task]:
        """Prepare a sweep and return its tasks, always in the same order."""
        raise NotImplementedError

    async def attempt(self, task: Task) -> bool:
        """Try a task once, and return whether it succeeded."""
        raise NotImplementedError

    def is_done(self) -> bool:
        """Return whether no task is open."""
        raise NotImplementedError

    async def retry(self, deadline_s: float) -> list[Task]:
        """Return the tasks that have failed."""
        least_s = min(self._engine.program["recovery"]["wait_s"], LEAST_WAIT_S)
        deadline_s = max(deadline_s, self._now_s() + least_s)
        for number in count(1):
            if self.is_done() or self._now_s() >= deadline_s:
                break
            tasks = await self.open_tasks(is_late=False)
            await self._sweep(tasks, min(WORKERS, math.ceil(len(tasks) / TASKS_PER_WORKER)), deadline_s)
            await self._pause(min(number * PAUSE_S, LONGEST_PAUSE_S))
        failures: Counter[Task] = Counter()
        for _sweep in range(LATE_SWEEPS):
            if self.is_done():
                break
            tasks = await self.open_tasks(is_late=True)
            failures.update(await self._sweep(tasks, WORKERS, self._now_s() + LATE_SWEEP_S))
            await self._pause(PAUSE_S)
        return [task for task, times in failures.items() if times == LATE_SWEEPS]

    def _now_s(self) -> float:
        return self._engine.now_ns() / NS

    async def _pause(self, seconds: float) -> None:
        if not self.is_done():
            await asyncio.sleep(seconds)

    async def _sweep(self, tasks: list[Task], workers: int, until_s: float) -> list[Task]:
        """Try each task for which there is time; return those that did not succeed."""
        todo = tasks[::-1]
        failed = []

        async def work() -> None:
            while todo and self._now_s() < until_s:
                task = todo.pop()
                if not await self.attempt(task):
                    failed.append(task)

        await asyncio.gather(*(work() for _ in range(workers)))
        return failed
