# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pair the events of another tool's history: each invocation with its completion."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ...module_utils.values import not_allowed
from ..records.history import Outcome
from ..records.run_records import FaultPeriod
from .edn import LineError, write
from .nemesis import fault_periods

SECOND = 1_000_000_000
MAX_NS = 1 << 62
TYPES: tuple[Outcome, ...] = ("ok", "fail", "info")


@dataclass(slots=True)
class Call:
    """An operation as its client saw it. Without a completion its outcome is `info`."""

    line: int
    process: int
    f: str
    key: str | None
    sent: Any
    invoke_ns: int
    node: str | None
    outcome: Outcome = "info"
    answer: Any = None
    complete_ns: int | None = None
    error: str | None = None


def paired(events: Iterable[tuple[int, Any]]) -> tuple[list[Call], bool, list[FaultPeriod]]:
    """Return the calls in order of invocation, whether the events have times, and the faults.

    An event is a mapping as in Jepsen's histories. As in Jepsen, events took place in the order of the
    file. Without times, each one takes place at the second of its line number. Raises LineError.
    """
    pairing, nemesis = _Pairing(), []
    for line, event in events:
        if not isinstance(event, Mapping) or "process" not in event:
            raise LineError(line, "is not an operation: a map with :process, :type, :f and :value")
        if isinstance(event["process"], int):
            pairing.add(line, event)
        elif _is_time(event.get("time")):
            nemesis.append((event["time"], str(event.get("f"))))
    return _with_keys(pairing.calls), bool(pairing.timed), fault_periods(nemesis if pairing.timed else [])


def _is_time(value: Any) -> bool:
    return type(value) is int and 0 <= value < MAX_NS  # Jepsen writes -1 if there is none


class _Pairing:
    """The calls so far, and those that have not completed, by process."""

    def __init__(self) -> None:
        self.calls: list[Call] = []
        self.timed: bool | None = None
        self._last_ns = -SECOND
        self._running: dict[int, Call] = {}

    def add(self, line: int, event: Mapping[str, Any]) -> None:
        """Add the next event of a client."""
        process, kind, value = event["process"], event.get("type"), event.get("value")
        f, time_ns = str(event.get("f") or "txn"), self._time_ns(line, event)
        call = self._running.pop(process, None)
        if kind == "invoke":
            if call is not None:
                raise LineError(line, f"invokes an operation before that of line {call.line} has completed")
            key, node = as_text(event.get("key")), as_text(event.get("node"))
            self._running[process] = Call(line, process, f, key, value, time_ns, node)
            self.calls.append(self._running[process])
        elif kind not in TYPES:
            raise LineError(line, f"has a wrong :type: {not_allowed(kind, ['invoke', *TYPES])}")
        elif call is None or call.f != f:
            raise LineError(line, f"completes an operation that process {process} has not invoked")
        else:
            call.outcome, call.answer, call.complete_ns = kind, value, time_ns
            call.error = as_text(event.get("error"))

    def _time_ns(self, line: int, event: Mapping[str, Any]) -> int:
        """Return the time of an event, which is later than that of all events before it."""
        time_ns = event.get("time", -1)
        timed = _is_time(time_ns)
        if self.timed is None:
            self.timed = timed
        if timed != self.timed:
            raise LineError(line, "must have a :time in nanoseconds, as must all events or none")
        if timed and time_ns < self._last_ns - SECOND:
            raise LineError(line, "is not in order: the event before it took place more than a second later")
        if timed:
            self._last_ns = max(time_ns, self._last_ns + 1)
        else:
            self._last_ns = max(line * SECOND, self._last_ns + SECOND)
        return self._last_ns


def as_text(value: Any) -> str | None:
    """Return a string or None unchanged, and any other value as EDN."""
    return value if value is None or isinstance(value, str) else write(value)


def _with_keys(calls: list[Call]) -> list[Call]:
    """Split values into key and value if all are such pairs, as written by `jepsen.independent`."""
    if all(call.key is None and _has_key(call) for call in calls):
        for call in calls:
            call.key, call.sent = as_text(call.sent[0]), call.sent[1]
            call.answer = call.answer[1] if _is_pair(call.answer) else call.answer
    return calls


def _has_key(call: Call) -> bool:
    """Whether the value may be a pair of a key and a value. The pair of a cas is not, nor are two steps."""
    if not _is_pair(call.sent) or isinstance(call.sent[0], list):
        return False
    return call.f != "cas" or _is_pair(call.sent[1])


def _is_pair(value: Any) -> bool:
    return isinstance(value, list) and len(value) == 2
