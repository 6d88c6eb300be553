# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Infer from writes and reads of registers which isolation level a history allows.

Values are unique, so each read names its writer. The order of values is known where a transaction
read one and wrote the next. Such values form chains; each starts with nil or with a blind write. The chain of
nil comes first, and real time may order the others. As in Elle, a cycle is not found if it needs an order of
blind writes that nothing shows: that problem is NP-complete.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import accumulate
from typing import Any, NamedTuple

from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_ns
from ..entries import FOREVER
from .cycles import LATER_RW, LATER_WW, LEVELS, RT, RW, STRICT, UNSEEN, WR
from .isolation import ABORTED, OWN, PARTIAL, UNWRITTEN, Transactions, check_groups

NAME = "register-isolation"
SENTENCES = {
    UNSEEN: "{0} wrote {2} without seeing {3}, which {1} wrote",
    WR: "{0} wrote {3} to {2}, which {1} read",
    RW: "{0} read {2} before {1} wrote {3}",
    RT: "{0} ended before {1} started",
    LATER_WW: "{0} wrote {2}, which by real time held {3} of {1} only later",
    LATER_RW: "{0} read {2}, which by real time held {3} of {1} only later",
    ABORTED: "{0} failed to write {3} to {2}, but {1} read it",
    PARTIAL: "{0} wrote {3} to {2} and overwrote it, but {1} read it",
    OWN: "{0} read {3} in {2} after it had seen or written {4}",
    UNWRITTEN: "{0} read {3} in {2}, which no transaction wrote",
}


@dataclass(slots=True, eq=False)
class Version:
    """A value of a register; transactions are numbers. Nil has no writer."""

    name: str
    value: Any
    writer: int | None
    is_last: bool = True
    """Whether it is the last one that its writer wrote to the register."""
    is_blind: bool = True
    readers: list[int] = field(default_factory=list)
    successors: list[Version] = field(default_factory=list)
    """The values of the transactions that read this one first."""


class Chain(NamedTuple):
    """Values that follow each other, and the first end and the last start of their writers and readers."""

    first: Version
    last: Version
    first_end: int
    last_start: int


