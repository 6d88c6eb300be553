# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An episode passes only if its run passes."""

from __future__ import annotations

import json

from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.machine import starvation
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.unsettled import without_late_writes
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.verdict import judge
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    JudgedRecovery,
    MachineLoad,
    ServerExit,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.outcome import (
    NO_ANSWER,
    outcome_of,
)
from ansible_collections.foundation.testbed.tests.support import small_run
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st

SHORT = {"duration_s": 30, "cut_s": 2, "heal_s": 14, "rate_per_s": 50}


def test_an_unproved_fault_makes_an_episode_void_but_hides_no_failure(tmp_path):
    outcome = outcome_of(*judge(write_run(tmp_path, Shape(**SHORT, stale=True, proved=False)), plant=False))
    assert outcome.void == "unproved fault" and outcome.shows("stale") and outcome.shows("lost") is None


def test_keys_that_cannot_be_read_at_the_end_mean_that_the_system_stopped_answering(tmp_path):
    path = write_run(tmp_path, Shape(**SHORT)) / "load.json"
    (load,) = json.loads(path.read_text())
    path.write_text(json.dumps([load | {"final_read": {"keys": 2, "read": 1, "unread": ["k"]}}]))
    results, records = judge(tmp_path, plant=False)
    assert outcome_of(results.model_copy(update={"verdict": "unknown"}), records).shows(NO_ANSWER)


def test_an_unanswered_final_read_on_a_full_machine_is_a_hang_but_no_failure(tmp_path):
    results, records = judge(write_run(tmp_path, Shape(**SHORT)), plant=False)
    full = {"machine": MachineLoad(lab=0.2, outside=0.8, steal=0), "verdict": "unknown"}
    outcome = outcome_of(
        results.model_copy(update=full | {"reasons": ["The final read is incomplete."]}), records
    )
    assert outcome.hung and not outcome.failures and not outcome.was_answered


def test_a_system_that_does_not_recover_is_a_finding_and_on_a_starved_machine_a_hang(tmp_path):
    results, records = judge(write_run(tmp_path, Shape(**SHORT)), plant=False)
    results.machine = MachineLoad(lab=0.2, outside=0.7, steal=0)

    def outcome(verdict):
        recovery = [JudgedRecovery(kind="no writes", verdict=verdict, reason="No.")]
        changes = {"verdict": verdict, "reasons": ["No."], "recovery": recovery}
        return outcome_of(results.model_copy(update=changes), records)

    assert outcome("fail").failures == {"no writes": "No."}
    assert outcome("unknown").void == "starved machine" and outcome("pass").unchecked


def test_faults_in_another_order_make_an_episode_void_and_other_exits_are_counted(tmp_path):
    results, records = judge(write_run(tmp_path, Shape(**SHORT)), plant=False)
    assert not outcome_of(results, records).void
    results.faults[0].out_of_order = "Fault a began after fault b."
    results.exits = [ServerExit(node="n1", server="db", count=3, verdict="pass", reason="It exited.")]
    outcome = outcome_of(results, records)
    assert (outcome.void, outcome.exits, outcome.failures) == ("faults out of order", 3, {})


@given(st.sampled_from(["fail", "unknown"]), st.text(min_size=1))
def test_whatever_the_reason_a_run_that_did_not_pass_is_no_passing_episode(verdict, reason):
    outcome = outcome_of(small_run.results(verdict, reasons=[reason]), RunRecords())
    assert outcome.failures if verdict == "fail" else outcome.void


def test_each_check_and_the_servers_name_their_gravest_failure():
    check = small_run.check("fail", anomalies=[small_run.anomaly(kinds={"stale": 9, "lost": 1})])
    down = {"node": "n1", "server": "s", "exited": True, "waited_s": 1, "verdict": "fail", "reason": ""}
    errors = {"name": "log_errors", "threshold": 0, "comparison": "<=", "verdict": "fail"}
    plan = small_run.plan(logs={"nodes": [], "units": [], "errors": ["fatal", "pan.c"]})
    outcome = outcome_of(
        small_run.results("fail", checks=[check], down=[down], criteria=[errors]),
        RunRecords(plan, log_errors=[{"node": "n1", "text": "panic"}]),
    )
    assert (list(outcome.failures), list(outcome.also)) == (
        ["lost", "server down"],
        ["stale", "log error pan.c"],
    )


def test_eventual_writes_that_are_missing_on_a_starved_machine_are_a_hang_and_so_are_repeated_alone(tmp_path):
    results, records = judge(write_run(tmp_path, Shape(**SHORT, stale=True)), plant=False)
    results.machine, (check,) = MachineLoad(lab=0.2, outside=0.7, steal=0), results.checks
    check.promise = "eventual"
    for anomaly in check.anomalies:
        anomaly.kind, anomaly.kinds = "lost", {"lost": 1}
    checks = without_late_writes([check], records, starvation(records.plan, results.machine))
    outcome = outcome_of(results.model_copy(update={"verdict": "unknown", "checks": checks}), records)
    assert outcome.hung and not outcome.failures
