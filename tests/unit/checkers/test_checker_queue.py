# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of queues accepts correct histories, and names every anomaly."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.queue import check_queue
from ansible_collections.foundation.testbed.tests.support.tiny_histories import SECOND, history

SENT = [("enqueue", 1, 0, 1), ("enqueue", 2, 2, 3)]
EMPTY = ("dequeue", None, 20, 21)
GOOD = {
    "in order": [*SENT, ("dequeue", 1, 4, 5), ("dequeue", 2, 6, 7), EMPTY],
    "dequeued at the same time": [*SENT, ("dequeue", 2, 4, 6), ("dequeue", 1, 5, 7), EMPTY],
    "enqueued at the same time": [
        *SENT, ("enqueue", 3, 2, 4), ("dequeue", 1, 5, 6), ("dequeue", 3, 7, 8), ("dequeue", 2, 9, 10), EMPTY,
    ],
    "an unanswered dequeue took a message": [
        *SENT, ("dequeue", None, 4, 5, "info"), ("dequeue", 2, 6, 7), EMPTY,
    ],
    "an unanswered dequeue took nothing": [
        *SENT, ("dequeue", None, 4, 5, "info"), ("dequeue", 1, 6, 7), ("dequeue", 2, 8, 9), EMPTY,
    ],
    "an unanswered message was not enqueued": [("enqueue", 1, 0, 1, "info"), EMPTY],
    "an unanswered message was enqueued late": [
        ("enqueue", 1, 0, 1, "info"), ("dequeue", None, 4, 5), ("dequeue", 1, 6, 7), EMPTY,
    ],
    "another client was faster": [
        *SENT, ("dequeue", 1, 4, 5), ("dequeue", None, 4, 6, "fail"), ("dequeue", 2, 7, 8), EMPTY,
    ],
}  # fmt: skip
BAD = {
    "lost": (
        [*SENT, ("dequeue", 1, 4, 5), EMPTY],
        "enqueued by 3.000 s, but n4 found the queue empty at 21.000 s, and no client had got 2 (1 lost)",
    ),
    "skipped": (
        [*SENT, ("dequeue", 2, 4, 5)],
        "enqueued by 1.000 s, but n3 got the later message 2 at 5.000 s, and no client had got 1 (1 lost)",
    ),
    "lost, with too few unanswered dequeues": (
        [*SENT, ("dequeue", None, 4, 5, "info"), EMPTY],
        "and no client had got 2; the unanswered dequeues (1) do not explain it (1 lost)",
    ),
    "lost before an unanswered dequeue": (
        [("enqueue", 1, 0, 1), ("dequeue", None, 2, 3), ("dequeue", None, 4, 5, "info")], "(1 lost)",
    ),
    "reordered": (
        [*SENT, ("dequeue", 2, 4, 5), ("dequeue", 1, 6, 7), EMPTY],
        "but n3 got the later message 2 at 5.000 s, and n4 got 1 only at 7.000 s (1 reordered)",
    ),
    "duplicate": (
        [*SENT, ("dequeue", 1, 4, 5), ("dequeue", 1, 6, 7), ("dequeue", 2, 8, 9), EMPTY],
        "n3 got message 1 at 5.000 s, and n4 got it again at 7.000 s (1 duplicate)",
    ),
    "stale": (
        [*SENT, ("dequeue", None, 4, 5), ("dequeue", 1, 6, 7), ("dequeue", 2, 8, 9), EMPTY],
        "but n3 found the queue empty at 5.000 s, and n5 got 2 only at 9.000 s (1 stale)",
    ),
    "stale, one message after the other": (
        [*SENT, ("dequeue", None, 2, 9), ("dequeue", 1, 5, 6), ("dequeue", 2, 10, 11), EMPTY],
        "n3 found the queue empty at 9.000 s, though there was always one of the messages 1, 2 (1 stale)",
    ),
    "never enqueued": (
        [("dequeue", 9, 0, 1), EMPTY],
        "n1 got message 9 at 1.000 s, but it was never enqueued (1 unexpected)",
    ),
    "failed": (
        [("enqueue", 1, 0, 1, "fail"), ("dequeue", 1, 2, 3), EMPTY],
        "message 1 at 3.000 s, but its enqueue had failed (1 unexpected)",
    ),
    "early": (
        [("dequeue", 1, 0, 1), ("enqueue", 1, 2, 3), EMPTY],
        "message 1 at 1.000 s, before it was enqueued (1 unexpected)",
    ),
}  # fmt: skip
EXPLAINED_BY_GAPS = ("lost", "skipped", "never enqueued")


@pytest.mark.parametrize("rows", GOOD.values(), ids=GOOD)
def test_accepts(rows: list[Any]) -> None:
    result = check_queue(history(*rows))
    assert (result.name, result.verdict, result.reason) == ("linearizable-queue", "pass", "")


@pytest.mark.parametrize(("rows", "sentence"), BAD.values(), ids=BAD)
def test_names_the_anomaly_and_shows_it(rows: list[Any], sentence: str) -> None:
    result = check_queue(history(*rows))
    assert result.verdict == "fail" and sentence in result.reason


@pytest.mark.parametrize("name", BAD)
def test_only_lost_and_unknown_messages_are_explained_by_missing_operations(name: str) -> None:
    explained = name.startswith(EXPLAINED_BY_GAPS)
    assert (check_queue(history(*BAD[name][0]), gaps=True).verdict == "fail") != explained


@pytest.mark.parametrize(
    "rows", [SENT, [*SENT, ("dequeue", 1, 4, 5), ("dequeue", 2, 6, 7)], [*SENT, ("dequeue", None, 0, 9)]]
)
def test_a_queue_that_was_not_emptied_is_undecided(rows: list[Any]) -> None:
    result = check_queue(history(*rows))
    assert (result.verdict, result.detail.undecided) == ("unknown", 1)
    assert "it was not emptied at the end" in result.reason
    assert check_queue([]).verdict == "unknown"


def test_clocks_may_be_off_in_opposite_directions() -> None:
    reordered = history(*SENT, ("dequeue", 2, 4, 5), ("dequeue", 1, 6, 7), EMPTY)
    assert check_queue(reordered, clock_error_ns=SECOND // 2 - 1).verdict == "fail"
    assert check_queue(reordered, clock_error_ns=SECOND // 2).verdict == "pass"
