# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of sets accepts correct histories, and names every anomaly."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.set import check_set
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, history

ADDED = [("add", 1, 0, 1), ("add", 2, 2, 3)]
GOOD = {
    "everything": [*ADDED, ("elements", [2, 1], 4, 5)],
    "a read during an addition may return it or not": [
        *ADDED, ("add", 3, 4, 9), ("elements", [1, 2, 3], 5, 6), ("elements", [1, 2], 5, 6),
        ("elements", [1, 2, 3], 10, 11),
    ],
    "an unanswered addition may have failed": [*ADDED, ("add", 3, 0, 1, "info"), ("elements", [1, 2], 4, 5)],
    "it may take effect late": [
        *ADDED, ("add", 3, 0, 1, "info"), ("elements", [1, 2], 4, 5), ("elements", [1, 2, 3], 6, 7),
    ],
    "a failed read says nothing": [*ADDED, ("elements", None, 4, 5, "fail"), ("elements", [1, 2], 6, 7)],
}  # fmt: skip
BAD = {
    "lost": [
        [*ADDED, ("elements", [2], 4, 5)],
        "element 1 was added by 1.000 s, but n3 did not return it at 5.000 s (1 lost)",
    ],
    "lost after a read": [
        [("add", 1, 0, 1, "info"), ("elements", [1], 2, 3), ("elements", [], 4, 5)],
        "element 1 was returned by n2 at 3.000 s, but n3 did not return it at 5.000 s (1 lost)",
    ],
    "stale": [
        [*ADDED, ("elements", [1], 4, 5), ("elements", [1, 2], 6, 7)],
        "element 2 was added by 3.000 s, but n3 did not return it at 5.000 s (1 stale)",
    ],
    "stale, by another element": [
        [*ADDED, ("elements", [2], 0, 4), ("elements", [1, 2], 6, 7)],
        "1 was added by 1.000 s, but n3 returned 2, which was added later, without it at 4.000 s (1 stale)",
    ],
    "duplicate": [
        [*ADDED, ("elements", [1, 2, 1], 4, 5)],
        "n3 returned element 1 at 5.000 s, more than once (1 duplicate)",
    ],
    "unexpected": [
        [*ADDED, ("elements", [1, 2, 9], 4, 5)],
        "element 9 at 5.000 s, but it was never added (1 unexp",
    ],
    "failed": [
        [("add", 1, 0, 1, "fail"), ("elements", [1], 4, 5)],
        "but its addition had failed (1 unexpected)",
    ],
    "early": [
        [("elements", [1], 0, 1), ("add", 1, 2, 3)],
        "element 1 at 1.000 s, before it was added (1 unexpected)",
    ],
    "long fork": [
        [
            ("add", 1, 0, 9),
            ("add", 2, 0, 9),
            ("elements", [1], 2, 3),
            ("elements", [2], 2, 3),
            ("elements", [1, 2], 10, 11),
        ],
        "n3 returned 1 but not 2 at 3.000 s, and n4 2 but not 1 at 3.000 s (1 long fork)",
    ],
}


@pytest.mark.parametrize("rows", GOOD.values(), ids=GOOD)
def test_accepts(rows: list[Any]) -> None:
    result = check_set(history(*rows))
    assert (result.name, result.verdict, result.reason) == ("linearizable-set", "pass", "")


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_names_the_anomaly_and_shows_it(rows: list[Any], sentence: str) -> None:
    result = check_set(history(*rows))
    assert result.verdict == "fail" and sentence in result.reason
    assert result.anomalies[0].operations


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_only_an_element_that_was_never_added_is_explained_by_missing_operations(
    rows: list[Any], sentence: str
) -> None:
    assert (check_set(history(*rows), gaps=True).verdict == "fail") != ("never added" in sentence)


def test_an_element_that_no_read_could_return_makes_the_set_undecided() -> None:
    result = check_set(history(*ADDED, ("elements", [1], 1, 3)))
    assert (result.verdict, result.detail.undecided) == ("unknown", 1)
    assert "no read began after 2 had been added" in result.reason
    assert check_set([]).verdict == "unknown"


def test_reports_how_long_reads_missed_an_element() -> None:
    rows = [*ADDED, ("elements", [1], 4, 5), ("elements", [1], 9, 10), ("elements", [1, 2], 12, 13)]
    assert check_set(history(*rows)).detail.stable_after_s == 6.0


def test_clocks_may_be_off_in_opposite_directions() -> None:
    stale = history(*ADDED, ("elements", [1], 4, 5), ("elements", [1, 2], 6, 7))
    assert check_set(stale, clock_error_ns=SECOND // 2 - 1).verdict == "fail"
    assert check_set(stale, clock_error_ns=SECOND // 2).verdict == "pass"
