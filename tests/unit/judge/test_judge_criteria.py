# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Each criterion on hand-made records; the tests work out the correct results."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.criteria import (
    all_criteria,
    evaluate,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.measures import Evidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.columns import to_columns
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.tests.support.small_run import (
    check,
    criterion,
    judged_fault,
    plan,
)

FAILOVER = plan(duration_s=20.0)
PINNED = plan(duration_s=20.0, load=[{"clients": [{"name": "n1", "pinned": True}]}])


def op(at_s, took_s=0.01, outcome="ok", client="failover", error=None, phase="main"):
    intended = round(at_s * 1e9)
    complete = None if took_s is None else intended + round(took_s * 1e9)
    return Operation(
        "g", intended, 1, client, "read", "k", 1, intended, complete, intended, "n1", outcome, error, phase,
        error == "mismatch",
    )  # fmt: skip


def evidence(operations, plan=FAILOVER, faults=(), checks=()):
    return Evidence(plan, RunRecords(), to_columns(operations, plan), faults, checks)


def measure(name, record):
    return all_criteria()[name].measure(record).value


def test_availability_counts_failover_clients_that_were_answered_in_time():
    operations = [
        op(1.0),  # in time
        op(2.0, outcome="fail", error="mismatch"),  # a mismatch is an answer too
        op(3.0, took_s=2.5),  # answered later than 2 s after the intended time
        op(4.0, took_s=2.0, outcome="info", error="timeout"),  # no answer
        op(5.0, client="n4", outcome="info"),  # a pinned client: not counted
        op(25.0),  # due after the planned 20 s: not counted
        op(6.0, outcome="info", phase="final"),  # a final read: not counted
    ]
    assert measure("system_availability", evidence(operations)) == 2 / 4


def test_availability_takes_all_clients_when_none_fails_over():
    operations = [op(1.0, client="n1"), op(2.0, client="n2"), op(3.0, client="n2", outcome="drop")]
    assert measure("system_availability", evidence(operations, PINNED)) == 2 / 3


def test_availability_is_unknown_when_the_failover_group_sent_nothing():
    assert measure("system_availability", evidence([op(1.0, client="n1")])) is None


def test_error_rate_counts_everything_without_an_answer():
    operations = [
        op(1.0), op(2.0, outcome="fail", error="mismatch"), op(3.0, outcome="fail", error="no-leader"),
        op(4.0, outcome="info"), op(5.0, outcome="drop"), op(6.0, client="n4", took_s=None, outcome="info"),
        op(7.0), op(8.0, client="n4"),
    ]  # fmt: skip
    assert measure("error_rate", evidence(operations)) == 4 / 8


@pytest.mark.parametrize(
    ("checks", "expected"),
    [
        ([check("pass", keys=8)], 1.0),
        ([check("fail", keys=8, failed_keys=["a"])], 7 / 8),
        ([check("fail", keys=8, failed_keys=["a", "b"], undecided=1)], 6 / 8),
        ([check("fail", keys=5, failed_keys=["a"], undecided=4)], 4 / 5),
        ([check("unknown", keys=8, undecided=1)], None),
        ([check("unknown")], None),
        ([check("pass")], None),
        ([check("fail", keys=8)], None),
        ([], None),
    ],
)
def test_consistency_is_the_share_of_keys_without_a_violation(checks, expected):
    assert measure("data_consistency", evidence([op(1.0)], checks=checks)) == expected


@pytest.mark.parametrize(("threshold", "verdict"), [(0.9, "fail"), (0.8, "unknown")])
def test_consistency_cannot_pass_while_a_key_is_undecided(threshold, verdict):
    checks = [check("fail", keys=5, failed_keys=["a"], undecided=1)]
    wanted = criterion("data_consistency", threshold)
    assert evaluate(wanted, evidence([op(1.0)], checks=checks)).verdict == verdict


def test_recovery_ends_when_the_last_client_group_is_answered_for_good():
    # Healed at 5 s. n4 is refused at 5.2 s and 6.2 s, so the first complete window starts with the operation
    # due at 7.0 s. There, failover is answered at 7.0 + 0.01 s and n4 at 7.2 + 0.3 s: 2.5 s after the heal.
    operations = [op(float(at)) for at in range(20)]
    operations += [
        op(5.2, client="n4", outcome="fail", error="no-leader"),
        op(6.2, client="n4", outcome="info"),
    ]
    operations += [op(at + 0.2, client="n4", took_s=0.3) for at in range(7, 20)]
    record = evidence(operations, faults=[judged_fault(reverted_s=5.0)])
    assert measure("recovery_time", record) == pytest.approx(2.5)


def test_recovery_of_several_faults_is_the_longest():
    # After 2 s the next operation is due at 3 s and answered 0.01 s later; after 9.5 s the one at 10 s.
    record = evidence(
        [op(float(at)) for at in range(20) if at != 2],
        faults=[judged_fault(id="a", reverted_s=2.0), judged_fault(id="b", reverted_s=9.5)],
    )
    assert measure("recovery_time", record) == pytest.approx(1.01)


