# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The store of a service: batched operations on etcd, each with one of three outcomes.

An operation succeeds, or raises Refused (certainly no effect) or Indeterminate (unknown). While one
transaction is running, new operations wait, and then share the next one, which may overtake a slow one.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator
from typing import Any

from testbed_service.batch import Operation, Step, answers, put, request, take
from testbed_service.etcd import Gateway, Refused, StoreError, failure
from testbed_service.mode import Limits, admits, mode_of

PACE_S = 0.02
"""Minimum seconds between the starts of two transactions."""
OVERTAKE_S = 0.1
"""Seconds after which the next transaction starts anyway."""
SAVING_PACE_S = 0.2
"""Seconds between two transactions while the store saves work."""
SLOW_UNDER_WAY = 4
"""With more transactions under way, the way to a majority is slow, and etcd is not merely busy."""
NEVER_WRITTEN = [put("/services/never", "")]
"""A branch that is never taken. With it, reads go through etcd's log, where many can be under way at once.

Other reads are confirmed one round trip after the other, which doubles their time on a slow link."""
PROBE_S = 0.5
MAX_OPERATIONS, MAX_VALUE_BYTES = 1000, 4_000_000
"""Limits for all operations in flight, whether queued or sent."""
MAX_UNBATCHED = 64
"""Requests outside of batches that are sent at once; each has its own connection to etcd."""


def overloads(operations: int, value_bytes: int) -> bool:
    """Whether this is too much to have in flight."""
    return operations > MAX_OPERATIONS or value_bytes > MAX_VALUE_BYTES


def pace_s(took_s: float) -> float:
    """Return the seconds from the start of a transaction to the next; a busy etcd gets fewer, larger ones."""
    return min(max(2 * took_s, PACE_S), OVERTAKE_S)


class NoMajority(Refused):
    """The request was not sent, because this node does not reach a majority."""


class Outdated(Refused):
    """The request was not sent, because its comparison would fail."""


class _Waiting:
    """A queued operation."""

    def __init__(self, operation: Operation, until_s: float, outdated: Callable[[], bool]) -> None:
        self.operation, self.until_s, self.outdated = operation, until_s, outdated
        self.done: asyncio.Future[Step] = asyncio.get_running_loop().create_future()