class Group(Transactions):
    """The transactions on one group of registers."""

    sentences = SENTENCES
    why_empty = "no written value was read"

    def __init__(self, operations: Sequence[Operation], slack_ns: int) -> None:
        super().__init__(operations, slack_ns)
        self._registers: dict[str, dict[Any, Version]] = {}
        for number, one in enumerate(self.operations):
            self._add_writes(number, one)
        happened = {number for number, one in enumerate(self.operations) if one.outcome == "ok"}
        for number in sorted(happened):
            self._add_reads(number, self.operations[number])
        read = [one for versions in self._registers.values() for one in versions.values() if one.readers]
        writers = [one.writer for one in read if one.writer is not None]
        self.elements = len(writers)
        happened.update(writers)
        for versions in self._registers.values():
            self._link_register(list(versions.values()), happened)
        self._link_times(happened)

    @staticmethod
    def describe(f: str, name: str, value: Any) -> str:
        """Describe a step."""
        return (
            f"write {value} to {name}" if f == "w" else f"read {name} = {'nil' if value is None else value}"
        )

    def _add_writes(self, number: int, one: Operation) -> None:
        last: dict[str, Version] = {}
        for f, name, value in one.value:
            if name not in self._registers:
                self._registers[name] = {None: Version(name, None, None, is_blind=False)}
            if f == "w":
                if name in last:
                    last[name].is_last = False
                last[name] = self._registers[name][value] = Version(name, value, number)
            elif f != "r":
                raise ValueError(f"given the step {f!r}; allowed: r, w")

    def _add_reads(self, number: int, one: Operation) -> None:
        """Link a transaction to what it read, and its last writes to the values that they replaced."""
        known: dict[str, Any] = {}
        replaced: dict[str, Version | None] = {}
        written: set[Version] = set()
        for f, name, value in one.value:
            version = self._registers[name].get(value)
            if f == "w" and version:
                written.add(version)
                if version.is_last and (before := replaced.get(name)):
                    before.successors.append(version)
                    version.is_blind = False
            elif name not in known or known[name] != value:
                if name in known:
                    self._observe(OWN, number, number, name, value, known[name])
                if version not in written and self._is_valid(number, name, value) and name not in known:
                    replaced[name] = version
            known[name] = value

    def _is_valid(self, reader: int, name: str, value: Any) -> bool:
        """Add a read; returns whether a transaction can have left its value behind."""
        version = self._registers[name].get(value)
        if version is None:
            self._observe(UNWRITTEN, reader, reader, name, value)
            return False
        if version.writer is not None:
            if self.operations[version.writer].outcome == "fail":
                self._observe(ABORTED, version.writer, reader, name, value)
                return False
            self.dependencies.add(version.writer, reader, WR, name, value)
            if not version.is_last:
                self._observe(PARTIAL, version.writer, reader, name, value)
                return False
        version.readers.append(reader)
        return True

    def _link_register(self, versions: Sequence[Version], happened: Collection[int]) -> None:
        """Order the values of one register; the first one is nil."""
        for version in versions:
            rivals = {one.writer for one in version.successors}
            for successor in version.successors[:2]:  # two are a lost update already
                for reader in version.readers:
                    self._link(reader, successor, UNSEEN if reader in rivals else RW)
        blind = [
            self._chain(one) for one in versions if one.is_blind and one.is_last and one.writer in happened
        ]
        first = list(_following(versions[0]))[-1]
        for chain in blind:
            self._link_versions(first, chain.first, UNSEEN, RW)
        for earlier, later in _by_real_time(blind):
            self._link_versions(earlier.last, later.first, LATER_WW, LATER_RW)

    def _chain(self, first: Version) -> Chain:
        versions = list(_following(first))
        users = [
            self.operations[one]
            for each in versions
            for one in (each.writer, *each.readers)
            if one is not None
        ]
        ends = (ended_ns(one) + self.slack_ns for one in users if one.outcome == "ok")
        return Chain(first, versions[-1], min(ends, default=FOREVER), max(one.invoke_ns for one in users))

    def _link_versions(self, earlier: Version, later: Version, of_writer: int, of_readers: int) -> None:
        self._link(earlier.writer, later, of_writer)
        for reader in earlier.readers:
            self._link(reader, later, of_readers)

    def _link(self, before: int | None, version: Version, why: int) -> None:
        """Order a transaction before the writer of a value."""
        if before is not None and version.writer is not None and before != version.writer:
            self.dependencies.add(before, version.writer, why, version.name, version.value)


def _following(version: Version) -> Iterator[Version]:
    """Yield the chain that starts with a value."""
    yield version
    while version.successors:
        version = version.successors[0]
        yield version


def _by_real_time(chains: Sequence[Chain]) -> Iterator[tuple[Chain, Chain]]:
    """Yield the pairs of chains that real time orders, without most of those that follow from others."""
    ordered = sorted(chains, key=lambda one: one.first_end)
    ends = [one.first_end for one in ordered]
    latest = list(accumulate(ordered, _two_latest, initial=list[Chain]()))
    for chain in ordered:
        count = bisect_left(ends, chain.last_start)
        if between := next((one for one in latest[count] if one is not chain), None):
            others = ordered[bisect_left(ends, between.last_start) : count]
            yield from ((one, chain) for one in (between, *others) if one is not chain)


def _two_latest(chains: list[Chain], chain: Chain) -> list[Chain]:
    return sorted([*chains, chain], key=lambda one: -one.last_start)[:2]


def check_registers(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, level: str = LEVELS[STRICT]
) -> JudgedCheck:
    """Check that a history of the workload `rw_register` has an isolation level.

    With `gaps`, operations may be missing, and a value without a writer is no anomaly.
    """
    return check_groups(NAME, Group, operations, clock_error_ns, gaps, level)
