# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A weaker promise counts what it allows, and fails on the rest. `test_checkers_judged.py` has the judges."""

from __future__ import annotations

import random
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.list_append import ListAppend
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.set import Set
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.planting import VIOLATIONS, Planter
from ansible_collections.foundation.testbed.plugins.plugin_utils.histories.file import MODELS, History
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.detection import detections
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.history import judge_history
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.page import render
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.summary import verdict_table
from ansible_collections.foundation.testbed.tests.support import list_histories
from ansible_collections.foundation.testbed.tests.support.agreement import check
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from ansible_collections.foundation.testbed.tests.support.promise_judges import JUDGES, last_round
from ansible_collections.foundation.testbed.tests.support.tiny_histories import COUNT, SECOND, history


def in_turn(*rows: tuple[Any, ...]) -> list[Operation]:
    """Return operations of one connection, given as (f, value[, outcome])."""
    operations = history(*((*row[:2], at, at + 0.5, *row[2:]) for at, row in enumerate(rows)))
    return [replace(one, process=0, node="n1") for one in operations]


SET, COUNTER, REGISTER = ("set", "eventual"), ("counter", "eventual"), ("register", "linearizable writes")
ANY_ORDER, IN_ORDER = ("queue", "at least once"), ("queue", "at least once in order")
ADDED = in_turn(("add", 1), ("add", 2), ("elements", []))
COUNTED = in_turn(("increment", None), ("increment", None), ("count", 0))
WRITES = [("write", 1), ("write", 2)]
SENT, EMPTIED = [("enqueue", 1), ("enqueue", 2)], last_round("dequeue", None, phase="final")
SWAPPED = in_turn(*SENT, ("dequeue", 2), ("dequeue", 1)) + EMPTIED
ALLOWED = [
    (SET, ADDED + last_round("elements", [1, 2], [2, 1]), {"stale": 1}),
    (COUNTER, COUNTED + last_round("count", 2, 2), {"stale": 1}),
    (REGISTER, in_turn(*WRITES, ("read", None), ("read", 1)) + last_round("read", 2, 2), {"stale": 2}),
    (
        REGISTER,
        in_turn(*WRITES, ("read", 2), ("read", None, "fail"), ("read", 1)) + last_round("read", 2),
        {"stale": 1},
    ),
    (IN_ORDER, in_turn(*SENT, ("dequeue", 1), ("dequeue", 2), ("dequeue", 1)) + EMPTIED, {"duplicate": 1}),
    (ANY_ORDER, SWAPPED, {"reordered": 1}),
    (
        ("list_append", "snapshot isolation"),
        list_histories.history(*list_histories.ANOMALIES["G2"][1]),
        {"G2": 1},
    ),
]
FORBIDDEN = [
    (SET, ADDED + last_round("elements", [2], [2]), {"lost": 1}),
    (SET, ADDED + last_round("elements", [1], [2]), {"diverged": 1}),
    (COUNTER, COUNTED + last_round("count", 0, 0), {"lost": 2}),
    (COUNTER, COUNTED + last_round("count", 2, 1), {"diverged": 1}),
    (COUNTER, COUNTED + last_round("count", 3, 3), {"unexpected": 1}),
    (REGISTER, in_turn(*WRITES) + last_round("read", 1, 1), {"lost": 1}),
    (REGISTER, in_turn(*WRITES) + last_round("read", 1, 2), {"diverged": 1}),
    (REGISTER, in_turn(*WRITES, ("read", 2), ("read", 1)), {"non-monotonic read": 1}),
    (ANY_ORDER, in_turn(*SENT, ("dequeue", 2), ("dequeue", 2)) + EMPTIED, {"lost": 1}),
    (IN_ORDER, SWAPPED, {"reordered": 1}),
]
UNDECIDED = [
    (SET, ADDED),
    (SET, ADDED + last_round("elements", [1], [1, 2], phase="converge")),
    (COUNTER, [*COUNTED, last_round("count", 2)[0], replace(last_round("count", 2, 2)[1], outcome="fail")]),
    (REGISTER, in_turn(*WRITES, ("read", 1))),
    (REGISTER, in_turn(*WRITES, *WRITES) + last_round("read", 2)),
    (ANY_ORDER, in_turn(*SENT, ("dequeue", None))),
]


