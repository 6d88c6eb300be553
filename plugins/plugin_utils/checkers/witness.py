# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Explain in one sentence why the operations of one key have no valid order.

Each pattern is a complete proof: a few operations, and a check of the key's whole history that nothing else
can explain them.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import accumulate, takewhile
from typing import Any

from ...module_utils.model import APPEND, CAS, DIFFERS, READ
from ..records.anomaly_kinds import NOT_LINEARIZABLE
from .anomaly import who
from .entries import FOREVER, NEVER, Entry
from .findings import Finding


@dataclass(frozen=True, slots=True)
class Proof:
    """Operations that have no valid order, and the sentence that explains why."""

    entries: list[Entry]
    sentence: str
    kind: str
    lost: frozenset[Any] = frozenset()
    """The acknowledged values that it shows to be lost."""


class _Key:
    """The history of one key, indexed for the patterns."""

    def __init__(self, entries: Sequence[Entry], initial: Any) -> None:
        self.initial = initial
        self.closed = sorted((entry for entry in entries if not entry.open), key=lambda entry: entry.end)
        self.writers: dict[Any, list[Entry]] = {}
        changes = sorted((entry for entry in entries if entry.writes), key=lambda entry: entry.start)
        self.open_changes = [entry for entry in changes if entry.open]
        self.changes = [entry for entry in changes if not entry.open]
        self.begins = [entry.start for entry in self.changes]
        self.last_ends = list(accumulate((entry.end for entry in self.changes), max))
        for entry in changes:
            self.writers.setdefault(entry.new, []).append(entry)
        self.settled = {value: _settled(writers) for value, writers in self.writers.items()}
        self.takers: dict[Any, Entry] = {}
        for entry in self.closed:
            if entry.kind == CAS:
                self.takers.setdefault(entry.expect, entry)
        self.ends: list[int] = []
        self.latest: list[Entry] = []
        self.last_seen = {entry.expect: entry.end for entry in self.closed if entry.observes}
        self.survivals = {
            entry.expect: entry
            for entry in self.closed
            if entry.kind == CAS or (entry.kind == READ and entry.operation.phase != "main")
        }
        """For each value, the last operation that no stale replica explains: a cas or a final read."""

    def origins(self, entry: Entry) -> list[Entry]:
        """Return the writers that may have written the value that `entry` saw."""
        writers = self.writers.get(entry.expect, [])
        return [writer for writer in writers if writer is not entry and writer.start <= entry.end]

    def settled_by(self, entry: Entry) -> int | None:
        """Return when the last of the `origins` completed; None if there is none."""
        begins, ends = self.settled.get(entry.expect, ([], []))
        place = bisect_right(begins, entry.end)
        return ends[place - 1] if place else None

    def changes_between(self, since: int, end: int) -> Iterator[Entry]:
        """Yield the writers that may have changed the value between two instants."""
        yield from takewhile(lambda entry: entry.start <= end, self.open_changes)
        place = bisect_right(self.begins, end) - 1
        while place >= 0 and self.last_ends[place] >= since:
            if self.changes[place].end >= since:
                yield self.changes[place]
            place -= 1

    def lost_before(self, entry: Entry, newer: Entry, since: int) -> frozenset[Any]:
        """Return the values acknowledged from an instant until a stale `entry`, if they are gone.

        They are if the old value survived the `newer` one, which was not seen again.
        """
        last = self.survivals.get(entry.expect)
        if last is None or last.start <= newer.end or self.settled_by(last) != self.settled_by(entry):
            return frozenset()
        if self.last_seen.get(_value(newer), NEVER) >= last.start:
            return frozenset()
        between = self.changes[bisect_right(self.begins, since) : bisect_left(self.begins, entry.start)]
        return frozenset(one.new for one in between if one.end < entry.start)

    def accept(self, entry: Entry) -> None:
        """Add the next completed operation that saw or set a value to those that `before` returns."""
        self.ends.append(entry.end)
        self.latest.append(
            entry if not self.latest or entry.start > self.latest[-1].start else self.latest[-1]
        )

    def before(self, start: int) -> Entry | None:
        """Return the last invoked of the operations that saw or set a value and completed before `start`."""
        place = bisect_left(self.ends, start) - 1
        return self.latest[place] if place >= 0 else None


def prove(entries: Sequence[Entry], initial: Any) -> Proof | None:
    """Return a proof for the earliest operation that fits a pattern; None if there is none."""
    return next(_proofs(entries, initial), None)


def findings_of(key: str, entries: Sequence[Entry], initial: Any) -> Iterator[Finding]:
    """Yield a finding for each operation that fits a pattern; each lost value counts once."""
    lost: set[Any] = set()
    for proof in _proofs(entries, initial):
        count = len(proof.lost - lost) if proof.lost else 1
        lost |= proof.lost
        operations = [entry.operation for entry in proof.entries]
        yield Finding(key, proof.sentence, operations, kind=proof.kind, count=count)


def _proofs(entries: Sequence[Entry], initial: Any) -> Iterator[Proof]:
    if any(entry.kind == APPEND for entry in entries):
        return
    key = _Key(entries, initial)
    for entry in key.closed:
        matches = (pattern(key, entry) for pattern in (_from_nowhere, _stale, _taken_twice, _wrong_mismatch))
        proof = next(filter(None, matches), None)
        if proof:
            yield proof
        if entry.writes or (entry.kind == READ and not proof):  # a wrong read does not make later ones wrong
            key.accept(entry)


