# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Sets: add integers that are unique in a run, and read all elements."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from ..retention import Elements, values_of
from ..workload import EVENTUAL, LOSSES, REPEATED_WRITE, Promise, Workload, checks_of


class Set(Workload):
    """Each key is a set of integers. Each one is added once, and none is removed.

    - `add`: takes an integer
    - `elements`: takes null; returns a list of all elements, in any order
    """

    mix = {"add": 0.5, "elements": 0.5}
    read_only = returns_value = returns_plain = frozenset({"elements"})
    final_read = "elements"
    initial = ()
    can_be_chained = True
    can_be_revisited = True
    retention = Elements(values_of("add"))
    criteria = {
        "linearizable-set": "Sets with an element that was lost, stale, returned twice or never added. "
        "Unknown if an element was never read."
    }
    promises = {
        "linearizable": Promise("A read returns every element that was added before it."),
        EVENTUAL: Promise(
            "Reads may be stale. At the end all nodes agree, and have every acknowledged element.",
            (*LOSSES, REPEATED_WRITE),
            converges=True,
        ),
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._acknowledged: defaultdict[str, set[int]] = defaultdict(set)

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Add unique elements."""
        return f, self.unique(number) if f == "add" else None

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Remember the acknowledged elements, if the final read waits for them."""
        if f == "add" and outcome == "ok" and self.promise == EVENTUAL:
            self._acknowledged[key].add(value)

    def has_converged(self, key: str, values: Sequence[Any]) -> bool:
        """Whether all nodes have the same elements, in any order, and all that were acknowledged."""
        return len(set(map(frozenset, values))) == 1 and self._acknowledged[key].issubset(values[0])

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Add an element."""
        return "add", self.unique(number)

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        checks = checks_of("set")
        check = checks.check_eventual_set if cls.promise == EVENTUAL else checks.check_set
        return {"linearizable-set": check}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Add an element, or return all."""
        return ((*state, value), value) if f == "add" else (state, sorted(state))


WORKLOAD = Set
