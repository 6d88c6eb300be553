# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the history of a key without a search, if no value was written twice.

The writer of a value and the operations that saw it form a block: nothing else is written in between. A
compare-and-set sees one value and writes another, so it joins the blocks of both. Two blocks conflict if each
has an operation that completed before one of the other was invoked. Without a conflict there is an order
(Gibbons and Korach, "Testing Shared Memories", 1997).

A failed comparison also needs a moment at which the key held another value. If the order has no such moment,
a write that can take effect then is moved there. This can miss a valid order, so keys without one are left to
the search. An order counts only after it was checked step by step.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Container, Iterable, Iterator, Sequence
from heapq import heappop, heappush
from itertools import accumulate, pairwise
from operator import itemgetter
from typing import Any

from ...module_utils.model import APPEND, CAS, DIFFERS, READ, WRITE
from .entries import FOREVER, NEVER, Entry

ATTEMPTS = 10


class Contradiction(Exception):
    """These entries have no order, regardless of all others."""

    def __init__(self, entries: Iterable[Entry | None]) -> None:
        super().__init__()
        self.entries = [entry for entry in entries if entry is not None]


class _Unsuitable(Exception):
    """A value was written twice, or the operations are appends."""


class _Block:
    """Operations in order, with nothing else written in between."""

    __slots__ = ("first", "first_end", "last", "last_start", "steps", "value")

    def __init__(self, value: Any, first_end: int = FOREVER) -> None:
        self.value = value
        self.steps: list[Entry] = []
        self.first_end, self.last_start = first_end, NEVER
        self.first: Entry | None = None
        self.last: Entry | None = None

    def add(self, entry: Entry) -> None:
        """Append the next step; it must not have completed before an earlier one was invoked."""
        end = FOREVER if entry.open else entry.end
        if end < self.last_start:
            raise Contradiction([entry, self.last])
        if end < self.first_end:
            self.first_end, self.first = end, entry
        if entry.start > self.last_start:
            self.last_start, self.last = entry.start, entry
        self.steps.append(entry)
        if entry.kind >= WRITE:
            self.value = entry.new


class _Values:
    """The operations that wrote, read or replaced each value, and the failed comparisons with it."""

    def __init__(self, entries: Iterable[Entry], initial: Any) -> None:
        self.initial = initial
        self.writers: dict[Any, Entry] = {}
        self.readers: dict[Any, list[Entry]] = {}
        self.takers: dict[Any, Entry] = {}
        self.mismatches: dict[Any, list[Entry]] = {}
        self.seen_by: dict[Entry, Entry] = {}
        """For each open operation that certainly took effect, an operation that saw its value."""
        for entry in entries:
            if entry.kind == READ:
                self.readers.setdefault(entry.expect, []).append(entry)
            elif entry.kind == DIFFERS:
                self.mismatches.setdefault(entry.expect, []).append(entry)
            elif entry.kind == APPEND or entry.new in self.writers or entry.new == initial:
                raise _Unsuitable
            else:
                self.writers[entry.new] = entry

    def blocks(self) -> list[_Block]:
        """Return a block for the initial value and for each write that took effect."""
        for entry in self.writers.values():
            if entry.kind == CAS and not entry.open:
                self._take(entry)
                self._trace(entry)
        for readers in self.readers.values():
            self._trace(readers[0])
        blocks = [self._extended(_Block(self.initial, NEVER))]
        for entry in self.writers.values():
            if entry.kind == WRITE and (not entry.open or entry in self.seen_by):
                blocks.append(self._extended(_begun(entry)))
        self._refuse_circles(blocks)
        return blocks

    def spare(self) -> Iterator[Entry]:
        """Yield the open operations whose value was never seen: they took effect at any time, or never."""
        return (entry for entry in self.writers.values() if entry.open and entry not in self.seen_by)

    def with_origins(self, entries: Iterable[Entry]) -> list[Entry]:
        """Return the entries, the writers of what they saw, and an observer of each open one."""
        kept: dict[Entry, None] = {}
        todo = list(entries)
        while todo:
            entry = todo.pop()
            if entry in kept:
                continue
            kept[entry] = None
            if entry.observes and entry.expect in self.writers:
                todo.append(self.writers[entry.expect])
            if entry in self.seen_by:
                todo.append(self.seen_by[entry])
        return list(kept)

    def _take(self, entry: Entry) -> None:
        """Store which operation replaced a value; this can happen only once."""
        other = self.takers.setdefault(entry.expect, entry)
        if other is not entry:
            raise Contradiction([other, entry])

    def _trace(self, entry: Entry) -> None:
        """Find the writer of the value that the entry saw; if it is open, it took effect, so trace it too."""
        while entry.expect != self.initial:
            writer = self.writers.get(entry.expect)
            if writer is None:
                raise Contradiction([entry])
            if not writer.open or writer in self.seen_by:
                return
            self.seen_by[writer] = entry
            if writer.kind == WRITE:
                return
            self._take(writer)
            entry = writer

    def _extended(self, block: _Block) -> _Block:
        """Add all operations that saw the block's value, and continue with the value that replaced it."""
        while True:
            for reader in self.readers.get(block.value, ()):
                block.add(reader)
            taker = self.takers.get(block.value)
            if taker is None:
                return block
            block.add(taker)

    def _refuse_circles(self, blocks: Sequence[_Block]) -> None:
        """Raise Contradiction if a compare-and-set is in no block: it is part of a cycle."""
        if sum(entry.kind == CAS for block in blocks for entry in block.steps) < len(self.takers):
            placed = {entry for block in blocks for entry in block.steps}
            raise Contradiction([next(entry for entry in self.takers.values() if entry not in placed)])


