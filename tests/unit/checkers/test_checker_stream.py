# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of streams names every anomaly, and agrees with a judge that tries every order."""

from __future__ import annotations

import random
from collections import Counter

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.stream import Stream
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.explain import explanation_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.stream import check_stream
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.stream_planting import (
    StreamPlanter,
)
from ansible_collections.foundation.testbed.tests.support.stream_histories import correct, is_possible, spoilt
from ansible_collections.foundation.testbed.tests.support.tiny_histories import COUNT, SECOND, history

FIRST = [10, "append", 1]
SECOND_ITEM = [20, "append", 2]
DELETE = [30, "delete", 1]


def write(event, at_s, outcome="ok"):
    position, f, item = event
    value = {"item": item, "position": position} if outcome == "ok" else {"item": item}
    return f, value, at_s, at_s + 1, outcome


def watch(after, *events, at_s=10, **more):
    return "watch", {"session": "a", "after": after, "events": list(events), **more}, at_s, at_s + 1


def items(*held, at_s=20):
    return "items", list(held), at_s, at_s + 1


APPENDED = [write(FIRST, 0), write(SECOND_ITEM, 2)]
WRITTEN = [*APPENDED, write(DELETE, 4)]
ALL = watch(0, FIRST, SECOND_ITEM, DELETE, at_s=15)
GOOD = {
    "all events at once": [*WRITTEN, ALL, items(2)],
    "a session that lags": [*WRITTEN, watch(0), ALL, items(2)],
    "a session that resumes": [*WRITTEN, watch(0, FIRST), watch(10, SECOND_ITEM, DELETE, at_s=12), items(2)],
    "a compaction": [*WRITTEN, watch(0, compacted=29), watch(29, DELETE, at_s=12), items(2)],
    "an unanswered delete that took effect": [*APPENDED, write(DELETE, 4, "info"), ALL, items(2)],
    "one that did not": [*APPENDED, write(DELETE, 4, "info"), watch(0, FIRST, SECOND_ITEM), items(1, 2)],
}
BAD = [
    ("lost", [*WRITTEN, items()], "n4 did not have that item at 21.000 s"),
    ("lost", [*WRITTEN, items(1, 2)], "the delete of item 1 with position 30 at 5.000 s, but n4 still had"),
    ("lost", [*APPENDED, write(DELETE, 4, "absent")], "n3 did not have that item at 5.000 s"),
    ("stale", [*WRITTEN, items(), items(2, at_s=22)], "n4 did not have that item"),
    ("skipped", [*WRITTEN, watch(0, FIRST, DELETE)], "session a on n4 went from position 10 straight to 30"),
    ("skipped", [*WRITTEN, watch(0, DELETE, compacted=19)], "from position 19 straight to 30"),
    ("non-monotonic read", [*WRITTEN, watch(20, SECOND_ITEM)], "had reached position 20, but got the append"),
    ("reordered", [*WRITTEN, watch(0, SECOND_ITEM, FIRST)], "but got the append of item 1 with position 10"),
    ("reordered", [write(SECOND_ITEM, 0), write(FIRST, 2)], "was sent later and got position 10"),
    ("duplicate", [*APPENDED, watch(20, [21, "append", 1])], "the append of item 1 with position 21"),
    ("duplicate", [*WRITTEN, items(2, 2)], "more than once"),
    ("inconsistent position", [*APPENDED, write([20, "append", 3], 4)], "item 3 with position 20"),
    ("unexpected", [watch(0, FIRST)], "no client had sent it"),
    ("unexpected", [write(FIRST, 0, "fail"), watch(0, FIRST)], "it had failed"),
    ("unexpected", [watch(0, FIRST), write(FIRST, 12)], "before it was sent"),
    ("unexpected", [items(7)], "it had not been appended"),
]


@pytest.mark.parametrize("rows", GOOD.values(), ids=GOOD)
def test_a_correct_history_passes(rows):
    assert check_stream(history(*rows)).verdict == "pass"


