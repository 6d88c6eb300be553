# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that sets are linearizable: a read returns exactly what was added before some instant of the read.

Elements are unique and never removed, so reads took effect in the order of their sizes. A set passes if each
read contains the one before it, and no operation ended before another began that comes earlier in this order.
Only the other sets are examined element by element.

Under the promise `eventual`, only the last reads of all nodes must be complete.

With `allows_losses`, a check reports everything but the lost elements. The judge uses that result if
`longest_loss` covers them.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from operator import attrgetter, itemgetter
from typing import Any

from ...records.history import Operation
from ...records.read_back import Write
from ...records.results import JudgedCheck
from ..anomaly import ended_at, ended_ns, who
from ..convergence import NOT_READ, Round, last_rounds
from ..entries import NEVER
from ..findings import Finding, result_of, under_promise

NAME = "linearizable-set"


@dataclass(slots=True)
class History:
    """The history of one set: its additions by element, and the reads that were answered."""

    adds: dict[Any, Operation] = field(default_factory=dict)
    failed: dict[Any, Operation] = field(default_factory=dict)
    reads: list[Operation] = field(default_factory=list)

    @property
    def unread(self) -> set[Any]:
        """The elements that were certainly added, but are not in the largest read."""
        largest: list[Any] = max((read.value for read in self.reads), key=len, default=[])
        return {element for element, add in self.adds.items() if add.outcome == "ok"}.difference(largest)

    def without_lost(self, findings: Sequence[Finding]) -> History:
        """Return the history as if the elements that some findings call lost had never been added."""
        lost = {finding.lost_write.value for finding in findings if finding.lost_write}
        adds = {element: add for element, add in self.adds.items() if element not in lost}
        reads = []
        for read in self.reads:
            reads.append(replace(read, value=[element for element in read.value if element not in lost]))
        return History(adds, self.failed, reads)


def check_set(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, allows_losses: bool = False
) -> JudgedCheck:
    """Check a history of the workload `set`; with `gaps`, elements without an addition are ignored. Pure."""
    sets = sets_of(operations, gaps)
    slack_ns = 2 * clock_error_ns  # two clocks may be off in opposite directions
    findings, doubts, delay_ns = [], {}, 0  # type: list[Finding], dict[str, str], int
    for key, one in sets.items():
        own: list[Finding] = []
        rest = one
        has_order = is_linearizable(one, slack_ns)
        if not has_order:
            missing = list(_missing(key, one, slack_ns, allows_losses=allows_losses))
            own = [*_impossible(key, one, slack_ns), *(finding for finding, _ in missing)]
            delay_ns = max([delay_ns, *(delay for _, delay in missing)])
            if allows_losses:
                rest = one.without_lost(own)
                own = [finding for finding in own if not finding.lost_write]
                has_order = is_linearizable(rest, slack_ns)
        if own or not has_order:
            findings += own or [_fork(key, rest)]
        elif rest.unread:
            doubts[key] = f"no read began after {_least(rest.unread)} had been added"
    return result_of(
        NAME, len(sets), len(operations), findings, doubts, "" if sets else "there was no operation to check",
        _drawn, elements=sum(len(one.adds) for one in sets.values()), stable_after_s=delay_ns / 1e9,
        acknowledged_writes=_acknowledged(sets),
    )  # fmt: skip


def check_eventual_set(
    operations: Sequence[Operation], clock_error_ns: int = 0, gaps: bool = False, allows_losses: bool = False
) -> JudgedCheck:
    """Check that the nodes end with the same elements, and with all acknowledged ones. Pure."""
    sets, slack_ns = sets_of(operations, gaps), 2 * clock_error_ns
    rounds = {} if gaps else last_rounds(operations, frozenset)
    findings, allowed, doubts = [], [], {}  # type: list[Finding], list[Finding], dict[str, str]
    for key, one in sets.items():
        own = list(_impossible(key, one, slack_ns))
        last = rounds.get(key)
        rest = one
        if last:
            due_ns = last.start_ns - slack_ns
            lost = [_lost(add, last) for add in _absent(one, last) if _ended_before(add, due_ns)]
            if allows_losses:
                rest = one.without_lost(lost)
            else:
                own += lost
            own += last.divergence()
        if not last or _absent(rest, last):
            doubts[key] = NOT_READ
        if not own and not is_linearizable(rest, slack_ns):
            missing = [finding for finding, _ in _missing(key, rest, slack_ns, lost_is_stale=True)]
            allowed += missing or [_fork(key, rest)]
        findings += own
    check = result_of(
        NAME, len(sets), len(operations), findings, doubts, "" if sets else "there was no operation to check",
        _drawn, acknowledged_writes=_acknowledged(sets),
    )  # fmt: skip
    return under_promise(check, "eventual", allowed)


