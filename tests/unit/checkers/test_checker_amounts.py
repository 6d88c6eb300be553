# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Counters with any amounts get the verdict of trying all orders."""

from __future__ import annotations

import random
from collections import Counter
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.amounts import (
    check_amounts,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import (
    COUNT,
    Subject,
    has_order,
    history,
)


def step(state: int, f: str, value: Any) -> tuple[int, int]:
    return (state, state) if f == "count" else (state + value, value)


SUBJECT = Subject(
    step,
    0,
    lambda rng, _: rng.choice([("count", None), ("increase", rng.randint(-2, 3))]),
    lambda rng, one: one.value + rng.randint(-2, 2) * (one.f == "count"),
)


def test_the_verdict_agrees_with_trying_all_orders() -> None:
    verdicts = Counter[str]()
    for seed in range(10 * COUNT):
        operations = SUBJECT.spoilt(random.Random(seed))
        verdict = check_amounts("counter", operations, eventual=False).verdict
        assert (verdict != "fail") == has_order(operations, step, 0), seed
        verdicts[verdict] += 1
    assert min(verdicts["pass"], verdicts["fail"]) > COUNT


def test_a_linearizable_counter_never_fails_as_an_eventual_one() -> None:
    for seed in range(COUNT):
        assert check_amounts("counter", SUBJECT.correct(random.Random(seed)), eventual=True).verdict != "fail"


def test_a_long_history_with_many_open_additions_passes() -> None:
    rng, state, rows = random.Random(1), 0, []
    for at in range(2000):
        amount, outcome = rng.randint(1, 5), "info" if rng.random() < 0.05 else "ok"
        state += amount * (outcome == "ok" or rng.random() < 0.5)
        rows.append(("increase", amount, at - rng.random(), at + rng.random(), outcome))
        rows.append(("count", state, at - rng.random(), at + 0.5 + rng.random()))
    assert check_amounts("counter", history(*rows), eventual=False).verdict == "pass"