@pytest.mark.parametrize(("case", "operations", "allowed"), ALLOWED)
def test_what_a_promise_allows_is_counted_and_fails_only_by_default(
    case: tuple[str, str], operations: list[Operation], allowed: dict[str, int]
) -> None:
    result = check(case[0], operations, case[1])
    assert (result.verdict, result.promise, result.allowed, result.kinds) == ("pass", case[1], allowed, {})
    assert check(case[0], operations).verdict == "fail"


@pytest.mark.parametrize(("case", "operations", "kinds"), FORBIDDEN)
def test_what_a_promise_forbids_fails_by_its_name_and_is_explained(
    case: tuple[str, str], operations: list[Operation], kinds: dict[str, int]
) -> None:
    (result,) = judge_history("h", "r", History(operations, case[0], promise=case[1])).checks
    assert (result.verdict, result.kinds) == ("fail", kinds)
    assert result.anomalies[0].explanation.cause in result.reason


@pytest.mark.parametrize(("case", "operations"), UNDECIDED)
def test_without_a_complete_final_read_or_unique_values_nothing_is_decided(
    case: tuple[str, str], operations: list[Operation]
) -> None:
    assert check(case[0], operations, case[1]).verdict == "unknown"


def test_terminal_and_report_show_what_was_allowed() -> None:
    results = judge_history("h", "r", History(ALLOWED[0][1], "set", promise="eventual"))
    words = "\u201ceventual\u201d (seen and allowed: 1 stale)"
    assert words in verdict_table(results)
    assert render(results, RunRecords(), None).count(words) == 2  # in the headline, and beside the check


@pytest.mark.parametrize("case", JUDGES)
def test_a_kept_promise_never_fails_with_missing_operations_or_wrong_clocks(case: tuple[str, str]) -> None:
    (checker,) = MODELS[case[0]].promising(case[1]).checkers().values()
    for seed in range(COUNT):
        rng = random.Random(seed)
        operations = JUDGES[case][0](rng)
        if checker(operations).verdict == "pass":
            off = {one.process: rng.randint(-SECOND, SECOND) for one in operations}
            skewed = [
                replace(
                    one,
                    invoke_ns=one.invoke_ns + off[one.process],
                    complete_ns=one.complete_ns + off[one.process],
                )
                for one in operations
            ]
            assert checker(skewed, SECOND).verdict == "pass", f"seed {seed}"
            assert checker(thinned(operations, seed), gaps=True).verdict != "fail", f"seed {seed}"


@pytest.mark.parametrize("case", JUDGES)
def test_only_what_the_promise_forbids_is_planted(case: tuple[str, str]) -> None:
    operations = next(row[1] for row in ALLOWED if row[0] == case)
    planter = Planter(MODELS[case[0]].promising(case[1]), operations)
    counts = list(detections([planter]))[-1]
    assert counts[0].violation == "one lost write" and counts[0].caught
    assert not any("old" in one.violation for one in counts)
    for violation in planter.violations.values():
        for planted in planter.plant(violation):
            assert planter.is_wrong(planted) != JUDGES[case][1](planted)


def test_promises_name_only_violations_that_can_be_planted() -> None:
    names = {
        name for one in MODELS.values() for promise in one.promises.values() for name in promise.forbids or ()
    }
    assert names and names <= VIOLATIONS.keys()


def test_a_subclass_inherits_the_promises_unless_it_has_checks_of_its_own() -> None:
    class Weaker(ListAppend):
        level = "serializable"

    class Own(Set):
        @classmethod
        def checkers(cls) -> dict[str, Any]:
            return {"linearizable-set": print}

    (checker,) = Weaker.promising("read committed").checkers().values()
    assert checker([]).detail.promised == "read committed"
    with pytest.raises(LookupError, match="has no choice of promises"):
        Own.promising("eventual")
