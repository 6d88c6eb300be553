# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of counters accepts correct histories, and names every anomaly."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.counter import (
    check_counter,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, history

TWO = [("increment", None, 0, 1), ("increment", None, 2, 3)]
LATE = ("increment", None, 0, 1, "info")
GOOD = {
    "all increments": [*TWO, ("count", 2, 4, 5)],
    "an increment during the read": [*TWO, ("increment", None, 4, 7), ("count", 2, 5, 6), ("count", 3, 8, 9)],
    "an unanswered increment": [
        *TWO, LATE, ("count", 2, 4, 5), ("count", 3, 6, 7),
    ],
    "the shorter increment first": [
        ("increment", None, 0, 9), ("increment", None, 2, 3), ("count", 1, 0, 4), ("count", 1, 5, 6),
        ("count", 2, 10, 11),
    ],
}  # fmt: skip
BAD = {
    "lost": (
        [*TWO, ("count", 1, 4, 5), ("count", 1, 6, 7)],
        "n3 counted 1 at 5.000 s, though 2 increments had been acknowledged (1 lost)",
    ),
    "stale": (
        [*TWO, ("count", 1, 4, 5), ("count", 2, 6, 7)],
        "n3 counted 1 at 5.000 s, though 2 increments had been acknowledged (1 stale)",
    ),
    "less than before": (
        [LATE, ("count", 1, 2, 3), ("count", 0, 4, 5)],
        "n3 counted 0 at 5.000 s, though n2 had counted 1 at 3.000 s (1 lost)",
    ),
    "as much as before": (
        [LATE, ("count", 1, 2, 3), ("increment", None, 4, 5), ("count", 1, 6, 7)],
        "though n2 had counted 1 at 3.000 s and later 1 increment had been acknowledged (1 lost)",
    ),
    "too many": (
        [*TWO, ("count", 3, 4, 5)],
        "n3 counted 3 at 5.000 s, though only 2 increments had been sent (1 unexpected)",
    ),
    "failed": ([("increment", None, 0, 1, "fail"), ("count", 1, 2, 3)], "only 0 increments had been sent"),
}  # fmt: skip


@pytest.mark.parametrize("rows", GOOD.values(), ids=GOOD)
def test_accepts(rows: list[Any]) -> None:
    result = check_counter(history(*rows))
    assert (result.name, result.verdict, result.reason) == ("linearizable-counter", "pass", "")


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_names_the_anomaly_and_shows_it(rows: list[Any], sentence: str) -> None:
    result = check_counter(history(*rows))
    assert result.verdict == "fail" and sentence in result.reason


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_only_additional_increments_are_explained_by_missing_operations(
    rows: list[Any], sentence: str
) -> None:
    assert (check_counter(history(*rows), gaps=True).verdict == "fail") != ("only" in sentence)


def test_a_counter_that_was_not_read_after_the_last_increment_is_undecided() -> None:
    result = check_counter(history(*TWO, ("count", 1, 1, 3)))
    assert (result.verdict, result.detail.undecided) == ("unknown", 1)
    assert check_counter([]).verdict == "unknown"


def test_clocks_may_be_off_in_opposite_directions() -> None:
    stale = history(*TWO, ("count", 1, 4, 5), ("count", 2, 6, 7))
    assert check_counter(stale, clock_error_ns=SECOND // 2 - 1).verdict == "fail"
    assert check_counter(stale, clock_error_ns=SECOND // 2).verdict == "pass"