def _absent(one: History, last: Round) -> list[Operation]:
    """Return the acknowledged additions whose elements no node had in the last round."""
    held = {element for read in last.reads for element in read.value}
    return [add for element, add in one.adds.items() if add.outcome == "ok" and element not in held]


def _lost(add: Operation, last: Round) -> Finding:
    sentence = (
        f"element {add.value} was added by {ended_at(add)}, but no node had it at {ended_at(last.last)}"
    )
    write = Write(ended_ns(add) / 1e9, add.value)
    return Finding(add.key, sentence, [add, *last.reads], kind="lost", lost_write=write)


def _acknowledged(sets: dict[str, History]) -> int:
    return sum(add.outcome == "ok" for one in sets.values() for add in one.adds.values())


def sets_of(operations: Sequence[Operation], gaps: bool) -> dict[str, History]:
    """Return the history of each set."""
    sets: defaultdict[str, History] = defaultdict(History)
    for one in operations:
        if one.f != "add":
            if one.outcome == "ok":
                sets[one.key].reads.append(one)
        elif one.outcome != "drop":
            own = sets[one.key]
            (own.failed if one.outcome == "fail" else own.adds)[one.value] = one
    for own in sets.values() if gaps else ():
        recorded = own.adds.keys() | own.failed.keys()
        own.reads = [
            replace(read, value=[element for element in read.value if element in recorded])
            for read in own.reads
        ]
    return sets


def is_linearizable(one: History, slack_ns: int) -> bool:
    """Whether the operations of a set have an order that agrees with real time."""
    adds, seen = one.adds, set()  # type: dict[Any, Operation], set[Any]
    latest = NEVER  # when the latest operation so far began
    earlier = NEVER  # the same without reads of the same elements, whose order does not matter
    for read in sorted(one.reads, key=_size):
        elements = set(read.value)
        new = elements - seen
        if not len(read.value) == len(elements) == len(seen) + len(new):
            return False
        if new:
            if any(e not in adds or _ended_before(adds[e], latest - slack_ns) for e in new):
                return False
            earlier = latest = max(latest, *(adds[e].invoke_ns for e in new))
            seen = elements
        if _ended_before(read, earlier - slack_ns):
            return False
        latest = max(latest, read.invoke_ns)
    return not any(_ended_before(adds[e], latest - slack_ns) for e in adds.keys() - seen)


def _least(elements: set[Any]) -> Any:
    """Return the smallest of some elements, which may have different types."""
    return min(elements, key=lambda one: (type(one).__name__, one))


def _size(read: Operation) -> int:
    return len(read.value)


def _ended_before(one: Operation, instant_ns: int) -> bool:
    """Whether an operation certainly took effect before an instant."""
    return one.outcome == "ok" and ended_ns(one) < instant_ns


def _impossible(key: str, one: History, slack_ns: int) -> Iterator[Finding]:
    """Find elements that a read returned twice, or that had not been added; report each element once."""
    reported: set[Any] = set()
    checked: set[Any] = set()
    for read in sorted(one.reads, key=ended_ns):
        for element, count in Counter(read.value).items():
            if count == 1 and element in checked:
                continue
            checked.add(element)
            add = one.adds.get(element) or one.failed.get(element)
            if add is None:
                kind, why = "unexpected", ", but it was never added"
            elif add.outcome == "fail":
                kind, why = "unexpected", ", but its addition had failed"
            elif _ended_before(read, add.invoke_ns - slack_ns):
                kind, why = "unexpected", ", before it was added"
            elif count > 1:
                kind, why = "duplicate", ", more than once"
            else:
                continue
            if element not in reported:
                reported.add(element)
                sentence = f"{who(read)} returned element {element} at {ended_at(read)}{why}"
                yield Finding(key, sentence, [add, read] if add else [read], kind=kind)


