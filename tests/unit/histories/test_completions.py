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
