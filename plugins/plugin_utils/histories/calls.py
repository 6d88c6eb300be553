# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pair the events of another tool's history: each invocation with its completion."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from operator import itemgetter
from typing import Any

from ...module_utils.values import not_allowed
from ..records.history import Outcome
from ..records.run_records import FaultPeriod
from .clock import Clock, is_time, moment_of
from .edn import LineError, as_text, comparable
from .event import Event, word
from .nemesis import fault_periods
from .options import Options
from .remarks import Remarks

OUTCOMES: Mapping[str, Outcome] = {"ok": "ok", "fail": "fail", "info": "info"}
_IDLE = None, 0.0
STEPS = {"append": "append", "r": "r", "read": "r", "w": "w", "write": "w"}
"""The steps of transactions, by their names in histories."""


@dataclass(slots=True)
class Call:
    """An operation as its client saw it. Without a completion its outcome is `info`."""

    line: int
    process: int | str
    f: str
    key: Any
    sent: Any
    invoke_ns: int
    node: str | None
    final: bool
    """Whether it is marked as a read after the system had time to recover."""
    outcome: Outcome = "info"
    answer: Any = None
    complete_ns: int | None = None
    error: str | None = None


class Names(dict[Any, str]):
    """The name of each key, given in its `comparable` form. Keys such as 1 and "1" get different names."""

    def __init__(self) -> None:
        super().__init__()
        self._taken: set[str] = set()

    def __missing__(self, key: Any) -> str:
        name = "nil" if key is None else str(key).removeprefix(":")
        while name in self._taken:
            name += "'"
        self._taken.add(name)
        return self.setdefault(key, name)


def paired(
    events: Iterable[Event], options: Options, remarks: Remarks
) -> tuple[list[Call], bool, list[FaultPeriod]]:
    """Return the calls in order of invocation, whether the events have times, and the faults.

    Raises LineError. This loop runs millions of times, so it calls few functions.
    """
    if options.order_by == "time":
        events = _by_time(events)
    clock, rename = Clock(trusted=options.order_by == "line"), options.rename
    calls, nemesis, running = list[Call](), list[tuple[int, str]](), dict[int | str, tuple[Call, float]]()
    late_keys = list[tuple[Call, Any]]()
    for line, kind, name, named, value, time, key, node, error, final in events:
        f = rename.get(name, name) if rename else name
        process = named if type(named) is int else as_text(named) or ""
        if isinstance(process, str) and (
            word(process) == "nemesis" or (kind == "info" and process not in running)
        ):
            remarks.skipped[f"events of process {word(process) or 'nil'}, which is no client"] += 1
            nemesis += [(time, name)] * is_time(time)
            continue
        call, since = running.pop(process, _IDLE)
        if kind == "invoke" and call is None:
            node_name = None if node is None else as_text(node)
            call = Call(line, process, f, key, value, clock.tick(line, time), node_name, bool(final))
            running[process] = call, clock.latest
            calls.append(call)
        elif kind in OUTCOMES and call is not None and call.f == f:
            call.outcome, call.answer, call.complete_ns = OUTCOMES[kind], value, clock.tick(line, time, since)
            call.error = None if error is None else as_text(error)
            if key is not None and key != call.key:
                late_keys.append((call, key))
            if kind == "ok" and f == "txn":
                if change := _change_of_steps(call.sent, value):
                    remarks.contradiction = (
                        remarks.contradiction or f"line {line} has {change} than its invocation"
                    )
                call.sent = value  # it repeats the steps, which take most of the memory
        else:
            raise LineError(line, _unpaired(kind, process, call))
    _add_late_keys(calls, late_keys, remarks)
    remarks.doubt = remarks.doubt or clock.doubt
    if clock.gone_back:
        remarks.assumed.append(f"the order of the lines holds where times go back ({clock.gone_back})")
    return _with_keys(calls), clock.timed, fault_periods(nemesis if clock.timed else [])