def _missing(
    key: str, one: History, slack_ns: int, lost_is_stale: bool = False, allows_losses: bool = False
) -> Iterator[tuple[Finding, int]]:
    """Find elements that reads did not return though they had been added, or returned by another read.

    With each, yield for how long reads missed it; 0 if it never came back. With `allows_losses`, a lost
    element is also stale if a read missed it while it was still there.
    """
    answers = [each for each in (*one.adds.values(), *one.reads) if each.outcome == "ok"]
    answers.sort(key=ended_ns, reverse=True)
    evidence: dict[Any, Operation] = {}
    missed: defaultdict[Any, list[Operation]] = defaultdict(list)
    for began_ns, read in sorted(
        ((_latest(one, read).invoke_ns, read) for read in one.reads), key=itemgetter(0)
    ):
        while answers and ended_ns(answers[-1]) + slack_ns < began_ns:
            answer = answers.pop()
            for element in [answer.value] if answer.f == "add" else answer.value:
                evidence.setdefault(element, answer)
        for element in (evidence.keys() & one.adds.keys()).difference(read.value):
            missed[element].append(read)
    returned_ns: dict[Any, int] = {}
    for read in sorted(one.reads, key=ended_ns):
        returned_ns.update(dict.fromkeys(read.value, ended_ns(read)))
    stale: set[int] = set()
    for element, reads in missed.items():
        lost = not lost_is_stale and returned_ns.get(element, NEVER) < reads[-1].invoke_ns
        stale_reads = reads
        if lost:
            yield _vanished(key, one, element, evidence[element], reads[0]), 0
            stale_reads = _before_last_return(one, element, reads, slack_ns) if allows_losses else []
        if stale_reads:
            sentence, proof = _proof(one, element, evidence[element], stale_reads[0])
            uncounted = set(map(id, stale_reads)) - stale
            stale |= uncounted
            delay_ns = stale_reads[-1].invoke_ns - ended_ns(evidence[element])
            yield Finding(key, sentence, proof, kind="stale", count=len(uncounted)), delay_ns


def _vanished(key: str, one: History, element: Any, evidence: Operation, read: Operation) -> Finding:
    """Return that an element is lost. An addition without an answer counts from the read that returned it."""
    add = one.adds[element]
    is_acknowledged = add.outcome == "ok"
    write = Write(ended_ns(add if is_acknowledged else evidence) / 1e9, element)
    sentence, proof = _proof(one, element, evidence, read)
    return Finding(
        key, sentence, proof, kind="lost", unacknowledged=int(not is_acknowledged), lost_write=write
    )


def _before_last_return(
    one: History, element: Any, reads: Sequence[Operation], slack_ns: int
) -> list[Operation]:
    """Return those of some reads that ended before another began that still returned an element."""
    last_ns = max((read.invoke_ns for read in one.reads if element in read.value), default=NEVER)
    return [read for read in reads if _ended_before(read, last_ns - slack_ns)]


def _latest(one: History, read: Operation) -> Operation:
    """Return the latest operation that began before a read took effect: itself, or one of its additions."""
    return max([read, *filter(None, map(one.adds.get, read.value))], key=attrgetter("invoke_ns"))


def _proof(one: History, element: Any, evidence: Operation, read: Operation) -> tuple[str, list[Operation]]:
    """Return why a read should have returned an element: a sentence, and the operations that show it."""
    before, proof = f"was added by {ended_at(evidence)}", [evidence, read]
    if evidence.f != "add":
        before, proof = (
            f"was returned by {who(evidence)} at {ended_at(evidence)}",
            [one.adds[element], evidence, read],
        )
    latest = _latest(one, read)
    if latest is read or ended_ns(evidence) < read.invoke_ns:
        missed = f"did not return it at {ended_at(read)}"
    else:
        missed = f"returned {latest.value}, which was added later, without it at {ended_at(read)}"
        proof.append(latest)
    return f"element {element} {before}, but {who(read)} {missed}", proof


def _fork(key: str, one: History) -> Finding:
    """Return two reads of which neither contains the other."""
    for read, other in pairwise(sorted(one.reads, key=_size)):
        first, second = set(read.value).difference(other.value), set(other.value).difference(read.value)
        if first:
            a, b = _least(first), _least(second)
            sentence = (
                f"{who(read)} returned {a} but not {b} at {ended_at(read)}, "
                f"and {who(other)} {b} but not {a} at {ended_at(other)}"
            )
            return Finding(key, sentence, [one.adds[a], one.adds[b], read, other], kind="long fork")
    raise AssertionError(f"the history of {key} has neither an order nor a fault")


def _drawn(one: Operation) -> Any:
    """Return the value of an operation, shortened for the diagram."""
    return one.value if one.f == "add" else f"read {len(one.value)} elements"
