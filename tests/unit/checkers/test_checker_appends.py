# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Strings with appends are checked without a search, with the verdict of trying all orders."""

from __future__ import annotations

import random
from collections import Counter
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.appends import has_order
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.blocks import Contradiction
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.entries import entries_by_key
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.key_value import KeyValueModel
from ansible_collections.foundation.testbed.tests.support import tiny_histories


def step(state: str, f: str, value: Any) -> tuple[str, Any]:
    return (state, state) if f == "get" else (value if f == "put" else state + value, value)


def request(rng: random.Random, number: int) -> tuple[str, Any]:
    f = rng.choice(["get", "get", "append", "append", "put"])
    return f, None if f == "get" else f"{number if rng.random() < 0.8 else 0}."


def answer(rng: random.Random, one: Any) -> str:
    return "".join(f"{rng.randrange(4)}." for _ in range(rng.randrange(3))) if one.f == "get" else one.value


def test_a_decision_and_its_evidence_agree_with_trying_all_orders() -> None:
    subject, decisions = tiny_histories.Subject(step, "", request, answer), Counter[str]()
    for seed in range(10 * tiny_histories.COUNT):
        operations = subject.spoilt(random.Random(seed))
        (entries,) = entries_by_key(operations, KeyValueModel()).values()
        right = tiny_histories.has_order(operations, step, "")
        try:
            decision = "pass" if has_order(entries, "") else "search"
            assert right or decision == "search", seed
        except Contradiction as problem:
            decision = "fail"
            assert not right, seed
            assert not tiny_histories.has_order([one.operation for one in problem.entries], step, ""), seed
        decisions[decision] += 1
    assert min(decisions["pass"], decisions["fail"]) > decisions["search"]
