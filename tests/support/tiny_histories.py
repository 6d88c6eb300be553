# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Histories of a few operations on one object, and a judge that tries every order of them."""

from __future__ import annotations

import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.effort import examples

COUNT = examples(300, 3_000)
"""Number of random histories that a test tries."""
SECOND = 1_000_000_000

Step = Callable[[Any, str, Any], tuple[Any, Any]]
"""Takes a state, an operation and its value; returns the next state, and the right answer or a refusal.

The refusal `fail` says nothing about the state.
"""


def history(*rows: tuple[Any, ...]) -> list[Operation]:
    """Return operations given as (f, value, start, end[, outcome]), in seconds; node nK runs number K.

    An outcome other than `ok`, `fail` and `info` is the error of a refused operation.
    """
    return [_operation(number, *row) for number, row in enumerate(rows, 1)]


def _operation(
    number: int, f: str, value: Any, start_s: float, end_s: float, outcome: Any = "ok"
) -> Operation:
    start, end = int(start_s * SECOND), int(end_s * SECOND)
    refused = outcome not in ("ok", "fail", "info")
    return Operation(
        "o-0", number, number, "any", f, "r0-1", value, start, end, start, f"n{number}",
        "fail" if refused else outcome, outcome if refused else None, "main", refused,
    )  # fmt: skip


@dataclass(frozen=True, slots=True)
class Subject:
    """A type of object, as random histories need it."""

    step: Step
    initial: Any
    request: Callable[[random.Random, int], tuple[str, Any]]
    """Returns an operation and its value; takes the operation's number."""
    answer: Callable[[random.Random, Operation], Any]
    """Returns another answer to an operation."""

    def correct(self, rng: random.Random) -> list[Operation]:
        """Return the history of a correct object. Requests overlap; some fail, and some get no answer."""
        rows, state = [], self.initial
        for number in range(rng.randint(2, 8)):
            f, value = self.request(rng, number)
            outcome = rng.choice(["ok"] * 8 + ["info", "fail"])
            if outcome == "ok" or (outcome == "info" and rng.random() < 0.5):
                state, answer = self.step(state, f, value)
                if outcome == "ok" and isinstance(answer, Refusal):
                    outcome, value = answer, value if answer.value is None else answer.value
                elif outcome == "ok":
                    value = answer
            start, end = number - rng.randrange(4), number + rng.randrange(4)
            # Without an answer it may take effect later.
            rows.append((f, value, start, rng.randint(start, end) if outcome == "info" else end, outcome))
        return history(*rows)

    def spoilt(self, rng: random.Random) -> list[Operation]:
        """Return such a history with some operations at other times, and some other answers."""
        operations = self.correct(rng)
        for place in rng.choices(range(len(operations)), k=rng.randrange(4)):
            one, by_ns = operations[place], rng.randint(-4, 4) * SECOND
            operations[place] = replace(
                one, invoke_ns=one.invoke_ns + by_ns, complete_ns=(one.complete_ns or 0) + by_ns
            )
        return [
            replace(one, value=self.answer(rng, one)) if one.outcome == "ok" and rng.random() < 0.1 else one
            for one in operations
        ]


def has_order(operations: Sequence[Operation], step: Step, state: Any) -> bool:
    """Whether the operations can have taken effect one after the other, found by trying all orders."""
    ends = [one.complete_ns or 0 for one in operations if one.answered]
    if not ends:
        return True  # the others may never have taken effect
    for place, one in enumerate(operations):
        if one.invoke_ns > min(ends) or not (one.answered or one.outcome == "info"):
            continue
        after, answer = step(state, one.f, one.value)
        right = one.outcome == "info" or answer == (one.error if one.refused else one.value)
        if right and one.refused:
            right = answer.value in (None, one.value)
        if right and has_order([*operations[:place], *operations[place + 1 :]], step, after):
            return True
    return False