def _change_of_steps(sent: Any, answer: Any) -> str:
    """Return how the completion of a transaction differs from its invocation, apart from what it read."""
    if not (type(sent) is type(answer) is list and sent):
        return ""
    if _is_pair(sent) and _is_pair(answer) and not is_transaction(sent):  # a key and its steps
        return _change_of_steps(sent[1], answer[1]) if sent[0] == answer[0] else "another key"
    if len(sent) != len(answer):
        return "fewer steps" if len(answer) < len(sent) else "more steps"
    for before, after in zip(sent, answer, strict=True):
        if not (type(before) is type(after) is list and len(before) == len(after) == 3):
            continue  # no step, which is an error later on
        if before[0] != after[0] and step_of(before[0]) != step_of(after[0]):
            return "another step"
        if comparable(before[1]) != comparable(after[1]):
            return "a step with another key"
        if (
            before[2] is not None
            and comparable(before[2]) != comparable(after[2])
            and step_of(after[0]) != "r"
        ):
            return "another written value"
    return ""


def _add_late_keys(calls: list[Call], late_keys: list[tuple[Call, Any]], remarks: Remarks) -> None:
    """Use the keys that only completions have, unless that leaves a possible effect without its key."""
    if not late_keys:
        return
    late = {id(call) for call, _ in late_keys}
    effective = (
        call for call in calls if call.outcome == "ok" or (call.outcome == "info" and call.sent is not None)
    )
    usable = all(call.key is not None or id(call) in late for call in effective) and not all(
        map(_has_key, calls)
    )
    for call, key in late_keys:
        if call.key is not None:
            remarks.doubt = f"the operation of line {call.line} completes with another :key"
        elif usable:
            call.key = key
        else:
            remarks.skipped["keys that only a completion has"] += 1


def _unpaired(kind: str, process: int | str, running: Call | None) -> str:
    """Return why an event does not fit the call that its process is running."""
    if kind in OUTCOMES:
        return f"completes an operation that process {process} has not invoked"
    if kind != "invoke" or running is None:
        return f"has a wrong :type: {not_allowed(kind, ['invoke', *OUTCOMES])}"
    why = "; concurrent operations need a :process" if process == "" else ""
    return f"invokes an operation before that of line {running.line} has completed{why}"


def _by_time(events: Iterable[Event]) -> list[Event]:
    """Sort events by time. At equal times invocations come first, but each process keeps its order."""
    placed, counts = [], Counter[tuple[str | None, float]]()
    for event in events:
        line, kind, _, process, _, given, *_ = event
        if (time := moment_of(given)) is None:
            raise LineError(line, "has no :time, which --order-by time needs")
        moment = as_text(process), time
        counts[moment] = max(counts[moment], kind != "invoke") + 1
        placed.append((time, counts[moment], event))
    return [event for *_, event in sorted(placed, key=itemgetter(0, 1))]


def is_transaction(value: Any) -> bool:
    """Whether a value starts like the steps of a transaction."""
    match value:
        case [[str(f), _, _], *_]:
            return word(f) in STEPS
    return False


def step_of(f: Any) -> str | None:
    """Return the step of a transaction that has this name in a history, if any."""
    return STEPS.get(word(f)) if isinstance(f, str) else None


def _with_keys(calls: list[Call]) -> list[Call]:
    """Name the keys. If all values are pairs of key and value, as of `jepsen.independent`, split them."""
    names = Names()
    if all(map(_has_key, calls)):
        for call in calls:
            key, call.sent = call.sent
            call.key = names[key if type(key) is int else comparable(key)]
            if type(answer := call.answer) is list and len(answer) == 2 and answer[0] == key:
                call.answer = answer[1]
    else:
        for call in (call for call in calls if call.key is not None):
            call.key = names[comparable(call.key)]
    return calls


def _has_key(call: Call) -> bool:
    """Whether the value may be a pair of a key and a value. The pair of a cas is not, nor are two steps."""
    if call.key is not None or not _is_pair(call.sent):
        return False
    if type(call.sent[0]) is list and is_transaction(call.sent):
        return False
    return call.f != "cas" or _is_pair(call.sent[1])


def _is_pair(value: Any) -> bool:
    return type(value) is list and len(value) == 2
