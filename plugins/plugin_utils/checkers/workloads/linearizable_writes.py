# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check registers whose writes are linearizable, and whose reads may be stale but never go back.

Values are unique, so a read names its write. That write took effect before the read ended, and after the one
that the connection had read before. The check searches for an order of the writes that meets these
conditions. A connection is one process on one node, until one of its requests gets no answer.
"""

from __future__ import annotations

import time
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ....module_utils.model import IMPOSSIBLE, READ, Model
from ....module_utils.workloads.register import LINEARIZABLE_WRITES, RegisterModel
from ...records.anomaly_kinds import NOT_LINEARIZABLE
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..by_steps import has_order
from ..convergence import NOT_READ, Round, last_rounds, rounds_before_rewrites
from ..entries import FOREVER, NEVER, Entry, entries_by_key
from ..findings import Finding, result_of, under_promise
from ..witness import findings_of

NAME = "linearizable-register"
MODEL = RegisterModel()
MAX_SECONDS, SECONDS_PER_KEY = 60.0, 3.0

Change = tuple[Operation, Operation]
"""Two reads in a row of one connection that returned different values."""


@dataclass(frozen=True)
class OrderedWrites(Model):
    """A register in which some values must be written before others; the state has those written so far."""

    earlier: Mapping[Any, set[Any]]
    """For a value, those that come before it."""
    initial: Any = (None, frozenset([None]))

    def step(self, state: Any, operation: Any) -> Any:
        """Return the value and the written values after an operation, or IMPOSSIBLE."""
        value, written = state
        after = MODEL.step(value, operation)
        if after == value:
            return state
        if after is IMPOSSIBLE or not written.issuperset(self.earlier.get(after, ())):
            return IMPOSSIBLE
        return after, written | {after}


class Key:
    """The history of one register. Only the reads on which all nodes agreed at the end must be fresh."""

    def __init__(self, name: str, entries: Sequence[Entry], rounds: Iterable[Round], error_ns: int) -> None:
        self._name, self._error_ns = name, error_ns
        agreed = [one for one in rounds if len(one.sides) == 1]
        self._fresh = {
            id(read): replace(read, invoke_ns=one.start_ns) for one in agreed for read in one.reads
        }
        """The reads that must be fresh, by their identity, each starting when its round did."""
        self._entries = [self._relaxed(entry) if entry.kind == READ else entry for entry in entries]
        self._writers = {entry.new: entry for entry in entries if entry.writes}
        self.is_unique = None not in self._writers and len(self._writers) == sum(
            one.writes for one in entries
        )

    def _relaxed(self, read: Entry) -> Entry:
        fresh = self._fresh.get(id(read.operation))
        return replace(read, start=fresh.invoke_ns - self._error_ns if fresh else NEVER)

    def patterns(self, changes: Iterable[Change]) -> Iterator[Finding]:
        """Find the violations that a few operations prove."""
        yield from findings_of(self._name, self._entries, None)
        for before, after in changes:
            newer, older = self._writers.get(before.value), self._writers.get(after.value)
            if after.value is None or (newer and older and not older.open and older.end < newer.start):
                then = "nothing" if after.value is None else f"the older {after.value}"
                sentence = (
                    f"client {after.process} read {before.value} from {who(before)} at {ended_at(before)}, "
                    f"and then {then} at {ended_at(after)}"
                )
                proof = [*(one.operation for one in (older, newer) if one), before, after]
                yield Finding(self._name, sentence, proof, kind="non-monotonic read")

    def has_order(self, changes: Iterable[Change], deadline_s: float) -> bool | None:
        """Return whether the writes have an order in which these reads go forward; None if time ran out.

        Unanswered writes that nothing saw make the search slow and are rarely needed, so they come second.
        """
        earlier: defaultdict[Any, set[Any]] = defaultdict(set)
        for before, after in changes:
            earlier[after.value].add(before.value)
        model, operations = OrderedWrites(earlier), self._linearizable()
        expected = {entry.expect for entry in self._entries}
        unseen = {id(one.operation) for one in self._writers.values() if one.open and one.new not in expected}
        likely = [one for one in operations if id(one) not in unseen]
        return has_order(likely, model, self._error_ns, deadline_s) or has_order(
            operations, model, self._error_ns, deadline_s
        )

    def disorder(self, changes: Sequence[Change], deadline_s: float) -> Finding:
        """Return the finding of a key without an order, if no pattern shows why."""
        if self.has_order([], deadline_s):
            reads = {id(read): read for change in changes for read in change}
            sentence = "no order of the writes lets the reads of every connection go forward"
            return Finding(self._name, sentence, list(reads.values()), kind="non-monotonic read")
        sentence = "no order of the writes explains their answers and the values that were read"
        return Finding(self._name, sentence, [one.operation for one in self._entries], kind=NOT_LINEARIZABLE)

    def _linearizable(self) -> list[Operation]:
        """Return the fresh reads and the writes; one that was read took effect before that read ended."""
        read_ns: dict[Any, int] = {}
        for entry in sorted((one for one in self._entries if one.kind == READ), key=lambda one: one.end):
            read_ns.setdefault(entry.expect, ended_ns(entry.operation))
        operations = list(self._fresh.values())
        for entry in (one for one in self._entries if one.kind != READ):
            one = entry.operation
            if entry.writes and entry.new in read_ns:
                end_ns = min(read_ns[entry.new], FOREVER if entry.open else ended_ns(one))
                one = replace(one, outcome="ok", complete_ns=end_ns)
            operations.append(one)
        return operations


def check_linearizable_writes(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> JudgedCheck:
    """Check a history of the workload `register`; with `gaps`, nothing can be decided."""
    keys = entries_by_key((one for one in operations if one.outcome != "drop"), MODEL, clock_error_ns)
    rounds, changes, end_s = (
        last_rounds(operations),
        changes_of(operations),
        time.process_time() + MAX_SECONDS,
    )
    findings, allowed, doubts = [], [], {}  # type: list[Finding], list[Finding], dict[str, str]
    earlier_rounds = rounds_before_rewrites(
        operations
    )  # a rewrite would hide the loss of the value before it
    for name, entries in keys.items():
        last = rounds.get(name)
        key = Key(name, entries, filter(None, (earlier_rounds.get(name), last)), clock_error_ns)
        if gaps or not key.is_unique:
            doubts[name] = "operations are missing" if gaps else "a value was written twice"
            continue
        own = [*key.patterns(changes[name]), *(last.divergence() if last else ())]
        deadline_s = min(end_s, time.process_time() + SECONDS_PER_KEY)
        ordered = False if own else key.has_order(changes[name], deadline_s)
        if ordered is False:
            findings += own or [key.disorder(changes[name], deadline_s)]
        elif ordered and last:
            allowed += (replace(one, kind="stale", count=1) for one in findings_of(name, entries, None))
        else:
            doubts[name] = NOT_READ if ordered else "when time ran out"
    writes = sum(entry.writes and not entry.open for entries in keys.values() for entry in entries)
    why_empty = "" if any(keys.values()) else "there was no operation to check"
    check = result_of(
        NAME, len(keys), len(operations), findings, doubts, why_empty, acknowledged_writes=writes
    )
    return under_promise(check, LINEARIZABLE_WRITES, allowed)


def changes_of(operations: Iterable[Operation]) -> defaultdict[str, list[Change]]:
    """Return, by key, where the reads of a connection changed."""
    changes: defaultdict[str, list[Change]] = defaultdict(list)
    last_reads: defaultdict[tuple[str, int], dict[str, Operation]] = defaultdict(dict)
    for one in sorted((one for one in operations if one.outcome != "drop"), key=lambda one: one.invoke_ns):
        reads = last_reads[one.generator, one.process]
        if not one.answered:
            reads.clear()
        elif one.f == "read":
            before, reads[one.key] = reads.get(one.key), one
            if before and before.node == one.node and before.value != one.value:
                changes[one.key].append((before, one))
    return changes
