# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that counters are linearizable: a read returns the number of increments before some instant of it.

That is so unless a read counts more increments than have begun, or too few. Since any earlier read, and since
the beginning, the number must have grown by all increments that took place entirely between the two.

Under the promise `eventual`, only the last reads of all nodes must count enough.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import islice
from operator import attrgetter
from typing import Any

from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..convergence import NOT_READ, Round, last_rounds
from ..entries import FOREVER, NEVER
from ..findings import Finding, result_of, under_promise
from .amounts import check_amounts

NAME = "linearizable-counter"
MOST_INCREMENTS = 8
"""Maximum number of increments that are reported with a wrong read."""


@dataclass(slots=True)
class Interval:
    """An operation, the instants between which it took effect, and the number that a read returned."""

    start_ns: int
    end_ns: int
    operation: Any = None
    number: int = 0


BEGINNING = Interval(NEVER, NEVER)


@dataclass(slots=True)
class History:
    """The history of one counter: increments that may have taken effect, and answered reads by start."""

    increments: list[Interval] = field(default_factory=list)
    reads: list[Interval] = field(default_factory=list)

    @property
    def acknowledged(self) -> int:
        """The number of increments that certainly took effect."""
        return sum(increment.end_ns < FOREVER for increment in self.increments)


def check_counter(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> JudgedCheck:
    """Check a history of the workload `counter`; with `gaps`, no number is too high. Pure."""
    if _has_amounts(operations):
        return check_amounts(NAME, operations, eventual=False)
    counters = counters_of(operations, clock_error_ns)
    findings, doubts = [], {}  # type: list[Finding], dict[str, str]
    for key, one in counters.items():
        own = list(_too_low(key, one)) or ([] if gaps else list(_too_high(key, one)))
        findings += own
        if not own and max((read.number for read in one.reads), default=0) < one.acknowledged:
            doubts[key] = "it was not read after the last increment"
    why_empty = "" if counters else "there was no operation to check"
    total = sum(one.acknowledged for one in counters.values())
    return result_of(
        NAME, len(counters), len(operations), findings, doubts, why_empty, acknowledged_increments=total
    )


def check_eventual_counter(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False
) -> JudgedCheck:
    """Check that the nodes end with the same number, which includes all acknowledged increments. Pure."""
    if _has_amounts(operations):
        return check_amounts(NAME, operations, eventual=True)
    counters = counters_of(operations, clock_error_ns)
    rounds = {} if gaps else last_rounds(operations)
    findings, allowed, doubts = [], [], {}  # type: list[Finding], list[Finding], dict[str, str]
    for key, one in counters.items():
        own = [] if gaps else list(_too_high(key, one))
        last = rounds.get(key)
        if last:
            own += list(last.divergence()) or _lost(key, one, last, clock_error_ns)
        if not last or last.last.value < one.acknowledged:
            doubts[key] = NOT_READ
        if not own:
            limits = zip(one.reads, _least(one), strict=True)
            low = (read for read, (least, _) in limits if read.number < least)
            allowed += (Finding(key, "", [read.operation], kind="stale") for read in low)
        findings += own
    why_empty = "" if counters else "there was no operation to check"
    total = sum(one.acknowledged for one in counters.values())
    check = result_of(
        NAME, len(counters), len(operations), findings, doubts, why_empty, acknowledged_increments=total
    )
    return under_promise(check, "eventual", allowed)


def _has_amounts(operations: Sequence[Operation]) -> bool:
    """Whether the history is one of another tool, which adds other amounts than 1."""
    return any(one.f == "increase" for one in operations)


def _lost(key: str, one: History, last: Round, error_ns: int) -> Iterator[Finding]:
    """Check the number on which the nodes agreed."""
    due = [each.operation for each in one.increments if each.end_ns < last.start_ns - error_ns]
    read = last.last
    if read.value < len(due):
        sentence = (
            f"all nodes counted {read.value} at {ended_at(read)}, "
            f"though {_increments(len(due))} had been acknowledged"
        )
        yield Finding(
            key, sentence, [*due[-MOST_INCREMENTS:], read], kind="lost", count=len(due) - read.value
        )


def counters_of(operations: Sequence[Operation], error_ns: int) -> dict[str, History]:
    """Return the history of each counter; its intervals allow for clocks that are off by `error_ns`."""
    counters: defaultdict[str, History] = defaultdict(History)
    for one in operations:
        interval = Interval(one.invoke_ns - error_ns, ended_ns(one) + error_ns, one)
        if one.f != "increment":
            if one.outcome == "ok":
                interval.number = one.value
                counters[one.key].reads.append(interval)
        elif one.outcome in ("ok", "info"):
            interval.end_ns = interval.end_ns if one.outcome == "ok" else FOREVER
            counters[one.key].increments.append(interval)
    for own in counters.values():
        own.reads.sort(key=attrgetter("start_ns"))
    return counters


def _least(one: History) -> Iterator[tuple[int, Interval]]:
    """Yield the least number that each read may return, and the earlier read that requires it.

    Every read sets a limit when it ends, and an increment raises the limits that were set before it began. A
    limit is kept while it is higher than all before it; `steps` has the differences.
    """
    setters, ends, steps, highest = [BEGINNING], [NEVER], [0], 0
    ended = sorted([*one.increments, *one.reads], key=attrgetter("end_ns"), reverse=True)
    for read in one.reads:
        while ended and ended[-1].end_ns < read.start_ns:
            last = ended.pop()
            if last.operation.f != "increment":
                if last.number > highest:
                    setters.append(last)
                    ends.append(last.end_ns)
                    steps.append(last.number - highest)
                    highest = last.number
                continue
            place = bisect_left(ends, last.start_ns)  # of the first limit that it does not raise
            if place == len(ends):
                highest += 1
            elif steps[place] > 1:
                steps[place] -= 1
            else:
                del setters[place], ends[place], steps[place]
        yield highest, setters[-1]


def _too_low(key: str, one: History) -> Iterator[Finding]:
    """Find reads that returned too little. If all the last ones did, report the first of them as a loss."""
    limits = list(zip(one.reads, _least(one), strict=True))
    right = [place for place, (read, (least, _before)) in enumerate(limits) if read.number >= least]
    last_right = max(right, default=-1)
    for place, (read, (least, before)) in enumerate(limits[: last_right + 2]):
        if place > last_right:
            last, (due, _before) = limits[-1]
            acknowledged = sum(increment.end_ns < last.start_ns for increment in one.increments)
            loss = _missed(key, one, before, read, least, "lost")
            yield replace(loss, count=due - last.number, unacknowledged=due - max(acknowledged, last.number))
        elif read.number < least:
            yield _missed(key, one, before, read, least, "stale")


def _missed(key: str, one: History, before: Interval, read: Interval, least: int, kind: str) -> Finding:
    """Return why a read should have returned at least a number: an earlier read, and increments after it."""
    number, reasons, proof = least - before.number, [], [read.operation]
    if before is not BEGINNING:
        reasons.append(f"{who(before.operation)} had counted {before.number} at {ended_at(before.operation)}")
        proof.append(before.operation)
    if number:
        reasons.append(f"{_increments(number)} had been acknowledged")
        between = (
            each.operation
            for each in one.increments
            if before.end_ns < each.start_ns and each.end_ns < read.start_ns
        )
        proof += islice(between, min(number, MOST_INCREMENTS))
    return Finding(key, f"{_counted(read)}, though {' and later '.join(reasons)}", proof, kind=kind)


def _too_high(key: str, one: History) -> Iterator[Finding]:
    """Find the first read that returned more than the increments that had begun."""
    starts = sorted(increment.start_ns for increment in one.increments)
    for read in one.reads:
        most = bisect_right(starts, read.end_ns)
        if read.number > most:
            sentence = f"{_counted(read)}, though only {_increments(most)} had been sent"
            yield Finding(key, sentence, [read.operation], kind="unexpected")
            return


def _counted(read: Interval) -> str:
    return f"{who(read.operation)} counted {read.number} at {ended_at(read.operation)}"


def _increments(number: int) -> str:
    return f"{number} increment{'' if number == 1 else 's'}"
