# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plant violations in the history of streams that passed, one at a time.

A watch may lag by any time, so no `serve` can say what it should have returned. Instead, the recorded answers
are edited, and each session then continues from where its edited answer ends.
"""

from __future__ import annotations

import random
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from ....module_utils.workload import Workload
from ....module_utils.workloads.stream import AT_LEAST_ONCE, REPLAY, position_after
from ...records.history import Operation
from ..anomaly import ended_ns
from ..planting import MS, History
from .stream_log import WRITES, Event, event_of

Events = list[Any]
Violation = Callable[[], list[History]]


class StreamPlanter:
    """Does for streams what `Planter` does for the workloads that have `serve`."""

    def __init__(
        self, workload: type[Workload], operations: History, clock_error_ns: int = 0, seed: int = 0
    ) -> None:
        self._checkers = workload.checkers().values()
        self._clock_error_ns = clock_error_ns
        self._rng = random.Random(seed)
        self._keys: defaultdict[str, History] = defaultdict(list)
        for operation in sorted(operations, key=ended_ns):
            self._keys[operation.key].append(operation)
        succeeded = [operation for operation in operations if operation.outcome == "ok"]
        self._writes = [write for write in succeeded if write.f in WRITES and write.phase == "main"]
        watches = [watch for watch in succeeded if watch.f == "watch" and _only_advances(watch)]
        batches = [watch for watch in watches if len(watch.value["events"]) > 1]
        self.violations: dict[str, Violation] = {
            "one lost write": partial(self._lose, 0),
            "a loss of 50 ms": partial(self._lose, 50),
            "a skipped event": partial(self._misdeliver, list(filter(_has_successor, watches)), self._skip),
            "a loss of 5 ms": partial(self._lose, 5),
            "a loss of 500 ms": partial(self._lose, 500),
            "two swapped events": partial(self._misdeliver, batches, self._swap),
        }
        if workload.promise != AT_LEAST_ONCE:
            self.violations["a repeated event"] = partial(self._misdeliver, watches, self._repeat)

    def plant(self, violation: Violation) -> list[History]:
        """Return the new history of each affected key; an empty list if none can be planted."""
        return violation()

    def is_wrong(self, history: History) -> bool:
        """Return whether the workload's checks find a violation in the history of a key."""
        return any(check(history, self._clock_error_ns).verdict == "fail" for check in self._checkers)

    def _lose(self, lost_ms: int) -> list[History]:
        """Lose a write just after its answer, with those of the milliseconds before it."""
        if not self._writes:
            return []
        now_ns = ended_ns(self._rng.choice(self._writes))
        lost: defaultdict[str, set[Event]] = defaultdict(set)
        for write in self._writes:
            if now_ns - lost_ms * MS <= ended_ns(write) <= now_ns:
                lost[write.key].add(event_of(write))
        histories = []
        for key, events in lost.items():
            edited = (_without(one, events) if ended_ns(one) > now_ns else one for one in self._keys[key])
            histories.append(list(_resumed(self._keys[key], edited)))
        return histories

    def _misdeliver(self, watches: History, edit: Callable[[Events], None]) -> list[History]:
        """Edit the events of one of these watches."""
        if not watches:
            return []
        watch = self._rng.choice(watches)
        events = list(watch.value["events"])
        edit(events)
        history = self._keys[watch.key]
        edited = (_with(watch, events=events) if one is watch else one for one in history)
        return [list(_resumed(history, edited))]

    def _skip(self, events: Events) -> None:
        del events[self._rng.randrange(max(len(events) - 1, 1))]

    def _swap(self, events: Events) -> None:
        place = self._rng.randrange(len(events) - 1)
        events.insert(place + 1, events.pop(place))

    def _repeat(self, events: Events) -> None:
        events.append(self._rng.choice(events))


def _only_advances(watch: Operation) -> bool:
    """Return whether a watch has events, and no repeated ones: editing those would break no promise."""
    positions = [watch.value["after"], *(position for position, _f, _item in watch.value["events"])]
    return len(positions) > 1 and positions == sorted(set(positions))


def _has_successor(watch: Operation) -> bool:
    """Return whether a session goes on after the first event of a watch; to omit its last one is only lag."""
    return len(watch.value["events"]) > 1 or (watch.value["session"] != REPLAY and watch.phase == "main")


def _with(watch: Operation, **fields: Any) -> Operation:
    return replace(watch, value={**watch.value, **fields})


def _without(read: Operation, lost: set[Event]) -> Operation:
    """Return an operation with the answer of a system that has lost some events."""
    if read.outcome != "ok" or read.f in WRITES:
        return read
    if read.f == "watch":
        return _with(read, events=[event for event in read.value["events"] if Event(*event[1:]) not in lost])
    items = [*read.value, *(event.item for event in lost if event.f == "delete")]
    return replace(read, value=[item for item in items if Event("append", item) not in lost])


def _resumed(recorded: History, edited: Iterable[Operation]) -> Iterator[Operation]:
    """Yield the edited operations; a watch that continued a recorded answer now continues the edited one."""
    moved: dict[str, dict[int, int]] = {}
    for before, operation in zip(recorded, edited, strict=True):
        if operation.f != "watch" or operation.outcome != "ok":
            yield operation
            continue
        session = operation.value["session"]
        after = operation.value["after"]
        watch = _with(operation, after=moved.get(session, {}).get(after, after))
        moved[session] = {position_after(before.value): position_after(watch.value)}
        yield watch
