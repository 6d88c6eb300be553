# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The verdict on named checks, and on a load of commands."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import named_checks
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules.command_load import (
    command_problems,
    judge_rerun,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules.named_checks import (
    ONLY_CRASHES,
    check_notes,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    JudgedFault,
    NamedCheck,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.sightings import Seen, read_sightings
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from ansible_collections.foundation.testbed.tests.support.machine_load import IDLE, readings
from ansible_collections.foundation.testbed.tests.support.small_run import by_rule
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
KILLED = [JudgedFault(id="kill", type="process", targets=["queue"], proved=True)]


def judged(rule, *results, machine=IDLE, plan=None):
    """Judge a check with one result every ten seconds; a number is the size of what it found."""
    sightings = [
        Seen(
            name="c", rule=rule, node="observer1", t_s=10 * place, phase="after" if place else "during",
            output="order 7", **{"result": "found", "size" if isinstance(each, int) else "result": each},
        )
        for place, each in enumerate(results) if each
    ]  # fmt: skip
    plan = (plan or plan_for(application(**{rule: {"c": "x"}}))).model_copy(update={"faults": []})
    records = {
        "sightings": sightings,
        "cpu": readings(plan.hosts, *machine),
        "run": {"provider": "container"},
    }
    (check,) = by_rule(named_checks, plan, **records).parts(NamedCheck)
    return check


@pytest.mark.parametrize(
    ("rule", "results", "expected"),
    [
        ("always", ["unable", "nothing"], "held, but 1 error"),
        ("always", ["nothing", "nothing"], "held"),
        ("always", [1, "nothing"], "violated"),
        ("always", ["nothing", "unable"], "undecided"),
        ("always", ["nothing"], "undecided"),
        ("eventually", [None, 5, "unable", "nothing"], "held, but 1 error"),
        ("eventually", [None, 9, 5, 5, 5], "violated"),
        ("eventually", [None, 9, 7, 5, 3], "undecided"),
        ("eventually", [None, 5, 5], "undecided"),
        ("eventually", [None, 5, 5, 5, "unable"], "undecided"),
        ("eventually", [None, "unable", "unable", "unable", 5], "undecided"),
        ("eventually", [None, 5, "undecided"], "undecided"),
        ("sometimes", [1, "nothing"], "seen"),
        ("sometimes", ["nothing", "unable"], "not seen"),
    ],
)
def test_the_result_follows_from_the_rule(rule, results, expected):
    assert judged(rule, *results).result == expected


def test_a_starved_machine_excuses_only_what_is_late():
    assert judged("eventually", None, 5, 5, 5, 5, machine=(0.1, 0.9, 0.0)).verdict == "unknown"
    assert judged("always", 5, machine=(0.1, 0.9, 0.0)).reason.endswith("It found: order 7")


def test_the_ids_of_a_violation_have_the_times_at_which_they_were_acknowledged():
    plan = plan_for(application(acknowledged={"c": "cat ids"}))
    lines = ["totals", "ab-1 is missing", "cd-1 of an earlier episode is missing", "ab-2 is there 2 times"]
    same = {"name": "c", "rule": "eventually", "node": "observer1", "phase": "after", "result": "found"}
    sightings = [Seen(**same, output="\n".join(lines), t_s=at_s) for at_s in (0, 999)]
    (sent,) = history(("run", None, 11, 12))
    operations = [
        replace(sent, value={"id": name, "status": status, "output": ""}, complete_ns=12_340_000_000)
        for name, status in {"ab-1": 0, "ab-2": 7}.items()
    ]
    (check,) = by_rule(named_checks, plan, sightings=sightings, operations=operations).parts(NamedCheck)
    assert check.output.splitlines() == [lines[0], "ab-1 is missing (acknowledged at 12.3 s)", *lines[2:]]
    assert "acknowledged at 12.3 s" in check.reason


def test_a_check_fails_just_if_it_found_something_and_passes_only_with_a_last_answer():
    plan = plan_for(application(always={"c": "x"}))

    @given(st.lists(st.sampled_from([1, "nothing", "unable", "unreached"]), max_size=5))
    def holds(results):
        expected = "fail" if 1 in results else "pass" if results[1:][-1:] == ["nothing"] else "unknown"
        assert judged("always", *results, plan=plan).verdict == expected

    holds()


def with_errors(*errors, rule="always"):
    """Judge a check with errors during the load, which has an answer at the end."""
    plan = plan_for(application(**{rule: {"c": "x"}}))
    same = {"name": "c", "rule": rule, "node": "observer1"}
    sightings = [Seen(**same, result="unable", **error) for error in errors]
    sightings.append(Seen(**same, result="nothing", phase="after", t_s=999))
    return by_rule(named_checks, plan, sightings=sightings)


@pytest.mark.parametrize(
    ("t_s", "may_be_violation", "verdict"),
    [(5, True, "pass"), (30, True, "pass"), (2, True, "unknown"), (45, True, "unknown"), (2, False, "pass")],
)
def test_only_a_fault_and_its_recovery_explain_an_error_that_may_be_a_violation(
    t_s, may_be_violation, verdict
):
    (check,) = with_errors({"t_s": t_s, "may_be_violation": may_be_violation}).parts(NamedCheck)
    assert (check.verdict, check.errors) == (verdict, 1)


def test_an_error_of_a_sometimes_check_is_only_shown():
    assert with_errors({"t_s": 2, "may_be_violation": True}, rule="sometimes").has_passed


def test_a_rare_error_is_shown_before_the_common_ones():
    refused = [{"output": f"refused after {number} ms", "times": 2} for number in range(9)]
    notes = [note.summary for note in with_errors(*refused, {"output": "order 7\nis charged twice"}).judged]
    assert 'The check "c" ended in 19 errors: order 7 / is charged twice | refused after 0 ms' in notes


def test_missing_or_damaged_records_of_checks_are_problems(tmp_path):
    problems = []
    read_sightings(tmp_path, plan_for(application(always={"c": "x"})), [{"event": "sighting"}], problems)
    assert problems == [
        "The record of a check has an unexpected structure.",
        "The checks were not asked to the end.",
        "observer1 did not watch its checks to the end.",
    ]


def test_a_pass_without_a_check_says_what_was_judged():
    assert [note.summary for note in check_notes(plan_for(application()), [], [])] == [ONLY_CRASHES]


@pytest.mark.parametrize(
    ("sent_s", "ended_s", "problem"),
    [
        ([5], 9, ""),
        ([3.5], 9, ""),
        ([], 9, "Too little"),
        ([1, 8], 9, "No operation"),
        ([3.5], 3.6, "No operation"),
    ],
)
def test_a_command_must_run_and_send_something_during_each_fault(sent_s, ended_s, problem):
    operation = SimpleNamespace(
        client="command", phase="main", answered=True, invoke_ns=0, complete_ns=ended_s * 1e9
    )
    records = RunRecords(operations=[operation], load=[{"sent_s": sent_s}])
    problems = command_problems(plan_for(application()), records, KILLED)
    assert [each[: len(problem)] for each in problems] == [problem] * bool(problem)


@pytest.mark.parametrize(
    ("rerun", "expected"),
    [
        ({"error": ""}, []),
        ({"error": "502"}, ["fail"]),
        ({"error": "502", "is_cut_short": True}, ["unknown"]),
        (None, ["pass"]),
    ],
)
def test_a_command_must_work_again_after_the_faults(rerun, expected):
    results = judge_rerun(
        plan_for(application()),
        RunRecords(operations=[SimpleNamespace(answered=True)], load=[{"rerun": rerun}]),
        KILLED,
    )
    assert [each.verdict for each in results] == expected


@pytest.mark.parametrize(("pattern", "result"), [("^retrying", "found"), ("503|queue|Stopped", "nothing")])
def test_a_log_pattern_matches_only_what_the_service_has_written(tmp_path, pattern, result):
    (tmp_path / "logs/queue").mkdir(parents=True)
    lines = (
        f"2026-01-01T00:00:00.503+0000 queue {each}\n"
        for each in ("queue[7]: retrying", "systemd[1]: Stopped")
    )
    (tmp_path / "logs/queue/container.service.log").write_text("".join(lines))
    plan = plan_for(application(sometimes={"c": {"log": pattern, "in": "queue"}}))
    assert [each.result for each in read_sightings(tmp_path, plan, [], [])] == [result]
