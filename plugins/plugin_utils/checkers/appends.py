# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the history of a string without a search, if each read shows which puts and appends made it.

That is so if no written piece starts with another one, and time tells equal pieces apart. The string is then
like a register that holds its last writer. An append that was read is a compare-and-set from the writer
before it. An append that was never read is a write, since no read follows it until the next put.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator, Sequence
from itertools import accumulate, pairwise
from operator import attrgetter
from typing import Any

from ...module_utils.model import APPEND, CAS, READ, WRITE
from . import blocks
from .blocks import Contradiction
from .entries import Entry


class _Ambiguous(Exception):
    """Several operations may have written a piece of a read."""


def has_order(entries: Sequence[Entry], initial: Any) -> bool:
    """Like `blocks.has_order`, for entries that may be appends."""
    if initial != "" or not _can_be_split(entries):
        return blocks.has_order(entries, initial)
    key = _Key(entries)
    try:
        return key.has_order()
    except _Ambiguous:
        return False
    except Contradiction as problem:
        raise Contradiction(key.with_origins(problem.entries)) from None


def _can_be_split(entries: Sequence[Entry]) -> bool:
    """Whether there are appends, all values are strings, and no written one starts with a different one."""
    kinds = {entry.kind for entry in entries}
    if APPEND not in kinds or not kinds <= {READ, WRITE, APPEND}:
        return False
    if not all(type(entry.new if entry.writes else entry.expect) is str for entry in entries):
        return False
    pieces = sorted({entry.new for entry in entries if entry.writes})
    return pieces[0] != "" and not any(longer.startswith(piece) for piece, longer in pairwise(pieces))


class _Key:
    """The history of one string."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        self._entries = entries
        self._writers: dict[str, list[Entry]] = {}
        for entry in (entry for entry in entries if entry.writes):
            self._writers.setdefault(entry.new, []).append(entry)
        self._lengths = sorted(set(map(len, self._writers)))
        puts = sorted((one for one in entries if one.kind == WRITE and not one.open), key=lambda one: one.end)
        self._put_ends = [one.end for one in puts]
        self._latest_puts: list[Entry] = list(
            accumulate(puts, lambda a, b: max(a, b, key=attrgetter("start")))
        )
        self._before: dict[Entry, tuple[Entry | None, Entry]] = {}
        """For each writer that was read, the writer before it and a read that shows this."""

    def has_order(self) -> bool:
        """Return whether the register has an order; raises Contradiction or _Ambiguous."""
        last = {read: self._last_writer(read) for read in self._entries if read.kind == READ}
        originals = {}
        for one in self._entries:
            kind, expect = one.kind, last.get(one)
            if kind == APPEND:
                kind, expect = (CAS, self._before[one][0]) if one in self._before else (WRITE, None)
            originals[Entry(one.operation, kind, expect, one, one.start, one.end, one.open)] = one
        try:
            return blocks.has_order(list(originals), None)
        except Contradiction as problem:
            involved = [originals[entry] for entry in problem.entries]
            witnesses = (self._before[one][1] for one in involved if one in self._before)
            raise Contradiction([*involved, *witnesses]) from None

    def with_origins(self, entries: Sequence[Entry]) -> Iterator[Entry | None]:
        """Yield some entries, all writers that their reads may show, and the puts before these reads."""
        reads = [entry for entry in entries if entry.kind == READ]
        shown = (piece for piece in self._writers if any(piece in read.expect for read in reads))
        writers = (writer for piece in shown for writer in self._writers[piece])
        yield from dict.fromkeys([*entries, *writers, *map(self._put_before, reads)])

    def _last_writer(self, read: Entry) -> Entry | None:
        """Store the order of the writers that a read shows, and return the last one."""
        text, at, previous = read.expect, 0, None
        while at < len(text):
            writer = self._writer(read, at)
            other, witness = self._before.setdefault(writer, (previous, read))
            if other is not previous or (at and writer.kind == WRITE):
                raise Contradiction([witness, read])
            at, previous = at + len(writer.new), writer
        return previous

    def _writer(self, read: Entry, at: int) -> Entry:
        """Return the writer of the piece that starts at a place in a read."""
        writers: Sequence[Entry] = ()
        for length in self._lengths:
            writers = writers or self._writers.get(read.expect[at : at + length], ())
        if len(writers) > 1:
            put = self._put_before(read)
            begun = (one for one in writers if one.start <= read.end)
            writers = [one for one in begun if put is None or one.open or one.end >= put.start]
        if len(writers) > 1:
            raise _Ambiguous
        if not writers:
            raise Contradiction([read])
        return writers[0]

    def _put_before(self, read: Entry) -> Entry | None:
        """Return the last put that completed before a read began. It erased all that completed before it."""
        count = bisect_left(self._put_ends, read.start)
        return self._latest_puts[count - 1] if count else None
