# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the nodes held at the end, from the rounds of reads that `load/convergence.py` sends."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils.difference import difference
from ...module_utils.words import listed
from ...module_utils.workload import CONVERGE, OVERDUE, REWRITE
from ..records.history import Operation
from .anomaly import ended_at, ended_ns, who
from .findings import Finding

NOT_READ = "it was not read on every node at the end"


@dataclass(frozen=True, slots=True)
class Round:
    """The answers of all nodes for one key, grouped by what they returned."""

    sides: Sequence[Sequence[Operation]]

    @property
    def reads(self) -> list[Operation]:
        """One read of each node."""
        return [read for side in self.sides for read in side]

    @property
    def start_ns(self) -> int:
        """When its first read was sent."""
        return min(read.invoke_ns for read in self.reads)

    @property
    def last(self) -> Operation:
        """The read that was answered last."""
        return max(self.reads, key=ended_ns)

    def divergence(self) -> Iterator[Finding]:
        """Yield a finding if the nodes differ. The others are compared with the largest side."""
        largest, *others = sorted(self.sides, key=len, reverse=True)
        if not others:
            return
        differences = [(_nodes(side), difference(side[0].value, largest[0].value)) for side in others]
        held = "; ".join(f"{nodes} {own.words}" for nodes, own in differences)
        sentence = (
            f"the nodes still differed at {ended_at(self.last)}: compared with {_nodes(largest)}, {held}"
        )
        size = max(own.size for _names, own in differences)
        yield Finding(self.last.key, sentence, self.reads, kind="diverged", difference=size)


def _nodes(side: Sequence[Operation]) -> str:
    return listed([who(read) for read in side])


def last_rounds(
    operations: Iterable[Operation], state_of: Callable[[Any], Hashable] = lambda value: value
) -> dict[str, Round]:
    """Return the last round of each key, if all nodes answered it, and agreed or had run out of time."""
    latest: defaultdict[tuple[str, str], dict[str, Operation]] = defaultdict(dict)
    for one in sorted((one for one in operations if one.phase in (CONVERGE, OVERDUE)), key=ended_ns):
        latest[one.generator, one.key][one.client] = one
    rounds = []
    for reads in (list(by_node.values()) for by_node in latest.values()):
        if any(read.outcome != "ok" for read in reads):
            continue
        sides: dict[Hashable, list[Operation]] = {}
        for read in sorted(reads, key=who):
            sides.setdefault(state_of(read.value), []).append(read)
        if len(sides) == 1 or reads[0].phase == OVERDUE:
            rounds.append(Round(list(sides.values())))
    return {one.last.key: one for one in sorted(rounds, key=lambda one: one.start_ns)}


def rounds_before_rewrites(operations: Sequence[Operation]) -> dict[str, Round]:
    """Return the last round of each key before a generator began to rewrite keys; none if none did."""
    rewrites = [one for one in operations if one.phase == REWRITE]
    if not rewrites:
        return {}
    first = min(rewrites, key=lambda one: one.invoke_ns)
    return last_rounds(
        one for one in operations if one.generator == first.generator and one.invoke_ns < first.invoke_ns
    )
