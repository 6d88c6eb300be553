# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pair the events of another tool's history: each invocation with its completion."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any

from ...module_utils.values import not_allowed, quoted
from ..records.history import Outcome
from ..records.run_records import FaultPeriod
from .clock import Clock, is_time
from .edn import LineError, as_text, comparable
from .nemesis import fault_periods
from .options import Options
from .remarks import Remarks

TYPES: Mapping[str, Any] = {name: name for name in ("invoke", "ok", "fail", "info")}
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
    events: Iterable[tuple[int, Any]], options: Options, remarks: Remarks
) -> tuple[list[Call], bool, list[FaultPeriod]]:
    """Return the calls in order of invocation, whether the events have times, and the faults.

    An event is a mapping as in Jepsen's histories. Raises LineError.
    """
    pairing = _Pairing(options, remarks)
    if options.order_by == "time":
        events = sorted(events, key=_time_of)
    for line, event in events:
        pairing.add(line, event)
    clock = pairing.clock
    if clock.gone_back:
        remarks.assumed.append(f"the order of the lines holds where times go back ({clock.gone_back})")
    return _with_keys(pairing.calls), clock.timed, fault_periods(pairing.nemesis if clock.timed else [])


def _time_of(numbered: tuple[int, Any]) -> tuple[float, bool]:
    """Return the place of an event by its time. Operations that touch overlap."""
    line, event = numbered
    event = _folded(line, event)
    if not is_time(event.get("time")):
        raise LineError(line, "has no :time, which --order-by time needs")
    return event["time"], _word(event["type"]) != "invoke"


def _word(name: Any) -> str:
    return str(name).strip().lower().removeprefix(":")


def _folded(line: int, event: Any) -> dict[str, Any]:
    """Return an event with its keys in lower case; raises LineError if it is none."""
    folded = {_word(key): value for key, value in event.items()} if isinstance(event, dict) else {}
    if "type" not in folded:
        given = f"a map with the keys {quoted(list(folded))}" if folded else quoted(event)
        allowed = "a map with :process, :type, :f and :value, as EDN or JSON, or a line of Jepsen's log"
        raise LineError(line, f"is in no supported format: given {given}; allowed: {allowed}")
    return folded


class _Pairing:
    """The calls so far, and those that have not completed, by process."""

    def __init__(self, options: Options, remarks: Remarks) -> None:
        self.calls: list[Call] = []
        self.nemesis: list[tuple[int, str]] = []
        self.clock = Clock(trusted=options.order_by == "line")
        self._skipped = remarks.skipped
        self._name = cache(lambda f: options.rename.get(_word(f), _word(f)))
        self._plain_keys: set[Any] = set()
        self._running: dict[int | str, tuple[Call, float]] = {}

    def add(self, line: int, event: Any) -> None:
        """Add the next event."""
        if type(event) is not dict or "type" not in event or not self._plain_keys.issuperset(event):
            event = _folded(line, event)
            self._plain_keys.update(event)
        process, kind, f = event.get("process"), event["type"], event.get("f") or "txn"
        kind = (isinstance(kind, str) and TYPES.get(kind)) or TYPES.get(_word(kind))
        f = self._name(f if isinstance(f, str) else as_text(f))
        if type(process) is not int:
            process = as_text(process) or ""
            if self._is_skipped(process, kind, f, event.get("time")):
                return
        if kind is None:
            raise LineError(line, f"has a wrong :type: {not_allowed(event['type'], TYPES)}")
        if kind == "invoke":
            self._invoke(line, process, f, event)
            return
        call, since = self._running.pop(process, (None, 0))
        if call is None or call.f != f:
            raise LineError(line, f"completes an operation that process {process} has not invoked")
        call.outcome, call.answer = kind, event.get("value")
        call.complete_ns = self.clock.tick(line, event.get("time"), since)
        if event.get("error") is not None:
            call.error = as_text(event["error"])

    def _invoke(self, line: int, process: int | str, f: str, event: dict[str, Any]) -> None:
        if process in self._running:
            earlier = self._running[process][0].line
            why = "; concurrent operations need a :process" if process == "" else ""
            raise LineError(line, f"invokes an operation before that of line {earlier} has completed{why}")
        node, time_ns = event.get("node"), self.clock.tick(line, event.get("time"))
        node = None if node is None else as_text(node)
        call = Call(
            line, process, f, event.get("key"), event.get("value"), time_ns, node, bool(event.get("final?"))
        )
        self._running[process] = call, self.clock.latest
        self.calls.append(call)

    def _is_skipped(self, process: str, kind: str | None, f: str, time_ns: Any) -> bool:
        """Count an event of a named process that is no client: the nemesis, or one that only informs."""
        if _word(process) != "nemesis" and (kind != "info" or process in self._running):
            return False
        self._skipped[f"events of process {_word(process) or 'nil'}, which is no client"] += 1
        if is_time(time_ns):
            self.nemesis.append((time_ns, f))
        return True


def is_transaction(value: Any) -> bool:
    """Whether a value starts like the steps of a transaction."""
    match value:
        case [[str(f), _, _], *_]:
            return _word(f) in STEPS
    return False


def step_of(f: Any) -> str | None:
    """Return the step of a transaction that has this name in a history, if any."""
    return (STEPS.get(f) or STEPS.get(_word(f))) if isinstance(f, str) else None


def _with_keys(calls: list[Call]) -> list[Call]:
    """Name the keys. If all values are pairs of key and value, as of `jepsen.independent`, split them."""
    names = Names()
    if all(call.key is None and _has_key(call) for call in calls):
        for call in calls:
            key, call.sent = call.sent
            call.key = names[comparable(key)]
            if _is_pair(call.answer) and call.answer[0] == key:
                call.answer = call.answer[1]
    else:
        for call in (call for call in calls if call.key is not None):
            call.key = names[comparable(call.key)]
    return calls


def _has_key(call: Call) -> bool:
    """Whether the value may be a pair of a key and a value. The pair of a cas is not, nor are two steps."""
    if not _is_pair(call.sent) or (type(call.sent[0]) is list and is_transaction(call.sent)):
        return False
    return call.f != "cas" or _is_pair(call.sent[1])


def _is_pair(value: Any) -> bool:
    return type(value) is list and len(value) == 2
