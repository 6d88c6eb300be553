# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Infer from appends and reads of lists which isolation level a history allows.

The idea is Elle's (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental
Observations", 2020). Elements are unique, so the longest read of a list shows the order of its appends. That
shows which transactions come before which, and cycles of them are anomalies.

A transaction without an answer took effect if an element that it appended was read.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any

from ...records.history import Operation
from ...records.results import JudgedCheck
from .cycles import LEVELS, RT, RW, STRICT, UNSEEN, WR, WW
from .isolation import ABORTED, FORK, OWN, PARTIAL, TWICE, UNKNOWN, Transactions, check_groups

NAME = "transaction-isolation"
SENTENCES = {
    WW: "{0} appended to {2} before {1} appended {3}",
    UNSEEN: "{0} appended to {2} without {3}, which {1} appended",
    WR: "{0} appended {3} to {2}, which {1} read",
    RW: "{0} read {2} without {3}, which {1} appended",
    RT: "{0} ended before {1} started",
    ABORTED: "{0} failed to append {3} to {2}, but {1} read it",
    PARTIAL: "{0} appended {3} and more to {2}, but {1} read only a part of it",
    FORK: "{0} read {3} in {2} at the place where {1} read {4}",
    OWN: "{0} read {2} without {3}, which it had appended",
    TWICE: "{0} read {3} twice in {2}",
    UNKNOWN: "{0} read {3} in {2}, which no transaction appended",
}


@dataclass(slots=True)
class ListHistory:
    """The appends and reads of one list; transactions are numbers."""

    name: str
    writers: dict[Any, int] = field(default_factory=dict)
    """The transaction that appended each element."""
    last: dict[int, Any] = field(default_factory=dict)
    """The last element that each transaction appended."""
    reads: list[tuple[int, list[Any]]] = field(default_factory=list)
    """Readers and what they read."""
    order: list[Any] = field(default_factory=list)
    """The longest read, from which the order of appends is known."""
    forks: list[tuple[int, list[Any]]] = field(default_factory=list)
    """Reads that contradict this order; they are not in `reads`."""
    unread: list[Any] = field(default_factory=list)
    """Elements that were appended but are not in the longest read."""

    @property
    def orders(self) -> list[list[Any]]:
        """All orders of appends that reads show."""
        return [self.order, *(content for _, content in self.forks)]