@pytest.mark.parametrize(
    ("faults", "words"),
    [
        ([], "no fault"),
        ([judged_fault()], "not proved"),
        ([judged_fault(reverted_s=15.5)], "load ended"),  # the window from 16 s would end at 21 s
    ],
)
def test_recovery_without_an_end_is_unknown(faults, words):
    record = all_criteria()["recovery_time"].measure(
        evidence([op(float(at)) for at in range(20)], faults=faults)
    )
    assert record.value is None
    assert words in record.reason


@pytest.mark.parametrize(("window_s", "recovery_s"), [(2.0, 1.01), (5.0, 5.01), (14.0, None)])
def test_a_relapse_within_the_recovery_window_prolongs_the_recovery(window_s, recovery_s):
    operations = [op(float(at), outcome="info" if at in (2, 6) else "ok") for at in range(20)]
    planned = plan(duration_s=20.0, recovery_window_s=window_s)
    record = evidence(operations, planned, [judged_fault(reverted_s=2.0)])
    assert measure("recovery_time", record) == pytest.approx(recovery_s)


def test_recovery_is_unknown_while_answers_stay_away():
    operations = [op(float(at), outcome="ok" if at % 3 else "info") for at in range(20)]
    assert measure("recovery_time", evidence(operations, faults=[judged_fault(reverted_s=2.0)])) is None


def test_response_times_count_from_the_intended_send():
    operations = [op(at / 10, took_s=(at + 1) / 1000) for at in range(20)]  # 1 ms … 20 ms
    operations.append(op(3.0, took_s=1.9, outcome="info"))  # no answer
    assert measure("average_response_time", evidence(operations)) == pytest.approx(10.5)
    assert measure("p95_response_time", evidence(operations)) == pytest.approx(
        19.0
    )  # 19 of 20 took at most 19 ms


def stopped_server(timeout_s, stopped_from_s=4.0, stopped_to_s=6.0):
    """Simulate ten operations a second for 10 s on a server that is stopped for 2 s and answers late."""
    took_s = [
        (stopped_to_s if stopped_from_s <= at / 10 < stopped_to_s else at / 10) + 0.01 - at / 10
        for at in range(100)
    ]
    operations = [
        op(at / 10, took) if took < timeout_s else op(at / 10, timeout_s, outcome="info", error="timeout")
        for at, took in enumerate(took_s)
    ]
    return evidence(operations, plan(duration_s=20.0, load=[{"operation_timeout_s": timeout_s}]))


@pytest.mark.parametrize(
    ("timeout_s", "threshold_ms", "verdict"),
    [(5.0, 1600, "pass"), (5.0, 1500, "fail"), (1.0, 600, "fail"), (1.0, 1600, "unknown")],
)
def test_an_operation_that_timed_out_took_at_least_its_timeout(timeout_s, threshold_ms, verdict):
    """The true p95 is 1.51 s; without the operations that timed out, it would seem to be 0.6 s."""
    judged = evaluate(criterion("p95_response_time", threshold_ms), stopped_server(timeout_s))
    assert judged.verdict == verdict, judged
    assert ("timed out" in judged.reason) == (verdict == "unknown")


def test_response_times_are_those_of_failover_clients():
    """Clients pinned to a node that is cut off time out by design."""
    operations = [op(1.0), *(op(at, 2.0, "info", "n4", "timeout") for at in range(2, 9))]
    assert measure("average_response_time", evidence(operations)) == pytest.approx(10.0)


def test_throughput_is_answers_over_the_declared_duration():
    operations = [op(at / 10) for at in range(30)] + [op(4.0, outcome="info")]
    assert measure("throughput", evidence(operations)) == pytest.approx(30 / 20)


@pytest.mark.parametrize("name", all_criteria())
def test_without_data_every_criterion_is_unknown(name):
    judged = evaluate(criterion(name), evidence([]))
    assert (judged.verdict, judged.actual) == ("unknown", None)
    assert judged.reason.endswith(".")


@pytest.mark.parametrize(
    ("comparison", "threshold", "verdict"),
    [(">=", 0.5, "pass"), (">", 0.5, "fail"), ("<=", 0.5, "pass"), ("<", 0.5, "fail"), ("==", 0.5, "pass")],
)  # fmt: skip
def test_comparisons(comparison, threshold, verdict):
    record = evidence([op(1.0), op(2.0, outcome="info")])
    assert evaluate(criterion("error_rate", threshold, comparison), record).verdict == verdict


def test_an_unknown_criterion_names_those_there_are():
    judged = evaluate(criterion("luck", 1, ">="), evidence([op(1.0)]))
    assert judged.verdict == "unknown"
    assert "error_rate" in judged.reason
