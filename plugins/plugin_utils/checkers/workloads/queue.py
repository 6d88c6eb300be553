# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that queues are linearizable: every message is dequeued once, and the oldest first.

As messages are unique, a queue is linearizable unless one of these is true (Henzinger, Sezgin, Vafeiadis:
"Aspect-Oriented Linearizability Proofs"):

- a message was dequeued twice, before it was enqueued, or without ever being enqueued;
- a message was enqueued before another, but dequeued after it or never;
- a dequeue found nothing, although there must have been a message at each of its instants.

A dequeue without an answer may have taken any message. The check assumes that these dequeues, in the order
in which they began, took the messages never received, in the order in which they were enqueued. If any
assumption makes the queue linearizable, then this one does.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from operator import attrgetter
from typing import Any, cast

from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..entries import FOREVER, NEVER
from ..findings import Finding, result_of

NAME = "linearizable-queue"


@dataclass(slots=True)
class History:
    """The history of one queue."""

    enqueues: dict[Any, Operation] = field(default_factory=dict)
    failed: dict[Any, Operation] = field(default_factory=dict)
    dequeues: dict[Any, Operation] = field(default_factory=dict)
    """The dequeue that returned each message first."""
    again: list[Operation] = field(default_factory=list)
    """Dequeues that returned a message for the second time."""
    empty: list[Operation] = field(default_factory=list)
    """Dequeues that found nothing."""
    unanswered: list[Operation] = field(default_factory=list)
    """Dequeues with an unknown outcome."""

    @property
    def acknowledged(self) -> int:
        """The number of messages that were certainly enqueued."""
        return sum(each.outcome == "ok" for each in self.enqueues.values())


@dataclass(slots=True)
class Message:
    """A message, enqueued between `added_ns` and `there_ns`, and dequeued between `taken_ns` and `gone_ns`.

    A dequeue that found nothing counts as a message that was enqueued and dequeued during that dequeue.
    """

    enqueue: Operation
    dequeue: Operation | None
    added_ns: int
    there_ns: int
    taken_ns: int = FOREVER
    gone_ns: int = FOREVER


def check_queue(operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False) -> JudgedCheck:
    """Check a history of the workload `queue`. Pure.

    With `gaps`, operations may be missing, and messages without an enqueue or a dequeue are ignored.
    """
    queues = queues_of(operations)
    findings, doubts = [], {}  # type: list[Finding], dict[str, str]
    for key, one in queues.items():
        messages = messages_of(one, clock_error_ns, gaps)
        own = findings_of(key, one, messages, clock_error_ns, gaps)
        findings += own
        if not own and not _drained(one, messages):
            doubts[key] = "it was not emptied at the end"
    why_empty = "" if queues else "there was no operation to check"
    count = sum(len(one.enqueues) for one in queues.values())
    return result_of(
        NAME, len(queues), len(operations), findings, doubts, why_empty, messages=count,
        acknowledged_messages=sum(one.acknowledged for one in queues.values()),
    )  # fmt: skip


def findings_of(
    key: str, one: History, messages: Sequence[Message], error_ns: int, gaps: bool
) -> list[Finding]:
    """Return everything that keeps a queue from being linearizable."""
    findings = [*_impossible(key, one, 2 * error_ns, gaps), *_overtaken(key, one, messages, error_ns)]
    return findings or list(_missed(key, one, messages, error_ns))


def queues_of(operations: Sequence[Operation]) -> dict[str, History]:
    """Return the history of each queue, without dequeues that certainly took nothing."""
    queues: defaultdict[str, History] = defaultdict(History)
    for one in operations:
        if one.outcome == "drop":
            continue
        own = queues[one.key]
        if one.f == "enqueue":
            (own.failed if one.outcome == "fail" else own.enqueues)[one.value] = one
        elif one.outcome == "info":
            own.unanswered.append(one)
        elif one.outcome == "ok" and one.value is None:
            own.empty.append(one)
        elif one.outcome == "ok" and (other := own.dequeues.setdefault(one.value, one)) is not one:
            own.dequeues[one.value], again = sorted((other, one), key=ended_ns)
            own.again.append(again)
    return queues


def messages_of(one: History, error_ns: int, gaps: bool) -> list[Message]:
    """Return the messages that were certainly enqueued; clocks may be off by `error_ns`."""
    messages, left = [], []
    for value, enqueue in one.enqueues.items():
        there_ns = ended_ns(enqueue) + error_ns if enqueue.outcome == "ok" else FOREVER
        message = Message(enqueue, one.dequeues.get(value), enqueue.invoke_ns - error_ns, there_ns)
        if message.dequeue is not None:
            message.taken_ns = message.dequeue.invoke_ns - error_ns
            message.gone_ns = ended_ns(message.dequeue) + error_ns
            if message.gone_ns >= message.added_ns:
                messages.append(message)
        elif enqueue.outcome == "ok" and not gaps:
            left.append(message)
    left.sort(key=lambda message: message.there_ns)
    unanswered = sorted(one.unanswered, key=attrgetter("invoke_ns"))
    for message, dequeue in zip(left, unanswered, strict=False):
        message.taken_ns = dequeue.invoke_ns - error_ns
    return messages + left


