# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of locks accepts correct histories, and names every anomaly."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.lock import check_lock
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, history

HELD = [("acquire", 7, 0, 1), ("release", 7, 4, 5)]
GOOD = {
    "one after the other": [*HELD, ("acquire", 8, 6, 7), ("release", 8, 8, 9)],
    "released and acquired at the same time": [*HELD, ("acquire", 8, 3, 4)],
    "refused while another has it": [*HELD, ("acquire", 8, 2, 3, "held")],
    "refused for no visible reason": [*HELD, ("acquire", 8, 6, 7, "held")],
    "an unanswered acquisition": [*HELD, ("acquire", 8, 2, 3, "info"), ("release", 8, 2, 3, "not_held")],
    "an unanswered acquisition that took effect late": [
        *HELD, ("acquire", 8, 2, 3, "info"), ("release", 8, 6, 7, "not_held"), ("release", 8, 8, 9),
    ],
    "an unanswered release": [
        ("acquire", 7, 0, 1), ("release", 7, 2, 3, "info"), ("release", 7, 4, 5, "not_held"),
        ("acquire", 8, 6, 7),
    ],
    "an unanswered release that did nothing": [
        ("acquire", 7, 0, 1), ("release", 7, 2, 3, "info"), ("release", 7, 4, 5), ("acquire", 8, 6, 7),
    ],
}  # fmt: skip
BAD = {
    "two holders": (
        [*HELD, ("acquire", 8, 2, 3)],
        "holder 7 had it from 1.000 s to 4.000 s, and holder 8 had it from 3.000 s (1 double holder)",
    ),
    "two holders, one without an answer": (
        [*HELD, ("acquire", 8, 0, 1, "info"), ("release", 8, 2, 3)],
        "holder 7 had it from 1.000 s to 4.000 s, and holder 8 had it between 2.000 s and 3.000 s (1 double",
    ),
    "lost": (
        [("acquire", 7, 0, 1), ("release", 7, 4, 5, "not_held")],
        "holder 7 had it from 1.000 s, but could not release it at 5.000 s (1 lost)",
    ),
    "released twice": ([*HELD, ("release", 7, 6, 7)], "holder 7 released it at 7.000 s, but did not have it"),
    "never acquired": (
        [("release", 7, 0, 1)],
        "holder 7 released it at 1.000 s, but did not have it (1 unexp",
    ),
}


@pytest.mark.parametrize("rows", GOOD.values(), ids=GOOD)
def test_accepts(rows: list[Any]) -> None:
    result = check_lock(history(*rows))
    assert (result.name, result.verdict, result.reason) == ("mutual-exclusion", "pass", "")


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_names_the_anomaly_and_shows_it(rows: list[Any], sentence: str) -> None:
    result = check_lock(history(*rows))
    assert result.verdict == "fail" and sentence in result.reason


def test_a_missing_release_or_acquisition_explains_most() -> None:
    failed = [name for name in BAD if check_lock(history(*BAD[name][0]), gaps=True).verdict == "fail"]
    assert failed == ["two holders, one without an answer", "released twice"]


def test_a_lock_that_was_never_acquired_is_undecided() -> None:
    assert check_lock(history(("acquire", 7, 0, 1, "held"))).verdict == "unknown"
    assert check_lock([]).verdict == "unknown"


def test_clocks_may_be_off_in_opposite_directions() -> None:
    double = history(*HELD, ("acquire", 8, 2, 3))
    assert check_lock(double, clock_error_ns=SECOND // 2 - 1).verdict == "fail"
    assert check_lock(double, clock_error_ns=SECOND // 2).verdict == "pass"
