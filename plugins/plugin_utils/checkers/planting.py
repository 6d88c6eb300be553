# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plant violations in the history of a run that passed, one at a time.

Everything before a violation stays as recorded. Later answers are those of a system with this fault.
"""

from __future__ import annotations

import contextlib
import math
import random
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import replace
from functools import partial, reduce
from itertools import accumulate, chain, repeat
from typing import Any, NamedTuple

from ...module_utils.model import ValueModel
from ...module_utils.workload import REWRITE, Refusal, Workload
from ..records.history import Operation
from .anomaly import ended_ns
from .blocks import Contradiction, in_order
from .entries import entries_by_key
from .linearizable import is_refuted

MS = 1_000_000
ATTEMPTS = 50
"""How many random operations are tried to find one that a fault would affect."""

History = list[Operation]


class Replay:
    """The operations of one key, with right answers.

    `history` has them in the order in which they took effect, then the others; `states` has what the key held
    before each one, and at the end.
    """

    def __init__(self, workload: type[Workload], operations: History, clock_error_ns: int = 0) -> None:
        order = _in_order(workload, operations, clock_error_ns)
        order += _further_final_reads(workload, order)
        self._serve = workload.serve
        self._places = {(one.generator, one.op): place for place, one in enumerate(order)}
        self.history, self.states = History(), [workload.initial]
        for one in order:
            state, answer = self._serve(self.states[-1], one.f, one.value)
            self.states.append(state)
            self.history.append(answered(one, answer))
        self.history += (one for one in operations if (one.generator, one.op) not in self._places)
        ends = (ended_ns(one) if one.answered else math.inf for one in reversed(order))
        self._times = list(accumulate(ends, min))[::-1]

    def lost_write(self, write: Operation) -> History | None:
        """Lose a write."""
        place = self._place(write)
        return self._changed(place + 1, self.states[place])

    def half_write(self, write: Operation) -> History | None:
        """Change only one of the values that a write changed."""
        place = self._place(write)
        before, after = self.states[place : place + 2]
        changed = [name for name in before if before[name] != after[name]] if isinstance(before, dict) else []
        if len(changed) < 2:
            return None
        return self._changed(place + 1, {**before, changed[0]: after[changed[0]]})

    def repeated_write(self, write: Operation) -> History | None:
        """Let a write take effect again after 100 ms."""
        place = self._place_at(ended_ns(write) + 100 * MS)
        return self._changed(place, self._serve(self.states[place], write.f, write.value)[0])

    def failover(self, last: Operation, lost_ms: int) -> History | None:
        """Lose all writes of the last milliseconds, just after an operation was answered."""
        now_ns = ended_ns(last)
        return self._changed(self._place_at(now_ns), self.states[self._place_at(now_ns - lost_ms * MS)])

    def old_read(self, read: Operation, age_ms: int) -> History | None:
        """Answer a read with what the key held some milliseconds earlier."""
        place = self._place(read)
        state = self.states[self._place_at(self._times[place] - age_ms * MS)]
        return self._changed(place, state, place + 1)

    def took_effect(self, one: Operation) -> bool:
        """Return whether an operation has a place in the order."""
        return (one.generator, one.op) in self._places

    def _place(self, one: Operation) -> int:
        return self._places[one.generator, one.op]

    def _place_at(self, time_ns: float) -> int:
        """Return the place of the first operation that took effect after an instant."""
        return bisect_right(self._times, time_ns)

    def _changed(self, place: int, state: Any, end: int | None = None) -> History | None:
        """Return the history if the key had held `state` from one place to another; None if it did."""
        if state == self.states[place]:
            return None
        history = self.history.copy()
        for at in range(place, end or len(self._places)):
            one = history[at]
            state, answer = self._serve(state, one.f, one.value)
            history[at] = answered(one, answer)
            if state == self.states[at + 1]:  # the later answers stay the same
                break
        return history


def answered(one: Operation, answer: Any) -> Operation:
    """Return an operation with another answer; unanswered ones stay as they are."""
    if not one.answered or (one.outcome == "ok" and one.value == answer):
        return one
    if isinstance(answer, Refusal):
        value = one.value if answer.value is None else answer.value
        return replace(one, value=value, outcome="fail", error=str(answer), refused=True)
    return replace(one, value=answer, outcome="ok", error=None, refused=False)


def _in_order(workload: type[Workload], operations: History, clock_error_ns: int) -> History:
    """Return the operations of a key that took effect, in a valid order.

    If no such order is at hand, they are ordered by completion. Some of their answers may then change.
    """
    if isinstance(workload.model, ValueModel):
        (entries,) = entries_by_key(operations, workload.model, clock_error_ns).values()
        with contextlib.suppress(Contradiction):  # the promise allows stale reads
            if order := in_order(entries, workload.model.initial):
                return [entry.operation for entry in order]
        return sorted((one for one in operations if one.answered), key=ended_ns)
    return sorted((one for one in operations if one.outcome == "ok"), key=ended_ns)


def _further_final_reads(workload: type[Workload], order: History) -> History:
    """Return the reads that drain a key of what unanswered operations may have taken in the real run."""
    if not (workload.drains and order and order[-1].f == workload.final_read):
        return []
    state = reduce(lambda held, one: workload.serve(held, one.f, one.value)[0], order[:-1], workload.initial)
    last = order[-1]
    end_ns = ended_ns(last)
    return [
        replace(last, op=-1 - number, invoke_ns=end_ns + 2 * number + 1, complete_ns=end_ns + 2 * number + 2)
        for number in range(len(state))
    ]


class Violation(NamedTuple):
    """A type of violation: a fault that begins with a random write or read."""

    fault: Callable[[Replay, Operation], History | None]
    of_read: bool = False
    lost_ms: int = 0
    """It also affects the keys that were written in this time before."""


def _failover(ms: int) -> Violation:
    return Violation(partial(Replay.failover, lost_ms=ms), lost_ms=ms)


def _old_read(ms: int) -> Violation:
    return Violation(partial(Replay.old_read, age_ms=ms), of_read=True)


VIOLATIONS = {
    "one lost write": Violation(Replay.lost_write),
    "a loss of 50 ms": _failover(50),
    "a read 100 ms old": _old_read(100),
    "a loss of 5 ms": _failover(5),
    "a loss of 500 ms": _failover(500),
    "a read 1 s old": _old_read(1000),
    "a repeated write": Violation(Replay.repeated_write),
    "half a write": Violation(Replay.half_write),
}


class Planter:
    """Plants violations in the history of a workload."""

    def __init__(
        self, workload: type[Workload], operations: History, clock_error_ns: int = 0, seed: int = 0
    ) -> None:
        self._workload, self._clock_error_ns, self._random = workload, clock_error_ns, random.Random(seed)
        self._keys: defaultdict[str, History] = defaultdict(list)
        for one in operations:
            if one.outcome != "drop":
                self._keys[one.key].append(one)
        # A rewrite is read back at once, so its loss is easier to notice than any of the load.
        succeeded = sorted(
            (one for one in operations if one.outcome == "ok" and one.phase != REWRITE), key=ended_ns
        )
        self._reads = [one for one in succeeded if one.f in workload.read_only]
        terms = workload.terms()
        self._writes = [
            one for one in succeeded if one.f not in workload.read_only and terms.planted_in in (None, one.f)
        ]
        self.violations = {
            name: one for name, one in VIOLATIONS.items() if terms.forbids is None or name in terms.forbids
        }
        """The types of violations that the workload's promise forbids."""
        self._replays: dict[str, Replay] = {}

    def plant(self, violation: Violation) -> Iterable[History]:
        """Return the new history of each affected key, lazily; an empty list if none can be planted."""
        operations = self._reads if violation.of_read else self._writes
        for one in self._random.choices(operations, k=ATTEMPTS) if operations else ():
            times = ended_ns(one) - violation.lost_ms * MS, ended_ns(one)
            first, end = (bisect_right(self._writes, time_ns, key=ended_ns) for time_ns in times)
            replays = map(self._replay, dict.fromkeys(each.key for each in (one, *self._writes[first:end])))
            histories = filter(None, map(violation.fault, replays, repeat(one)))
            if history := next(histories, None):
                return chain([history], histories)
        return []

    def is_wrong(self, history: History) -> bool:
        """Return whether the workload's checks find a violation in the history of a key."""
        checkers = self._workload.checkers().values()
        if not checkers:
            return is_refuted(history, self._workload.model, self._clock_error_ns)
        return any(check(history, self._clock_error_ns).verdict == "fail" for check in checkers)

    def shows_loss(self, history: History) -> bool:
        """Return whether the checks notice a loss, and not only that a queue delivers messages again."""
        checkers = self._workload.checkers().values()
        if not (checkers and self._workload.drains):
            return self.is_wrong(history)
        return any(set(check(history, self._clock_error_ns).kinds) - {"duplicate"} for check in checkers)

    def without_unanswered(self, history: History) -> History:
        """Return the history of a key without the unanswered operations that had no effect."""
        replay = self._replay(history[0].key)
        return [one for one in history if one.outcome != "info" or replay.took_effect(one)]

    def _replay(self, key: str) -> Replay:
        if key not in self._replays:
            self._replays[key] = Replay(self._workload, self._keys[key], self._clock_error_ns)
        return self._replays[key]
