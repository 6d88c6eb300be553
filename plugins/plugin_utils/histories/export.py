# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write operations as a history that Jepsen's tools read: EDN, one event a line."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import count
from operator import itemgetter
from typing import Any

from ...module_utils.workload import OVERDUE, Workload
from ..records.history import Operation
from .assumptions import INITIAL
from .edn import Keyword, write
from .jepsen import OPERATIONS
from .repetition import TRANSACTIONS

NAMES = {own: name for names in OPERATIONS.values() for name, own in reversed([*names.items()])}
NAMES["increase"] = "add"

Event = dict[str, Any]


def edn_lines(operations: Sequence[Operation], workload: type[Workload]) -> Iterator[str]:
    """Yield the events in order of time, without operations that were never sent.

    If there are several keys, each value is a pair of key and value, as `jepsen.independent` writes it. Lists
    that transactions use have the key in their names instead.
    """
    sent = [
        one for one in operations if one.outcome != "drop" and (one.client != INITIAL or one.invoke_ns >= 0)
    ]
    sent.sort(key=lambda one: one.invoke_ns)
    several = len({one.key for one in sent}) > 1
    numbers, processes = count(), {}  # type: count[int], dict[tuple[str, int], int]
    events: list[tuple[int, bool, Event]] = []
    for one in sent:
        process = one.generator, one.process
        if process not in processes:
            processes[process] = next(numbers)
        returns = one.outcome == "ok" and one.f in workload.returns_value
        events += _events(one, processes[process], returns, several)
        if one.outcome == "info":
            del processes[process]  # in Jepsen, a process ends with an unknown outcome
    events.sort(key=itemgetter(0, 1))
    for index, (time_ns, _, event) in enumerate(events):
        fields = {"index": index, "time": time_ns, **event}
        yield write({Keyword(name): value for name, value in fields.items()})


def _events(one: Operation, process: int, returns: bool, several: bool) -> Iterator[tuple[int, bool, Event]]:
    """Yield the time of each event of an operation, whether it is the completion, and the event."""
    about: Event = {"process": process, "f": Keyword(NAMES.get(one.f, one.f))}
    about |= {"node": one.node} if one.node else {}
    about |= {"final?": True} if one.phase == OVERDUE else {}
    sent = _value(one, _asked(one) if returns else one.value, several)
    yield one.invoke_ns, False, {"type": Keyword("invoke"), **about, "value": sent}
    if one.complete_ns is not None:
        about |= {"error": one.error} if one.error else {}
        end = {"type": Keyword(one.outcome), **about, "value": _value(one, one.value, several)}
        yield one.complete_ns, True, end


def _asked(one: Operation) -> Any:
    """Return what a client sent to get an answer."""
    if one.f not in TRANSACTIONS:
        return None
    return [[f, name, None if f == "r" else value] for f, name, value in one.value]


def _value(one: Operation, value: Any, several: bool) -> Any:
    """Return the value of an operation as Jepsen's tests have it."""
    if one.f in TRANSACTIONS:
        return [[Keyword(f), f"{one.key}/{name}" if several else name, item] for f, name, item in value]
    if one.f == "increment":
        value = 1
    elif one.f == "transfer":
        value = dict(zip(map(Keyword, ("from", "to", "amount")), value, strict=True))
    return [one.key, value] if several else value
