# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive an isolation level from the dependencies of transactions, on lists or on registers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any, ClassVar

from ...records.anomaly_kinds import rank
from ...records.history import Operation
from ...records.results import JudgedCheck
from ..anomaly import ended_ns
from ..findings import Finding, result_of, under_promise
from .cycles import LEVELS, NONE, READ_COMMITTED, READ_UNCOMMITTED, RT, STRICT, Anomaly, Dependencies, Link

ABORTED, PARTIAL, OWN, TWICE, UNKNOWN, FORK, UNWRITTEN = range(10, 17)
"""Observations that are anomalies by themselves."""
ANOMALIES = {
    ABORTED: ("G1a", READ_UNCOMMITTED),
    PARTIAL: ("G1b", READ_UNCOMMITTED),
    FORK: ("incompatible order", READ_UNCOMMITTED),
    OWN: ("internal", READ_COMMITTED),
    TWICE: ("duplicate element", NONE),
    UNKNOWN: ("unknown element", NONE),
    UNWRITTEN: ("unexpected", NONE),
}


class Transactions:
    """The transactions on one key, numbered in order of invocation. A subclass infers their dependencies."""

    sentences: ClassVar[Mapping[int, str]]
    """A clause for each type of link, with both transactions and what the link is about."""
    why_empty: ClassVar[str]
    """The reason why a history without `elements` is unknown."""

    def __init__(self, operations: Sequence[Operation], slack_ns: int) -> None:
        self.operations = sorted(operations, key=lambda one: one.invoke_ns)
        self.slack_ns = slack_ns
        self.observations: list[Link] = []
        self.dependencies = Dependencies()
        self.elements = 0
        """How many of the written values were read."""

    @staticmethod
    def describe(f: str, name: str, value: Any) -> str:
        """Describe a step in a few words."""
        raise NotImplementedError

    def anomalies(self, gaps: bool) -> Iterator[Anomaly]:
        """Yield the anomalies that single observations show, and the worst cycle."""
        for link in self.observations:
            if not (gaps and link.why in (UNKNOWN, UNWRITTEN)):
                yield Anomaly(*ANOMALIES[link.why], [link])
        cycle = self.dependencies.worst_cycle()
        if cycle:
            yield cycle

    def finding(self, key: str, anomaly: Anomaly) -> Finding:
        """Describe an anomaly, with a name for each of its transactions."""
        numbers = sorted({number for link in anomaly.links for number in (link.before, link.after)})
        names = {number: f"T{place}" for place, number in enumerate(numbers, 1)}
        first = min(range(len(anomaly.links)), key=lambda place: anomaly.links[place].before)
        clauses = [
            self.sentences[link.why].format(
                names[link.before], names[link.after], *("nil" if one is None else one for one in link.about)
            )
            for link in [*anomaly.links[first:], *anomaly.links[:first]]
        ]
        if anomaly.links[0].why not in ANOMALIES:
            clauses.append("so T1 would have to come before itself")
        proof = [self._labelled(name, self.operations[number]) for number, name in names.items()]
        return Finding(key, "; ".join(clauses), proof, kind=anomaly.name)

    def _labelled(self, name: str, operation: Operation) -> Operation:
        """Return a transaction with its name and its steps as a short text."""
        steps = ", ".join(self.describe(*step) for step in operation.value)
        return replace(operation, value=f"{name}: {steps}")

    def _observe(self, why: int, before: int, after: int, *about: Any) -> None:
        self.observations.append(Link(before, after, why, about))

    def _link_times(self, happened: Collection[int]) -> None:
        """Order transactions by real time; links that follow from others are left out."""
        events = [(self.operations[number].invoke_ns, False, number) for number in happened]
        events += [
            (ended_ns(self.operations[number]) + self.slack_ns, True, number)
            for number in happened
            if self.operations[number].outcome == "ok"
        ]
        ended: set[int] = set()
        before: dict[int, set[int]] = {}
        for _, ends, number in sorted(events):
            if ends:
                ended = ended - before.pop(number) | {number}
            else:
                before[number] = ended
                for other in ended:
                    self.dependencies.add(other, number, RT)


def check_groups(
    name: str,
    group_of: type[Transactions],
    operations: Sequence[Operation],
    clock_error_ns: int,
    gaps: bool,
    level: str,
) -> JudgedCheck:
    """Check that the transactions on each key have an isolation level."""
    groups: defaultdict[str, list[Operation]] = defaultdict(list)
    for one in operations:
        if one.outcome != "drop":
            groups[one.key].append(one)
    findings, allowed, reached, elements = [], [], STRICT, 0  # type: list[Finding], list[Finding], int, int
    for key, own in groups.items():
        group = group_of(own, 2 * clock_error_ns)
        elements += group.elements
        worst = min(group.anomalies(gaps), key=lambda one: (one.level, rank(one.name)), default=None)
        if worst:
            reached = min(reached, worst.level)
            (findings if worst.level < LEVELS.index(level) else allowed).append(group.finding(key, worst))
    check = result_of(
        name, len(groups), len(operations), findings, {}, "" if elements else group_of.why_empty,
        promised=level, reached=LEVELS[reached], elements=elements,
    )  # fmt: skip
    return check if level == LEVELS[STRICT] else under_promise(check, level, allowed)
