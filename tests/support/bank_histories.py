# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tiny histories of a bank, and a judge that tries every order of them."""

from __future__ import annotations

import random
from collections.abc import Sequence
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workloads.bank import OPENING
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation


def op(f: str, value: Any, start: int, end: int, outcome: str = "ok") -> Operation:
    return Operation("o-0", start, 0, "any", f, "r0-1", value, start, end, start, "n1", outcome, None, "main")


def moved(state: dict[str, int], payer: str, payee: str, amount: int) -> dict[str, int]:
    return {**state, payer: state[payer] - amount, payee: state[payee] + amount}


def has_serial_order(operations: Sequence[Operation], state: dict[str, int] | None = None) -> bool:
    """Whether the operations can have happened one after the other, found by trying all orders."""
    if all(one.outcome == "info" for one in operations):
        return True
    for one in operations:
        if any(other.outcome == "ok" and other.complete_ns < one.invoke_ns for other in operations):
            continue
        rest, after = [other for other in operations if other is not one], state or {}
        if one.f == "open":
            after = after or OPENING
        elif one.f == "transfer":
            after = moved(after, *one.value)
        elif one.value != after:
            continue
        if has_serial_order(rest, after):
            return True
    return False


def small_history(seed: int) -> list[Operation]:
    """Return a few transfers, and reads that include a random choice of those that had started."""
    rng = random.Random(seed)

    def times() -> tuple[int, int]:
        start = rng.randrange(2, 30)
        return start, start + rng.choice([1, 5, 15])

    history = [op("open", OPENING, 0, 1)]
    for place in range(rng.randint(1, 4)):
        value = [*rng.sample("abc", 2), 1 << place]
        history.append(op("transfer", value, *times(), rng.choice(["ok", "ok", "info"])))
    for _ in range(rng.randint(1, 3)):
        start, end = times()
        state = OPENING
        for transfer in history[1:]:
            if transfer.f == "transfer" and transfer.invoke_ns <= end and rng.random() < 0.8:
                state = moved(state, *transfer.value)
        history.append(op("balances", state, start, end))
    return history
