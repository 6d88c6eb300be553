# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that queues deliver every acknowledged message, perhaps several times, and perhaps in order.

A message is lost if no client got it although the final read found the queue empty. A dequeue without an
answer may have been the first or the only delivery of any one message.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import cast

from ....module_utils.workloads.queue import AT_LEAST_ONCE, IN_ORDER
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, who
from ..entries import FOREVER, NEVER
from ..findings import Finding, result_of, under_promise
from .queue import NAME, History, Message, findings_of, messages_of, queues_of

ALLOWED = ("duplicate", "reordered", "stale")


def check_at_least_once(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, promise: str = AT_LEAST_ONCE
) -> JudgedCheck:
    """Check a history of the workload `queue`; with `gaps`, any delivery may be missing. Pure."""
    queues = queues_of(operations)
    findings, allowed, doubts = [], [], {}  # type: list[Finding], list[Finding], dict[str, str]
    for key, one in queues.items():
        messages = messages_of(one, clock_error_ns, gaps)
        strict = findings_of(key, one, messages, clock_error_ns, gaps)
        end = max(
            (each for each in one.empty if each.phase == "final"), key=attrgetter("invoke_ns"), default=None
        )
        end_ns = end.invoke_ns - clock_error_ns if end else NEVER
        left = [message for message in messages if message.taken_ns == FOREVER]
        own = [_lost(message, end, one) for message in left if end and message.there_ns < end_ns]
        if promise == IN_ORDER and not gaps and not own:
            own += _reordered(one, messages, end_ns, clock_error_ns)
        own += (each for each in strict if each.kind == "unexpected")
        findings += own
        allowed += () if own else (each for each in strict if each.kind in ALLOWED)
        if left or not end:
            doubts[key] = "it was not emptied at the end"
    why_empty = "" if queues else "there was no operation to check"
    check = result_of(
        NAME, len(queues), len(operations), findings, doubts, why_empty,
        acknowledged_messages=sum(one.acknowledged for one in queues.values()),
    )  # fmt: skip
    return under_promise(check, promise, allowed)


def _lost(message: Message, end: Operation, one: History) -> Finding:
    enqueue = message.enqueue
    sentence = (
        f"message {enqueue.value} was enqueued by {ended_at(enqueue)}, but no client had got it when "
        f"{who(end)} found the queue empty at {ended_at(end)}"
    )
    return Finding(enqueue.key, sentence + _unexplained(one), [enqueue, end], kind="lost")


def _reordered(one: History, messages: Sequence[Message], end_ns: int, error_ns: int) -> Iterator[Finding]:
    """Find overtaken messages for which no unanswered dequeue is left that could have delivered them in time.

    Messages that are gone without having been overtaken need such a dequeue too; they get the latest ones.
    """
    overtaken = list(_overtaken(one, messages, error_ns))
    early = {id(message) for message, _ in overtaken}
    gone = sum(not each.dequeue and each.there_ns < end_ns and id(each) not in early for each in messages)
    spare_ns = sorted((each.invoke_ns - error_ns for each in one.unanswered), reverse=True)[gone:]
    for message, later in sorted(overtaken, key=lambda pair: pair[1].gone_ns):
        if spare_ns and spare_ns[-1] <= later.gone_ns:
            spare_ns.pop()
            continue
        enqueue, dequeue = message.enqueue, cast(Operation, later.dequeue)
        sentence = (
            f"message {enqueue.value} was enqueued by {ended_at(enqueue)}, but {who(dequeue)} got the later "
            f"message {dequeue.value} at {ended_at(dequeue)}, before any client got {enqueue.value}"
        )
        yield Finding(
            enqueue.key, sentence + _unexplained(one), [enqueue, later.enqueue, dequeue], kind="reordered"
        )


def _overtaken(one: History, messages: Sequence[Message], error_ns: int) -> Iterator[tuple[Message, Message]]:
    """Yield each message that no client got before a later one, and the first such later one."""
    asked_ns: dict[object, int] = {}
    for dequeue in sorted([*one.dequeues.values(), *one.again], key=attrgetter("invoke_ns")):
        asked_ns.setdefault(dequeue.value, dequeue.invoke_ns - error_ns)
    later, first = sorted(messages, key=attrgetter("added_ns")), None  # type: list[Message], Message | None
    for message in sorted(messages, key=attrgetter("there_ns"), reverse=True):
        while later and later[-1].added_ns > message.there_ns:
            other = later.pop()
            first = other if first is None or other.gone_ns < first.gone_ns else first
        if first and first.gone_ns < asked_ns.get(message.enqueue.value, FOREVER):
            yield message, first


def _unexplained(one: History) -> str:
    return f"; the unanswered dequeues ({len(one.unanswered)}) do not explain it" if one.unanswered else ""
