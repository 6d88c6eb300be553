# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Playbooks as actions, from their declaration to their verdict. The playbook runs from 3 s to 20 s."""

import random
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.shortening import earliest_end_s
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.playbooks import (
    harmless_cpu_s,
    task_costs,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import fault_proof, playbooks
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.importing import Importing, compiled
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.playbook_scenario import find_runnable
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.early_ends import EarlyEnds
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.exits import Exit, NodeExits
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import gravest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.playbook_runs import (
    PlaybookRun,
    RunTask,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import overview
from ansible_collections.foundation.testbed.tests.support.applications import (
    KILL,
    application,
    plan_for,
    plan_text,
)

pytestmark = pytest.mark.usefixtures("project")
ACTIONS = {
    "upgrade": {"playbook": "up.yml", "arguments": "-e 'v=2 w=3'"},
    "redeploy": {"playbook": "site.yml"},
}
PLAY = {"id": "play", "type": "action", "name": "upgrade", "at": "3s", "for": "587s"}
ENDS = EarlyEnds(load_s=30, faults_s={"play": 20})


@pytest.fixture
def cluster():
    return application(load="http://app/", actions=ACTIONS)


def planned(cluster, name="upgrade", others=()):
    return plan_for(cluster, duration="10m", conditions=[PLAY | {"name": name}, *others])


def task(status="changed", host="app-1", at_s=10, line=1):
    return RunTask(host=host, name="Do", place=f"a.yml:{line}", status=status, from_s=at_s, to_s=at_s + 1)


def evidence_of(plan, tasks, restarts=False, failed_s=(), **keys):
    run = PlaybookRun(
        **{"fault": "play", "status": "succeeded", "from_s": 3, "to_s": 20, "tasks": tasks, **keys}
    )
    records = RunRecords(plan, {"start_wall_ns": 1}, playbooks={"play": run})
    for restart in tasks if restarts else ():
        unit = plan.logs.units_on(restart.host)[0]
        stop = Exit(unit=unit, id=unit, at_s=restart.from_s + 0.5, wall_ns=1, asked=True)
        records.exits[restart.host] = NodeExits(exits=[stop], oom_kills=[], unrecorded=[])
    evidence = RunEvidence(plan.ended(ENDS), records)
    evidence.columns = SimpleNamespace(
        intended_s=np.array(failed_s), complete_s=np.array(failed_s), answered=np.full(len(failed_s), False)
    )
    return evidence


def judged(*arguments, **keys):
    evidence = evidence_of(*arguments, **keys)
    judgements = [next(fault_proof.judge(evidence)), *playbooks.judge(evidence)]
    return gravest(one.verdict for one in judgements), " ".join(one.reason for one in judgements)


def test_each_ending_of_a_playbook_is_reported_for_what_it_is(cluster):
    plan = planned(cluster)
    for tasks, keys, verdict, words in [
        ([task()], {}, "pass", ""),
        ([task("failed"), task(at_s=12)], {}, "pass", ""),
        ([task("ok")], {}, "unknown", "changed nothing"),
        ([task(host="localhost"), task("failed"), task("ok")], {}, "unknown", "changed nothing"),
        ([task(host="localhost")], {}, "unknown", "ran no task"),
        ([], {}, "unknown", "ran no task"),
        ([task("failed")], {"status": "failed"}, "fail", 'in the task "Do" (a.yml:1) on app-1'),
        ([task("failed")], {"status": "failed", "problem": "The seal."}, "unknown", "The seal."),
        ([task("unreachable")], {"status": "failed"}, "unknown", "could not reach"),
        ([], {"status": "failed", "exit_status": 4}, "unknown", "status 4"),
        ([task("unfinished")], {"status": "interrupted"}, "unknown", "interrupted after 17.0 s"),
        ([task("unfinished")], {"status": "timed out"}, "unknown", "killed at its limit"),
        ([], {"status": "running", "to_s": None}, "unknown", "killed with the controller"),
    ]:
        actual, reason = judged(plan, tasks, **keys)
        assert (actual, words in reason) == (verdict, True), reason


def test_only_a_recent_fault_may_explain_a_failed_task(cluster):
    plan = planned(cluster, others=[KILL])
    assert judged(plan, [task("failed", at_s=15)], status="failed")[0] == "unknown"
    assert judged(plan, [task("failed", at_s=17)], status="failed")[0] == "fail"


def test_deploying_again_fails_only_if_it_restarts_a_whole_tier_at_once_and_requests_fail(cluster):
    plan = planned(cluster, "redeploy")
    both = [task(), task(host="app-2")]
    verdict, reason = judged(plan, both, restarts=True, failed_s=[10.6])
    assert verdict == "fail"
    assert "on app-1 and app-2 at once" in reason
    hidden = [task("ok"), task("ok", "app-2")]
    assert judged(plan, hidden, restarts=True, failed_s=[10.6])[0] == "fail"
    assert judged(plan, hidden)[0] == "pass"
    for tasks, failed_s in [
        (both, []),
        (both, [2.5, 10.6]),
        ([task(), task(host="app-2", at_s=14)], [10.6]),
        ([task(host="queue")], [10.6]),
    ]:
        verdict, reason = judged(plan, tasks, restarts=True, failed_s=failed_s)
        assert verdict == "pass"
        assert "Deploying again restarted" in reason
    assert judged(planned(cluster), both, restarts=True, failed_s=[10.6])[0] == "pass"


def test_each_request_that_fails_after_the_first_change_counts_for_exactly_one_task(cluster):
    plan = planned(cluster)
    rng = random.Random(1)
    for _ in range(30):
        starts_s = sorted(rng.uniform(3, 19) for _ in range(rng.randint(1, 8)))
        failed_s = [rng.uniform(0, 30) for _ in range(40)]
        tasks = [task(at_s=at_s, line=line) for line, at_s in enumerate(starts_s)]
        evidence = evidence_of(plan, tasks, failed_s=failed_s)
        costs = task_costs(
            evidence.records.playbooks["play"], evidence.plan, evidence.records, evidence.columns
        )
        assert sum(cost.failed_requests for cost in costs) == sum(at_s >= starts_s[0] for at_s in failed_s)


def test_ansibles_cpu_time_may_excuse_failed_requests_only_if_the_answers_were_slow(cluster):
    runs = [PlaybookRun(fault="play", status="succeeded", from_s=3, cpu_s=20)]
    for latency_s, harmless_s in ((0.02, 20), (0.4, 0)):
        columns = SimpleNamespace(latency_s=np.full(9, latency_s), answered=np.full(9, True))
        assert harmless_cpu_s(runs, planned(cluster), columns) == harmless_s


def test_a_run_with_a_playbook_announces_its_duration_as_a_limit(cluster):
    assert ", until the playbook ends (at most 600 s) on " in overview(planned(cluster)).splitlines()[0]
    assert ", 600 s on " in overview(plan_for(cluster, duration="10m", conditions=[KILL])).splitlines()[0]


def test_a_plan_is_read_with_its_real_ends_and_a_damaged_record_of_them_is_an_error(cluster):
    Path("plan.json").write_text(plan_text(cluster, duration="10m", conditions=[PLAY]))
    ENDS.write(Path())
    plan = Plan.read(Path())
    assert (plan.duration_s, plan.faults[0].end_s, plan.operations) == (30, 20, 1500)
    Path("ended.json").write_text("{")
    with pytest.raises(InputError, match=r"ended\.json"):
        Plan.read(Path())


def test_the_load_ends_neither_before_a_fault_nor_without_notice_nor_within_its_stages(cluster):
    plan = planned(cluster, others=[KILL | {"at": "50s"}]).ended(EarlyEnds(faults_s={"play": 20}))
    assert [earliest_end_s(plan, 30, now_s) for now_s in (20, 60.5, 700)] == [52, 63, 600]
    plan.load[0].levels[-1][1] = 100
    assert earliest_end_s(plan, 30, 20) == 600


def test_a_playbook_or_its_action_is_a_scenario_in_which_no_request_may_fail(cluster):
    for name in ("site.yml", "other.yml"):
        Path(name).write_text("- {hosts: all, vars: {a: !vault x}}")
    for given, action, arguments in [
        ("upgrade", "upgrade", ["-e", "v=2 w=3"]),
        ("site.yml", "redeploy", []),
        ("other.yml", "playbook", []),
    ]:
        plan = compiled(find_runnable(given, cluster), cluster, Importing()).plan
        assert (plan.faults[0].params["name"], plan.faults[0].playbook.arguments) == (action, arguments)
        assert (plan.criteria[0].name, plan.criteria[0].threshold) == ("error_rate", 0)


def test_a_saved_plan_runs_only_a_playbook_of_system_yml(cluster):
    text = plan_text(cluster, duration="10m", conditions=[PLAY])
    Path("plan.json").write_text(text)
    assert compiled(Path("plan.json"), cluster, Importing()).text == text
    Path("plan.json").write_text(text.replace("up.yml", "erase.yml"))
    with pytest.raises(InputError, match="allowed: an action of"):
        compiled(Path("plan.json"), cluster, Importing())


def test_a_playbook_takes_no_nodes_and_runs_beside_no_other(cluster):
    with pytest.raises(InputError, match="nodes: given for a playbook"):
        plan_for(cluster, duration="10m", conditions=[PLAY | {"nodes": ["queue"]}])
    with pytest.raises(InputError, match="one playbook at a time"):
        planned(cluster, others=[PLAY | {"id": "second"}])


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ({"arguments": "-i production"}, "arguments: given '-i'; allowed: -e"),
        ({"arguments": "--tags"}, "arguments: given --tags at the end"),
        ({"arguments": "-l web,production"}, "arguments: given the limit"),
        ({"timeout": "7h"}, "timeout: given"),
        ({"undo": "true"}, "undo: unknown key"),
    ],
)
def test_a_wrong_key_of_a_playbook_is_refused_with_its_line(keys, error):
    with pytest.raises(InputError, match=rf"system.yml:\d+: actions.up.{error}"):
        application(actions={"up": {"playbook": "up.yml", **keys}})
