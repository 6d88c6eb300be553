# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check counters that grow or shrink by any amount, as those of other tools do.

A read must lie between the least and the most that the additions so far allow. Within these bounds only a
search can tell whether the counter is linearizable.
"""

from __future__ import annotations

import time
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from heapq import heappop, heappush
from itertools import accumulate

from ....module_utils.model import APPEND, READ
from ...records.anomaly_kinds import NOT_LINEARIZABLE
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..convergence import NOT_READ, Round, last_rounds
from ..entries import FOREVER, NEVER, Entry
from ..findings import MOST_OPERATIONS, Finding, result_of, under_promise
from ..wgl import windows_of

MAX_SECONDS = 60.0
OPEN_COST = 20
"""The search goes back this many operations before it uses one more addition without an answer."""

Configuration = tuple[int, int, tuple[int, ...], int]
"""The first completed operation that is not placed, a bit for each placed one from there on, the number of
open additions used of each amount, and the counter."""


def check_amounts(name: str, operations: Sequence[Operation], eventual: bool) -> JudgedCheck:
    """Check a history of `increase` and `count`; under the promise `eventual` only final reads are exact."""
    counters, deadline = _counters(operations), time.process_time() + MAX_SECONDS
    rounds = last_rounds(operations)
    findings, allowed, doubts = [], [], {}  # type: list[Finding], list[Finding], dict[str, str]
    for key, entries in counters.items():
        wrong = list(_out_of_bounds(key, entries, may_lag=False))
        if eventual:
            allowed += wrong
            findings += _out_of_bounds(key, entries, may_lag=True)
            last = rounds.get(key)
            if last and all(one.end < last.start_ns for one in entries if one.writes and not one.open):
                findings += list(last.divergence()) or _wrong_end(key, entries, last)
            else:
                doubts[key] = NOT_READ
        elif wrong:
            findings += wrong
        else:
            search = _Search(entries)
            ordered = search.run(deadline)
            if ordered is None:
                doubts[key] = "every read is within its bounds, but no order was found in time"
            elif not ordered:
                findings.append(search.finding(key))
            elif not _is_read_last(entries):
                doubts[key] = "it was not read after the last increment"
    check = result_of(name, len(counters), len(operations), findings, doubts, "")
    failed = {one.key for one in findings}
    return (
        under_promise(check, "eventual", (one for one in allowed if one.key not in failed))
        if eventual
        else check
    )


def _counters(operations: Iterable[Operation]) -> dict[str, list[Entry]]:
    """Return the reads of each counter, and the additions that may have taken effect."""
    counters: defaultdict[str, list[Entry]] = defaultdict(list)
    for one in operations:
        kind, is_open = APPEND if one.f == "increase" else READ, one.outcome == "info"
        if one.outcome == "ok" or (is_open and kind == APPEND):
            end = FOREVER if is_open else ended_ns(one)
            counters[one.key].append(Entry(one, kind, one.value, one.value, one.invoke_ns, end, is_open))
    return counters


def _is_read_last(entries: Sequence[Entry]) -> bool:
    """Whether a read can have counted every acknowledged addition."""
    last_ns = max((one.end for one in entries if not one.writes), default=NEVER)
    return all(one.start <= last_ns for one in entries if one.writes and not one.open)


class _Sums:
    """The sum of some amounts until an instant."""

    def __init__(self, amounts: Iterable[tuple[int, int]]) -> None:
        ordered = sorted(amounts)
        self._times = [time_ns for time_ns, _ in ordered]
        self._sums = [0, *accumulate(amount for _, amount in ordered)]

    def before(self, time_ns: int) -> int:
        """Return the sum of the amounts before an instant."""
        return self._sums[bisect_left(self._times, time_ns)]


def _out_of_bounds(key: str, entries: Sequence[Entry], may_lag: bool) -> Iterator[Finding]:
    """Find reads outside their bounds. If they `may_lag`, they need not count acknowledged additions."""
    adds = [one for one in entries if one.writes]
    rises, falls = ([one for one in adds if (one.new > 0) == up] for up in (True, False))
    risen, fallen = (_Sums((one.end, one.new) for one in some if not may_lag) for some in (rises, falls))
    rising, falling = (_Sums((one.start, one.new) for one in some) for some in (rises, falls))
    for read in (one for one in entries if not one.writes):
        lowest, highest = falling.before(read.end + 1), rising.before(read.end + 1)
        least, most = lowest + risen.before(read.start), highest + fallen.before(read.start)
        if not least <= read.expect <= most:
            possible = f"{least} to {most}" if least < most else least
            sentence = f"{_counted(read.operation)}, though the additions so far give {possible}"
            kind = "stale" if lowest <= read.expect <= highest else "unexpected"
            yield Finding(key, sentence, [read.operation], kind=kind)


def _wrong_end(key: str, entries: Sequence[Entry], last: Round) -> Iterator[Finding]:
    """Check that the nodes agreed on the sum of all acknowledged additions and of some open ones."""
    due = sum(one.new for one in entries if one.writes and not one.open)
    sums = {due}
    for amount in (one.new for one in entries if one.open):
        sums |= {total + amount for total in sums}
    if last.last.value not in sums:
        sentence = (
            f"all nodes counted {last.last.value} at {ended_at(last.last)}, though {due} had been added"
        )
        sentence += ", and the additions without an answer do not explain it" * (len(sums) > 1)
        yield Finding(key, sentence, last.reads, kind="lost" if last.last.value < min(sums) else "unexpected")


def _counted(read: Operation) -> str:
    return f"{who(read)} counted {read.value} at {ended_at(read)}"


class _Search:
    """Looks for an order of the operations of one counter, the most advanced configuration first.

    A read that agrees with the counter is placed at once. Of additions with the same amount, the one that
    completes first is used first.
    """

    def __init__(self, entries: Sequence[Entry]) -> None:
        self._closed = sorted((one for one in entries if not one.open), key=lambda one: one.end)
        self._windows = windows_of(self._closed)
        self._starts: defaultdict[int, list[int]] = defaultdict(list)
        """When the open additions of each amount began."""
        for one in sorted((one for one in entries if one.open), key=lambda one: one.start):
            self._starts[one.new].append(one.start)
        self._farthest = 0

    def run(self, deadline: float) -> bool | None:
        """Return whether there is an order; None if time ran out."""
        start = self._settled(0, 0, (0,) * len(self._starts), 0)
        todo, seen = [(0, start)], {start}
        while todo:
            _, configuration = heappop(todo)
            self._farthest = max(self._farthest, configuration[0])
            if configuration[0] == len(self._closed):
                return True
            if time.process_time() > deadline:
                return None
            for move in set(self._moves(*configuration)) - seen:
                seen.add(move)
                heappush(todo, (OPEN_COST * sum(move[2]) - move[0] - move[1].bit_count(), move))
        return False

    def finding(self, key: str) -> Finding:
        """Return the read beyond which no order leads."""
        shown = [one.operation for one in self._closed[: self._farthest + 1]][-MOST_OPERATIONS:]
        sentence = f"{_counted(shown[-1])}, which fits no order of the operations"
        return Finding(key, sentence, shown, kind=NOT_LINEARIZABLE)

    def _waiting(self, first: int, mask: int) -> Iterator[tuple[int, Entry]]:
        """Yield the completed operations that may come next, each with its bit."""
        for place in self._windows[first]:
            if not mask >> (place - first) & 1:
                yield 1 << (place - first), self._closed[place]

    def _settled(self, first: int, mask: int, used: tuple[int, ...], counter: int) -> Configuration:
        while first < len(self._closed):
            mask |= sum(
                bit for bit, one in self._waiting(first, mask) if not one.writes and one.expect == counter
            )
            if not mask & 1:
                break
            first, mask = first + 1, mask >> 1
        return first, mask, used, counter

    def _moves(self, first: int, mask: int, used: tuple[int, ...], counter: int) -> Iterator[Configuration]:
        """Yield the configurations with one more addition. An open one is only of use to a waiting read."""
        waiting = list(self._waiting(first, mask))
        bits = {one.new: bit for bit, one in reversed(waiting) if one.writes}
        for amount, bit in bits.items():
            yield self._settled(first, mask | bit, used, counter + amount)
        if not all(one.writes for _, one in waiting):
            for place, (amount, starts) in enumerate(self._starts.items()):
                if amount not in bits and used[place] < bisect_right(starts, self._closed[first].end):
                    more = (*used[:place], used[place] + 1, *used[place + 1 :])
                    yield self._settled(first, mask, more, counter + amount)
