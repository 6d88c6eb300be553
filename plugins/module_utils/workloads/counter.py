# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Counters: increment them by one, and read them."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from ..retention import Count
from ..workload import EVENTUAL, LOSSES, REPEATED_WRITE, Promise, Workload, checks_of


class Counter(Workload):
    """Each key is a counter that starts at 0.

    - `increment`: takes null, and adds 1; can `fail` with `conflict` if another client was faster
    - `count`: takes null; returns the integer
    """

    mix = {"increment": 0.5, "count": 0.5}
    read_only = returns_value = returns_plain = frozenset({"count"})
    refusals = frozenset({"conflict"})
    final_read = "count"
    initial = 0
    can_be_chained = True
    can_be_revisited = True
    retention = Count()
    criteria = {
        "linearizable-counter": "Counters that lost an increment, counted too many, or returned an old "
        "number. Unknown if a counter was not read at the end."
    }
    promises = {
        "linearizable": Promise("A read counts every increment before it."),
        EVENTUAL: Promise(
            "Reads may be stale. At the end all nodes agree, and count every acknowledged increment.",
            (*LOSSES, REPEATED_WRITE),
            converges=True,
        ),
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._acknowledged: defaultdict[str, int] = defaultdict(int)

    def prepare(self, number: int, f: str, key: str, client: str) -> tuple[str, Any]:
        """Return the operation itself: it takes nothing."""
        return f, None

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Count the increments that were acknowledged."""
        self._acknowledged[key] += f == "increment" and outcome == "ok"

    def has_converged(self, key: str, values: Sequence[Any]) -> bool:
        """Whether all nodes have the same number, and enough: they may each miss other increments."""
        return super().has_converged(key, values) and values[0] >= self._acknowledged[key]

    def probe_write(self, number: int) -> tuple[str, Any]:
        """Increment the counter."""
        return "increment", None

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the function that judges a history."""
        checks = checks_of("counter")
        check = checks.check_eventual_counter if cls.promise == EVENTUAL else checks.check_counter
        return {"linearizable-counter": check}

    @staticmethod
    def serve(state: Any, f: str, value: Any) -> tuple[Any, Any]:
        """Add one, or return the number."""
        return (state + 1, value) if f == "increment" else (state, state)


WORKLOAD = Counter