def has_order(entries: Sequence[Entry], initial: Any) -> bool:
    """Return whether an order was found; raise Contradiction if there is none.

    `entries` must be sorted by invocation. False means that only a search can decide.
    """
    return _order(entries, initial) is not None


def in_order(entries: Sequence[Entry], initial: Any) -> list[Entry]:
    """Return the entries in a valid order, without unobserved open ones; empty if only a search can.

    Like `has_order`, it raises Contradiction if there is no order.
    """
    order = _order(entries, initial)
    if order is None:
        return []
    steps = [entry for block in order for entry in block.steps]
    begins = list(accumulate((entry.start for entry in steps), max))
    states = [initial, *(entry.new if entry.writes else entry.expect for entry in steps)]
    placed = [(place, 1, entry) for place, entry in enumerate(steps)]
    for entry in (entry for entry in entries if entry.kind == DIFFERS):
        place = bisect_right(begins, entry.end)
        while states[place] == entry.expect:
            place -= 1
        placed.append((place, 0, entry))
    return [entry for *_, entry in sorted(placed, key=itemgetter(0, 1))]


def _order(entries: Sequence[Entry], initial: Any) -> list[_Block] | None:
    """Return the blocks in a valid order; None if only a search can decide."""
    try:
        values = _Values(entries, initial)
        try:
            return _arranged(values.blocks(), values)
        except Contradiction as contradiction:
            raise Contradiction(values.with_origins(contradiction.entries)) from None
    except _Unsuitable:
        return None


def _arranged(blocks: list[_Block], values: _Values) -> list[_Block] | None:
    """Try orders until one explains every failed comparison."""
    early: set[Any] = set()
    for _ in range(ATTEMPTS):
        order = _ordered(blocks, early)
        if values.mismatches:
            order = list(_Arrangement(order, values).run())
        unexplained = _unexplained(order, values)
        if not unexplained:
            return order
        if unexplained <= early:
            return None
        early |= unexplained
    return None


def _begun(entry: Entry) -> _Block:
    block = _Block(entry.new)
    block.add(entry)
    return block