def _from_nowhere(key: _Key, entry: Entry) -> Proof | None:
    """Match a value that was seen before any operation started to write it."""
    if not _saw_another(entry) or entry.expect == key.initial or key.settled_by(entry) is not None:
        return None
    later = [writer for writer in key.writers.get(entry.expect, []) if writer is not entry]
    if later:
        reason = f"before {who(later[0].operation)} began to write it at {_s(later[0].start)}"
    else:
        reason = "although nothing wrote it"
    return Proof([entry, *later[:1]], f"{_saw(entry)} {reason}", "unexpected")


def _stale(key: _Key, entry: Entry) -> Proof | None:
    """Match a value that was seen although it had been overwritten, and not written again."""
    if not _saw_another(entry):
        return None
    settled = key.settled_by(entry)
    if settled is None:
        if entry.expect != key.initial:
            return None
        settled = NEVER
    other = key.before(entry.start)
    if other is None or other.start <= settled or _value(other) == entry.expect:
        return None
    lost = key.lost_before(entry, other, settled)
    writers = (one for one in key.writers.get(_value(other), []) if not one.open)
    other = next((one for one in writers if settled < one.start and one.end < entry.start), other)
    kind = "lost" if lost else "lost update" if entry.kind == CAS and other.writes else "stale"
    again = "" if entry.expect is None else f" and nothing wrote {_show(entry.expect)} again"
    sentence = f"{_saw(entry)} although {_had(other)}{again}"
    last_origin = sorted(key.origins(entry), key=lambda writer: writer.end)[-1:]
    return Proof([*last_origin, other, entry], sentence, kind, lost)


def _taken_twice(key: _Key, entry: Entry) -> Proof | None:
    """Match two compare-and-sets that both replaced a value that existed only once."""
    if entry.kind != CAS or entry.expect == entry.new:
        return None
    writers = key.writers.get(entry.expect, [])
    if len(writers) + (entry.expect == key.initial) != 1:
        return None
    other = key.takers[entry.expect]
    if other is entry:
        return None
    sentence = (
        f"{who(other.operation)} and {who(entry.operation)} both replaced {_show(entry.expect)}, by "
        f"{_show(other.new)} and by {_show(entry.new)} at {_s(other.end)} and {_s(entry.end)}, although it "
        "existed only once"
    )
    return Proof([*writers, other, entry], sentence, "lost update")


def _wrong_mismatch(key: _Key, entry: Entry) -> Proof | None:
    """Match a failed comparison with a value that the key certainly held all the time."""
    if entry.kind != DIFFERS:
        return None
    other = key.before(entry.start)
    since = NEVER if other is None else other.start
    if (key.initial if other is None else _value(other)) != entry.expect:
        return None
    writers = key.changes_between(since, entry.end)
    if any(writer is not other and writer.new != entry.expect for writer in writers):
        return None
    state = f"{_had(other)} and nothing changed it" if other else "nothing had been written yet"
    answer = (
        f"{who(entry.operation)} was told at {_s(entry.end)} that the key did not hold {_show(entry.expect)}"
    )
    return Proof([*([other] if other else []), entry], f"{answer} although {state}", NOT_LINEARIZABLE)


def _saw_another(entry: Entry) -> bool:
    """Whether the entry saw a value that it did not write itself."""
    return entry.observes and not (entry.kind == CAS and entry.expect == entry.new)


def _settled(writers: Sequence[Entry]) -> tuple[list[int], list[int]]:
    """Return when each writer started, and when it and all before it had completed."""
    ends = accumulate((FOREVER if writer.open else writer.end for writer in writers), max)
    return [writer.start for writer in writers], list(ends)


def _value(entry: Entry) -> Any:
    """Return the value that the key held after the entry."""
    return entry.new if entry.writes else entry.expect


def _saw(entry: Entry) -> str:
    did = "read" if entry.kind == READ else "removed" if entry.new is None else "replaced"
    if entry.kind == READ and entry.expect is None:
        return f"{who(entry.operation)} found nothing at {_s(entry.end)}"
    return f"{who(entry.operation)} {did} {_show(entry.expect)} at {_s(entry.end)}"


def _had(entry: Entry) -> str:
    if entry.kind == READ:
        return f"{who(entry.operation)} read {_show(entry.expect)} by {_s(entry.end)}"
    if entry.new is None:
        return f"{who(entry.operation)} removed what was there by {_s(entry.end)}"
    return f"{_show(entry.new)} was written by {_s(entry.end)}"


def _show(value: Any) -> str:
    return "nothing" if value is None else str(value)


def _s(time_ns: int) -> str:
    return f"{time_ns / 1e9:.3f} s"


def general_sentence(entries: Sequence[Entry], smallest: bool) -> str:
    """Describe a set of operations without an order if no pattern fits."""
    start = min((entry.operation.invoke_ns for entry in entries), default=0)
    end = max((max(entry.operation.invoke_ns, _end(entry)) for entry in entries), default=0)
    which = "these" if smallest else "the"
    return (
        f"no order of {which} {len(entries)} operations between {_s(start)} and {_s(end)} explains the "
        "answers"
    )


def _end(entry: Entry) -> int:
    complete = entry.operation.complete_ns
    return entry.operation.invoke_ns if entry.open or complete is None else complete