class Store:
    """Operations on the node's own member, which also show whether it reaches a majority."""

    def __init__(
        self,
        gateway: Gateway,
        timeout_s: float,
        limits: Limits,
        observe_batch: Callable[[int, float], None] = lambda *_: None,
    ) -> None:
        self.gateway, self.timeout_s, self.limits = gateway, timeout_s, limits
        self._observe_batch = observe_batch
        self._line: deque[_Waiting] = deque()
        self._sending: asyncio.Task[None] | None = None
        self._sent: set[asyncio.Task[None]] = set()
        """The transactions that are under way."""
        self._next_s = 0.0
        self.saves_work = False
        """Whether transactions keep their slowest pace, so that each takes more operations."""
        self._operations = self._bytes = 0
        self._unbatched = asyncio.Semaphore(MAX_UNBATCHED)
        self._majority_s: float | None = None

    @property
    def mode(self) -> str:
        """The current mode of this node."""
        return mode_of(time.monotonic(), self._majority_s, self.limits)

    @property
    def majority_age_s(self) -> float | None:
        """Seconds since the start of the latest request that a majority answered."""
        return None if self._majority_s is None else time.monotonic() - self._majority_s

    async def do(self, operation: Operation, outdated: Callable[[], bool] = lambda: False) -> Step:
        """Do one operation, batched with others; raises Outdated if `outdated` says so before it is sent."""
        with self._admit(bool(operation.writes), operation.size):
            waiting = _Waiting(operation, time.monotonic() + self.timeout_s, outdated)
            self._line.append(waiting)
            if self._sending is None:
                self._sending = asyncio.ensure_future(self._send_all())
            return await waiting.done

    async def do_alone(self, operation: Operation) -> Step:
        """Do one operation in its own transaction, because it could make etcd refuse a whole batch."""
        with self._admit(bool(operation.writes), operation.size):
            async with self._take_turn():
                return (await self._transact([operation]))[0]

    async def ask(self, path: str, body: dict[str, Any], writes: bool) -> dict[str, Any]:
        """Send a request that is not a transaction but needs a majority, such as for a lease."""
        with self._admit(writes, 0):
            async with self._take_turn():
                return await self.gateway.ask(path, body, self.timeout_s, writes)

    @contextlib.contextmanager
    def _admit(self, writes: bool, size: int) -> Iterator[None]:
        """Count an operation as in flight, or refuse it."""
        mode = self.mode
        if not admits(mode, writes):
            raise NoMajority(mode)
        if overloads(self._operations + 1, self._bytes + size):
            raise Refused("overloaded")
        self._operations, self._bytes = self._operations + 1, self._bytes + size
        try:
            yield
        finally:
            self._operations, self._bytes = self._operations - 1, self._bytes - size

    @contextlib.asynccontextmanager
    async def _take_turn(self) -> AsyncIterator[None]:
        """Wait until one more unbatched request may be sent."""
        try:
            async with asyncio.timeout(self.timeout_s):
                await self._unbatched.acquire()
        except TimeoutError:
            raise Refused("waited-too-long") from None
        try:
            yield
        finally:
            self._unbatched.release()

    async def _send_all(self) -> None:
        while self._line:
            early_s = self._next_s - time.monotonic()
            if early_s > 0:
                await asyncio.sleep(early_s)
            self._refuse_useless()
            await asyncio.sleep(0)  # so that the replacements of outdated operations join this batch
            batch = take(self._line)
            began_s, backlog = time.monotonic(), bool(self._line)
            if batch:
                sent = asyncio.ensure_future(self._send(batch))
                self._sent.add(sent)
                sent.add_done_callback(self._sent.discard)
                await asyncio.wait([sent], timeout=OVERTAKE_S)
            pause_s = SAVING_PACE_S if self.saves_work else pace_s(time.monotonic() - began_s)
            self._next_s = began_s + (PACE_S if backlog else pause_s)
        self._sending = None

    def _refuse_useless(self) -> None:
        for one in self._line:
            if one.until_s <= time.monotonic():
                _fail(one, Refused("waited-too-long"))
            elif one.outdated():
                _fail(one, Outdated("outdated"))
        self._line = deque(one for one in self._line if not one.done.done())

    async def _send(self, batch: list[_Waiting]) -> None:
        try:
            steps = await self._transact([one.operation for one in batch])
        except StoreError as error:
            for one in batch:
                # a read has no effect, whatever the outcome of the batch
                own = error if one.operation.writes else Refused(str(error))
                _fail(one, own)
            return
        for one, step in zip(batch, steps, strict=True):
            if not one.done.done():
                one.done.set_result(step)

    async def _transact(self, batch: list[Operation]) -> list[Step]:
        body, places = request(batch)
        began = time.monotonic()
        writes = any(one.writes for one in batch)
        if not writes and len(self._sent) > SLOW_UNDER_WAY:
            body["failure"] = NEVER_WRITTEN
        answer = await self.gateway.ask("/v3/kv/txn", body, self.timeout_s, writes)
        try:
            steps = answers(answer, places)
        except (KeyError, IndexError, TypeError, ValueError) as error:
            raise failure("bad-answer", writes) from error
        self._proved(began)
        self._observe_batch(len(batch), time.monotonic() - began)
        return steps

    def _proved(self, began_s: float) -> None:
        self._majority_s = began_s if self._majority_s is None else max(self._majority_s, began_s)

    async def watch_majority(self) -> None:
        """Send a probe whenever no other request has recently proved a majority; forever."""
        body = {"key": "Lw==", "limit": "1", "keys_only": True}  # "/": the key need not exist
        while True:
            began, age_s = time.monotonic(), self.majority_age_s
            if age_s is None or age_s >= PROBE_S:
                try:
                    await self.gateway.ask("/v3/kv/range", body, self.limits.detect_s / 3, writes=False)
                    self._proved(began)
                except StoreError:
                    pass
            await asyncio.sleep(max(PROBE_S - (time.monotonic() - began), 0.05))


def _fail(waiting: _Waiting, error: StoreError) -> None:
    if not waiting.done.done():
        waiting.done.set_exception(error)
