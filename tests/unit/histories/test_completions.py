# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a completion adds to its invocation, or changes, is used or reported."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.tests.support.history_files import done, edn, judged, read


@pytest.mark.parametrize(
    ("verdict", "events"),
    [
        ("pass", [*done("write", "5, :key 1"), *done("read", "nil", "5, :key 1")]),
        ("fail", [*done("write", "5, :key 1"), *done("read", "nil", "nil, :key 1")]),
        ("unknown", [*done("write", "5, :key 1"), *done("read", "nil, :key 1", "5, :key 2")]),
        ("pass", [*done("write", "[1 5]"), *done("read", "[1 nil]", "[1 5], :key 1")]),
        ("pass", [*done("write", 5), *done("read", "nil", "5, :key 1")]),
        ("pass", [*done("write", "nil", 2, 1, "info"), *done("read", "nil", 2)]),
        ("pass", [*done("add", "nil", 2, 1, "info"), *done("read", "nil", "[2]")]),
        ("pass", [*done("write", 1), *done("write", "nil", ":timed-out", 1, "info"), *done("read", "nil")]),
        ("unknown", [*done("write", "nil, :val 1"), *done("read", "nil", "nil, :val 9")]),
        (
            "unknown",
            [
                *done("txn", "[[:append 1 2]]", "[]"),
                *done("txn", "[[:append 1 1]]"),
                *done("txn", "[[:r 1 [1]]]"),
            ],
        ),
    ],
)
def test_a_completion_counts_for_the_verdict(tmp_path: Path, verdict: str, events: list[str]) -> None:
    assert judged(tmp_path, edn(*events)).verdict == verdict


@pytest.mark.parametrize(
    ("remark", "events"),
    [
        ("the invocation's value holds where the completion has another (1)", done("write", 1, 2)),
        (
            "an add that is invoked without an amount adds 1",
            [*done("add", "nil", 5), *done("read", "nil", 1)],
        ),
        ('the text "1" is not the number 1', [*done("write", 1), *done("read", "nil", '"1"')]),
    ],
)
def test_the_meaning_of_an_ambiguous_value_is_reported(
    tmp_path: Path, remark: str, events: list[str]
) -> None:
    assert remark in read(tmp_path, edn(*events)).remarks.assumed


READ_BACK = [*done("txn", "[[:append 1 10]]"), *done("txn", "[[:r 1 nil]]", "[[:r 1 [10]]]")]


@pytest.mark.parametrize(
    ("sent", "answer", "change"),
    [
        ("[[:r 1 nil]]", "[[:append 1 []]]", "another step"),
        ("[[:r 1 nil]]", "[[:r 2 []]]", "a step with another key"),
        ("[[:r 1 nil]]", "[[:r 1.0 []]]", "a step with another key"),
        ("[[:append 2 5]]", "[[:append 2 6]]", "another written value"),
        ("[[:append 2 5]]", "[[:append 2 5] [:append 2 6]]", "more steps"),
        ("[[:r 2 nil] [:r 3 nil]]", "[[:r 3 []] [:r 2 []]]", "a step with another key"),
        ("[[:append 1 5] [:r 1 nil]]", "[[:append 1 6] [:r 1 [10 5]]]", "another written value"),
    ],
)
def test_a_transaction_that_completes_as_another_one_neither_passes_nor_fails(tmp_path, sent, answer, change):
    result = judged(tmp_path, edn(*READ_BACK, *done("txn", sent, answer)))
    assert result.verdict == "unknown" and f"ine 6 has {change} than its invocation" in result.reasons[0]


@pytest.mark.parametrize(
    ("sent", "answer"),
    [
        ("[[:read 1 []]]", "[[:r 1 [10]]]"),
        ("[[:append 2 nil]]", "[[:append 2 5]]"),
        ("[[:append 2 {:a 1 :b 2}]]", "[[:append 2 {:b 2 :a 1}]]"),
        ("nil", "[[:append 2 5]]"),
        ("[]", "[[:append 2 5]]"),
    ],
)
def test_a_transaction_may_complete_what_its_invocation_left_open(tmp_path, sent, answer):
    assert judged(tmp_path, edn(*READ_BACK, *done("txn", sent, answer))).verdict == "pass"
