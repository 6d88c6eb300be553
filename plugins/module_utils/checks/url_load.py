# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A load generator that uses one URL at a fixed rate, whether or not answers come."""

from __future__ import annotations

import asyncio
import contextlib
import math
import resource
from collections.abc import Mapping
from functools import cached_property, partial
from typing import Any, Callable, Optional

from ..load.schedule import NS, intended_times
from ..stores import places
from ..stores.channel import StoreChannel
from .answer_shapes import AnswerShapes
from .channels import Channel, NewChannels, Pool, Sender
from .command_load import RUN, CommandLoad, Operation
from .executing import Ended
from .http_answer import HttpAnswer
from .http_request import HttpChannel, http_sender, request_error, valid_certificate

LOOKUP_THREADS = 32
MAX_STORE_THREADS = 400
# Seconds between two looks at whether the last requests have ended.
ANSWERS_LOOK_S = 0.01


class UrlLoad(CommandLoad):
    """A system's own load whose command is one request to a URL: over HTTP, or a write to a store.

    It differs from a load of commands only in when it sends, and in how. The records, the proof of traffic
    and the last tries after the end are the same. Callbacks send the requests: a task for each would double
    the turns of the event loop. A generator uses either new connections or kept ones.
    """

    _error: Optional[BaseException] = None

    def __init__(self, load: Mapping[str, Any], *others: Any, **options: Any):
        super().__init__(load, *others, **options)
        if load.get("request", {}).get("verify_certificate"):
            valid_certificate()  # reading all authorities would delay the first requests

    @property
    def _threads(self) -> int:
        return MAX_STORE_THREADS if "store" in self._load else LOOKUP_THREADS

    @property
    def _client(self) -> str:
        return str(self._load["clients"][0]["name"])

    @cached_property
    def _shapes(self) -> AnswerShapes:
        return AnswerShapes()

    def _own_summary(self) -> dict[str, Any]:
        return {"shapes": self._shapes.entries} if self._shapes.entries else {}

    def _value_of(self, receipt: dict[str, Any]) -> Any:
        if "store" in self._load:
            return receipt["id"]
        return receipt if self._load["request"].get("with_id") else None

    def _new_sender(self) -> Sender:
        load = self._load
        if load.get("keeps_connections"):
            return Pool(self._new_channel, load["clients"][0]["connections"], load["connect_timeout_s"])
        return NewChannels(self._new_channel) if "store" in load else http_sender(load["request"], self._look)

    def _new_channel(self) -> Channel:
        if "store" in self._load:
            return StoreChannel(self._load["store"], self._load["connect_timeout_s"])
        return HttpChannel(self._load["request"], self._look, self._load["connect_timeout_s"])

    def _look(self, answer: HttpAnswer) -> None:
        self._shapes.add(answer, self._clock.now_s())

    async def _send_load(self) -> bool:
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        self._sender = self._new_sender()
        self._due_ns = intended_times(dict(self._load))
        self._second = 0
        self._unanswered: dict[int, Callable[[], object]] = {}
        self._loop = asyncio.get_running_loop()
        self._all_sent: asyncio.Future[None] = self._loop.create_future()
        # An error in a callback, such as on a full disk, must end the generator instead of being logged.
        self._loop.set_exception_handler(self._fail)
        self._schedule_next()
        await self._all_sent
        self._tally.end_second(self._second)
        # A session that hangs must not use up the time of the last tries.
        patience_s = self._load["connect_timeout_s"] if self._load.get("keeps_connections") else math.inf
        while (
            self._unanswered and self._phase != "stopped" and self._clock.now_s() < self._end_s + patience_s
        ):
            await asyncio.sleep(ANSWERS_LOOK_S)
        for abandon in self._unanswered.values():  # their outcome stays unknown
            abandon()
        self._unanswered.clear()
        self._sender.close()
        self._loop.set_exception_handler(None)
        if self._error:
            raise self._error
        return True

    def _fail(self, loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        if "handle" not in context or "exception" not in context:
            loop.default_exception_handler(context)
            return
        self._error = context["exception"]
        self._abandon()
        if not self._all_sent.done():
            self._all_sent.set_result(None)

    def _schedule_next(self) -> None:
        due_ns = next(self._due_ns, None)
        if due_ns is None:
            self._all_sent.set_result(None)
        else:
            self._loop.call_later(due_ns / NS - self._clock.now_s(), self._send, due_ns / NS)

    def _send(self, due_s: float) -> None:
        if self._all_sent.done():
            return
        if self._phase == "stopped" or due_s >= self._end_s:
            self._all_sent.set_result(None)
            return
        if int(due_s) > self._second:
            self._tally.end_second(self._second)
            self._second = int(due_s)
        self._tally.lateness_ns.append(max(round((self._clock.now_s() - due_s) * NS), 0))
        operation = self._invoke(RUN, "main", due_s)
        self._unanswered[operation.number] = _nothing
        report = partial(self._answered, operation)
        abandon = self._sender.send(operation.testbed_id, self._load["operation_timeout_s"], report)
        if operation.number in self._unanswered:  # unless it has failed at once
            self._unanswered[operation.number] = abandon
        self._schedule_next()

    def _answered(self, operation: Operation, error: str) -> None:
        if self._unanswered.pop(operation.number, None):
            self._complete(operation, _ended(error))

    async def _attempt(self, name: str, variables: Mapping[str, str], timeout_s: float) -> Ended:
        """Send one request after the end of the load, over a new connection."""
        timeout_s = min(timeout_s, self._load.get("connect_timeout_s", timeout_s))
        if "store" not in self._load:
            return _ended(await request_error(self._load["request"], variables["TESTBED_ID"], timeout_s))
        places.note(self._load["store"])  # a second wait comes after the removal of the place
        with contextlib.closing(self._new_channel()) as channel:
            return _ended(await channel.send(variables["TESTBED_ID"], timeout_s))


def _ended(error: str) -> Ended:
    return Ended(None, cause=error) if error else Ended(0)


def _nothing() -> None:
    """Stand in for the function that abandons a request, until that has started."""


def generator_class(load: Mapping[str, Any]) -> type[CommandLoad]:
    """Return the generator for a system's own load."""
    return UrlLoad if "request" in load or "store" in load else CommandLoad