def _ordered(blocks: list[_Block], early: Container[Any]) -> list[_Block]:
    """Return the blocks in a valid order, with `early` values as early as possible and others late."""
    long = sorted((one for one in blocks if one.first_end < one.last_start), key=lambda one: one.first_end)
    for one, other in pairwise(long):
        if other.first_end < one.last_start:
            raise Contradiction([one.first, one.last, other.first, other.last])
    begins = [one.first_end for one in long]

    def place(block: _Block) -> tuple[int, bool]:
        if block.first_end < block.last_start:
            return block.first_end, True
        before = bisect_left(begins, block.last_start) - 1
        free_from = long[before].last_start if before >= 0 else NEVER
        if block.first_end < free_from:
            raise Contradiction([long[before].first, long[before].last, block.first, block.last])
        if block.value in early:
            return max(free_from, block.last_start), False
        around = bisect_right(begins, block.first_end) - 1
        inside = around >= 0 and block.first_end < long[around].last_start
        return (begins[around] if inside else block.first_end), False

    return sorted(blocks, key=place)


class _Arrangement:
    """Inserts a write between two values where a failed comparison needs it."""

    def __init__(self, blocks: list[_Block], values: _Values) -> None:
        self.blocks, self.mismatches = blocks, values.mismatches
        self.spare_takers: dict[Any, Entry] = {}
        movable = list(blocks)
        for entry in values.spare():
            if entry.kind == CAS:
                self.spare_takers.setdefault(entry.expect, entry)
            else:
                movable.append(_begun(entry))
        self.movable = sorted(movable, key=lambda one: -one.last_start)
        self.ready: list[tuple[int, int, _Block]] = []
        self.placed: set[_Block] = set()
        self.now = self.since = NEVER
        self.value: Any = None

    def run(self) -> Iterator[_Block]:
        """Yield all blocks, and the open writes that are needed."""
        yield self._placed(self.blocks[0])
        for block in self.blocks[1:]:
            while block not in self.placed and (deadline := self._deadline()) < block.steps[0].start:
                other = self._begun_by(deadline)
                if other is None:
                    break
                yield self._placed(other)
            if block not in self.placed:
                yield self._placed(block)

    def _placed(self, block: _Block) -> _Block:
        self.placed.add(block)
        for entry in block.steps:
            self.now = max(self.now, entry.start)
            if entry.kind >= WRITE:
                self.since = self.now
        self.value = block.value
        return block

    def _deadline(self) -> int:
        """Return the time by which the current value must be replaced."""
        ends = [one.end for one in self.mismatches.get(self.value, ()) if one.start > self.since]
        deadline = min(ends, default=FOREVER)
        return deadline if deadline >= self.now else FOREVER

    def _begun_by(self, deadline: int) -> _Block | None:
        """Return the most urgent block that can come next and start by the deadline."""
        taker = self.spare_takers.get(self.value)
        if taker is not None and taker.start <= deadline:
            return _begun(taker)
        while self.movable and self.movable[-1].last_start <= deadline:
            block = self.movable.pop()
            heappush(self.ready, (block.first_end, len(self.movable), block))
        while self.ready:
            block = heappop(self.ready)[2]
            if block not in self.placed:
                return block
        return None


def _unexplained(blocks: Iterable[_Block], values: _Values) -> set[Any]:
    """Apply the operations in order, as early as possible; return the values of unexplained mismatches."""
    now, state = NEVER, values.initial
    times, states = [now], [state]
    for block in blocks:
        for entry in block.steps:
            now = max(now, entry.start)
            if (entry.end < now and not entry.open) or (entry.kind != WRITE and entry.expect != state):
                raise _Unsuitable
            if entry.kind >= WRITE:
                state = entry.new
                times.append(now)
                states.append(state)
    unexplained = set()
    for value, mismatches in values.mismatches.items():
        for entry in mismatches:
            place = bisect_right(times, entry.end) - 1
            if states[place] == value and times[place] < entry.start:
                unexplained.add(value)
    return unexplained