@pytest.mark.parametrize(("kind", "rows", "sentence"), BAD)
def test_an_anomaly_is_named_and_explained(kind, rows, sentence):
    check = check_stream(history(*rows))
    assert check.kinds == {kind: 1}
    assert sentence in check.reason
    assert sentence in explanation_of("r0-1", check_stream, history(*rows)).cause


@pytest.mark.parametrize(("kind", "rows", "_sentence"), BAD)
def test_at_least_once_allows_only_events_that_a_session_has_passed(kind, rows, _sentence):
    check = check_stream(history(*rows), may_repeat=True)
    assert (check.allowed if kind == "non-monotonic read" else check.kinds) == {kind: 1}


@pytest.mark.parametrize(
    ("rows", "reason"),
    [
        ([*WRITTEN, items(2)], "it was never watched"),
        ([*WRITTEN, ALL], "its items were not read"),
        ([*WRITTEN, ALL, watch(0, FIRST, session="b"), items(2)], "b got no further than position 10 of 30"),
        ([*WRITTEN, watch(0, compacted=30), items(2)], "no event was delivered"),
    ],
)
def test_a_stream_that_was_not_read_to_its_end_is_undecided(rows, reason):
    check = check_stream(history(*rows))
    assert check.verdict == "unknown"
    assert reason in check.reason


def test_an_answer_of_the_wrong_form_is_an_error_and_no_anomaly():
    with pytest.raises(ValueError, match="append: given 7; allowed"):
        check_stream(history(("append", 7, 0, 1)))


def test_clocks_may_be_off_in_opposite_directions():
    falling = history(write(SECOND_ITEM, 0), write(FIRST, 2))
    assert check_stream(falling, clock_error_ns=SECOND // 2 - 1).anomalies
    assert not check_stream(falling, clock_error_ns=SECOND // 2).anomalies


def test_a_later_episode_misses_an_item_that_is_gone_and_one_that_is_back():
    doubtful = [write([40, "append", 3], 6), write([50, "delete", 3], 8, "info")]
    expected = Stream.retention.kept(history(*WRITTEN, *doubtful, ALL), 0).expected
    assert Stream.retention.loss(expected, [2]) is Stream.retention.loss(expected, [2, 3]) is None
    assert Stream.retention.loss(expected, []) == (1, "did not return item 2")
    assert Stream.retention.loss(expected, [1, 2]) == (1, "returned the deleted item 1")


@pytest.mark.parametrize("may_repeat", [False, True])
def test_writes_and_watches_fail_exactly_if_no_order_explains_them(may_repeat):
    verdicts = Counter()
    for seed in range(3 * COUNT):
        operations = spoilt(random.Random(seed))
        fails = check_stream(operations, may_repeat=may_repeat).verdict == "fail"
        assert fails != is_possible(operations, may_repeat), f"seed {seed}"
        verdicts[fails] += 1
    assert min(verdicts[True], verdicts[False]) > COUNT / 2


def test_with_reads_of_the_items_only_impossible_histories_fail():
    for seed in range(COUNT):
        operations = spoilt(random.Random(seed), with_items=True)
        assert not (check_stream(operations).anomalies and is_possible(operations)), f"seed {seed}"


def test_a_correct_history_never_fails_even_if_operations_are_missing():
    for seed in range(COUNT):
        rng = random.Random(seed)
        operations = correct(rng, with_items=True)
        assert is_possible(operations) and not check_stream(operations).anomalies, f"seed {seed}"
        assert not check_stream(rng.sample(operations, len(operations) - 2), gaps=True).anomalies


def test_a_planted_violation_is_noticed_exactly_if_no_order_explains_it():
    noticed = set()
    for seed in range(COUNT):
        planter = StreamPlanter(Stream, correct(random.Random(seed)), seed=seed)
        for name, violation in planter.violations.items():
            for planted in planter.plant(violation):
                assert planter.is_wrong(planted) != is_possible(planted), f"{name}, seed {seed}"
                noticed |= {name} if planter.is_wrong(planted) else set()
    assert noticed == set(planter.violations)