class Group(Transactions):
    """The transactions on one group of lists."""

    sentences = SENTENCES
    why_empty = "no element was read"

    def __init__(self, operations: Sequence[Operation], slack_ns: int) -> None:
        super().__init__(operations, slack_ns)
        self.lists: dict[str, ListHistory] = {}
        for number, one in enumerate(self.operations):
            self._add_steps(number, one)
        for history in self.lists.values():
            self._drop_invalid(history)
            self._arrange(history)
        happened = self._happened()
        for history in self.lists.values():
            self._link_appends(history, happened)
            self._link_reads(history)
        self._link_times(happened)
        self.elements = sum(len(history.order) for history in self.lists.values())

    def _add_steps(self, number: int, one: Operation) -> None:
        own: defaultdict[str, list[Any]] = defaultdict(list)
        seen: dict[str, list[Any]] = {}
        for f, name, value in one.value:
            history = self.lists.get(name) or self.lists.setdefault(name, ListHistory(name))
            if f == "append":
                history.writers[value] = number
                history.last[number] = value
                own[name].append(value)
                if value in seen.get(name, ()):
                    self.dependencies.add(number, number, WR, name, value)
            elif f != "r":
                raise ValueError(f"given the step {f!r}; allowed: append, r")
            elif one.outcome == "ok":
                seen[name] = value
                history.reads.append((number, value))
                for element in own[name]:
                    if element not in value:
                        self._observe(OWN, number, number, name, element)

    def _drop_invalid(self, history: ListHistory) -> None:
        """Remove elements from reads that no transaction can have appended."""
        failed = {number for number in history.last if self.operations[number].outcome == "fail"}
        valid = {element for element, writer in history.writers.items() if writer not in failed}
        for place, (reader, content) in enumerate(history.reads):
            if valid.issuperset(content):
                continue
            for element in content:
                if element not in history.writers:
                    self._observe(UNKNOWN, reader, reader, history.name, element)
                elif element not in valid:
                    self._observe(ABORTED, history.writers[element], reader, history.name, element)
            history.reads[place] = reader, [element for element in content if element in valid]

    def _arrange(self, history: ListHistory) -> None:
        """Find the order of appends, and the reads that contradict it."""
        longest, order = max(history.reads, key=lambda read: len(read[1]), default=(0, []))
        history.order, reads = order, history.reads
        history.reads = [read for read in reads if read[1] == order[: len(read[1])]]
        if len(history.reads) < len(reads):
            history.forks = [read for read in reads if read[1] != order[: len(read[1])]]
        for reader, content in history.forks:
            element, other = next(pair for pair in zip(content, order, strict=False) if pair[0] != pair[1])
            self._observe(FORK, reader, longest, history.name, element, other)
        for reader, content in [(longest, order), *history.forks]:
            if len(set(content)) < len(content):
                element = next(element for element in content if content.count(element) > 1)
                self._observe(TWICE, reader, reader, history.name, element)

    def _happened(self) -> set[int]:
        """Return the transactions that took effect."""
        seen = {
            history.writers[element]
            for history in self.lists.values()
            for content in history.orders
            for element in content
        }
        return seen | {number for number, one in enumerate(self.operations) if one.outcome == "ok"}

    def _link_appends(self, history: ListHistory, happened: Collection[int]) -> None:
        """Order the appends to a list. Those that no read shows came last, or were overwritten."""
        for content in history.orders:
            for element, following in pairwise(content):
                before, after = history.writers[element], history.writers[following]
                if before != after:
                    self.dependencies.add(before, after, WW, history.name, following)
                    if history.last[before] != element:
                        self._observe(PARTIAL, before, after, history.name, element)
        read = set(history.order)
        history.unread = [
            element
            for element, writer in history.writers.items()
            if writer in happened and element not in read
        ]
        for element in history.unread if history.order else ():
            before, after = history.writers[history.order[-1]], history.writers[element]
            if before != after:
                self.dependencies.add(before, after, UNSEEN, history.name, element)

    def _link_reads(self, history: ListHistory) -> None:
        """Order each read after the last append that it shows, and before the next one."""
        for reader, content in [*history.reads, *history.forks]:
            writer = history.writers[content[-1]] if content else reader
            if writer != reader:
                self.dependencies.add(writer, reader, WR, history.name, content[-1])
                if history.last[writer] != content[-1]:
                    self._observe(PARTIAL, writer, reader, history.name, content[-1])
        for reader, content in history.reads:
            is_last = len(content) == len(history.order)
            why = UNSEEN if is_last and reader in history.last else RW
            for element in history.unread if is_last else [history.order[len(content)]]:
                writer = history.writers[element]
                if writer != reader:
                    self.dependencies.add(reader, writer, why, history.name, element)

    @staticmethod
    def describe(f: str, name: str, value: Any) -> str:
        """Describe a step; of a list that was read, only the end."""
        if f == "append":
            return f"append {value} to {name}"
        if value is None:
            return f"read {name}"
        return f"read {name} = " + (f"[…, {value[-1]}]" if len(value) > 1 else str(value))


def check_isolation(
    operations: Sequence[Operation],
    clock_error_ns: int = 0,
    gaps: bool = False,
    level: str = LEVELS[STRICT],
) -> JudgedCheck:
    """Check that a history of the workload `list_append` has an isolation level.

    With `gaps`, operations may be missing, and an unknown element is no anomaly.
    """
    return check_groups(NAME, Group, operations, clock_error_ns, gaps, level)