def _drained(one: History, messages: Sequence[Message]) -> bool:
    """Whether no message is left, and the queue was found empty after the last one had been enqueued."""
    last_ns = max((ended_ns(each) for each in one.enqueues.values() if each.outcome == "ok"), default=NEVER)
    left = any(message.taken_ns == FOREVER for message in messages)
    return not left and any(dequeue.invoke_ns >= last_ns for dequeue in one.empty)


def _impossible(key: str, one: History, slack_ns: int, gaps: bool) -> Iterator[Finding]:
    """Find messages that were dequeued twice, or had not been enqueued."""
    for value, dequeue in one.dequeues.items():
        enqueue = one.enqueues.get(value) or one.failed.get(value)
        if enqueue is None:
            why = "but it was never enqueued"
        elif enqueue.outcome == "fail":
            why = "but its enqueue had failed"
        elif ended_ns(dequeue) + slack_ns < enqueue.invoke_ns:
            why = "before it was enqueued"
        else:
            continue
        if enqueue is not None or not gaps:
            sentence = f"{who(dequeue)} got message {value} at {ended_at(dequeue)}, {why}"
            yield Finding(key, sentence, [enqueue, dequeue] if enqueue else [dequeue], kind="unexpected")
    for dequeue in one.again:
        first = one.dequeues[dequeue.value]
        sentence = (
            f"{who(first)} got message {dequeue.value} at {ended_at(first)}, "
            f"and {who(dequeue)} got it again at {ended_at(dequeue)}"
        )
        yield Finding(key, sentence, [first, dequeue], kind="duplicate")


def _overtaken(key: str, one: History, messages: Sequence[Message], error_ns: int) -> Iterator[Finding]:
    """Find messages that were enqueued before another one, but dequeued after it or never."""
    empty = (
        Message(each, each, each.invoke_ns - error_ns, FOREVER, gone_ns=ended_ns(each) + error_ns)
        for each in one.empty
    )
    later = sorted([*messages, *empty], key=attrgetter("added_ns"))
    unanswered_ns = sorted(each.invoke_ns - error_ns for each in one.unanswered)
    first, overtakers = None, set()  # type: Message | None, set[int]
    for message in sorted(messages, key=attrgetter("there_ns"), reverse=True):
        while later and later[-1].added_ns > message.there_ns:
            other = later.pop()
            first = other if first is None or other.gone_ns < first.gone_ns else first
        if first is not None and first.gone_ns < message.taken_ns:
            if message.dequeue is None or id(first) not in overtakers:
                yield _against(key, message, first, bisect_right(unanswered_ns, first.gone_ns))
            overtakers.add(id(first))


def _against(key: str, message: Message, first: Message, unanswered: int) -> Finding:
    """Return why a message should have been dequeued before another one, or before the queue was empty."""
    enqueue, dequeue = message.enqueue, cast(Operation, first.dequeue)
    before = f"message {enqueue.value} was enqueued by {ended_at(enqueue)}, but {who(dequeue)}"
    if dequeue.value is None:
        kind, sentence = "stale", f"{before} found the queue empty at {ended_at(dequeue)}"
    else:
        kind, sentence = "reordered", f"{before} got the later message {dequeue.value} at {ended_at(dequeue)}"
    if message.dequeue is not None:
        sentence += f", and {who(message.dequeue)} got {enqueue.value} only at {ended_at(message.dequeue)}"
    else:
        kind, sentence = "lost", f"{sentence}, and no client had got {enqueue.value}"
        if unanswered:
            sentence += f"; the unanswered dequeues ({unanswered}) do not explain it"
    proof = {id(each): each for each in (enqueue, first.enqueue, dequeue, message.dequeue) if each}
    return Finding(key, sentence, list(proof.values()), kind=kind)


def _missed(key: str, one: History, messages: Sequence[Message], error_ns: int) -> Iterator[Finding]:
    """Find dequeues that found nothing though there was always one of several messages."""
    ordered = sorted((each for each in messages if each.there_ns < each.taken_ns), key=attrgetter("there_ns"))
    there_ns = [message.there_ns for message in ordered]
    longest: list[Message] = list(accumulate(ordered, lambda a, b: max(a, b, key=attrgetter("taken_ns"))))
    for dequeue in one.empty:
        until_ns, chain = dequeue.invoke_ns - error_ns, []  # type: int, list[Message]
        while until_ns <= ended_ns(dequeue) + error_ns:
            place = bisect_left(there_ns, until_ns)
            if not place or longest[place - 1].taken_ns <= until_ns:
                break
            chain.append(longest[place - 1])
            until_ns = chain[-1].taken_ns
        else:
            names = ", ".join(str(message.enqueue.value) for message in chain)
            sentence = (
                f"{who(dequeue)} found the queue empty at {ended_at(dequeue)}, "
                f"though there was always one of the messages {names}"
            )
            proof = [each for message in chain for each in (message.enqueue, message.dequeue) if each]
            yield Finding(key, sentence, [dequeue, *proof], kind="stale")
