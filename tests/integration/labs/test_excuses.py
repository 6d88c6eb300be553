# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On real nodes, an excuse covers only what its fault explains; each defect runs beside a correct control."""

from __future__ import annotations

import contextlib
import json
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import NO_ANSWER, Doubt
from ansible_collections.foundation.testbed.tests.support.busy_loops import busy_loops
from judging import assert_judged, last_campaign, last_results
from own_project import call
from shared_projects import TALLY, plant_defects
from starving import starved_lab
from support import wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CUT = {"type": "partition", "shape": "alone", "nodes": ["n2"], "at": "2s", "for": "1.5s"}
QUEUE = {
    "enqueue": {"method": "POST", "path": "/enqueue/$key", "body": ["$value"]},
    "dequeue": {"method": "POST", "path": "/dequeue/$key", "value": ".value"},
}


def edit(path, change):
    data = yaml.safe_load(path.read_text())
    path.write_text(yaml.safe_dump(data | change(data)))


@pytest.fixture
def project(tally):
    edit(
        tally / "roles/tally/system.yml",
        lambda system: {
            "workloads": ["set", "queue"],
            "client": system["client"] | {"operations": system["client"]["operations"] | QUEUE},
            "recovery_step": "systemctl restart tally.service",
            "recovery_step_after": ["link"],
        },
    )
    return tally


def write_scenario(project, defects, conditions, **keys):
    scenario = {
        "name": "s", "system": "tally", "duration": "8s", "recovery_wait": "6s", "excuse_starvation": False,
        "options": {"defects": defects} if defects else {}, "workload": {"type": "set", "rate": 50},
        "conditions": conditions, "success_criteria": {"data_consistency": 1.0}, **keys,
    }  # fmt: skip
    (project / "s.yml").write_text(yaml.safe_dump(scenario))


def run(project, defects, conditions, status, **keys):
    plant_defects(defects)
    write_scenario(project, None, conditions, **keys)
    call(project, "run", "s.yml", status=status)
    return last_results(project)


def process(action, node="n2", **keys):
    return {"type": "process", "action": action, "nodes": [node], "at": "2s", "for": "2s", **keys}


def test_neither_a_pause_nor_a_restart_excuses_a_segfault(project):
    for defect, action in (("segfaults_on_wake", "pause"), ("segfaults_on_stop", "restart")):
        results = run(project, defect, [process(action)], 10)
        assert_judged(results, "crashes", "fail", nodes=["n2"], signal="SIGSEGV")
    control = [process("pause"), process("restart", at="5s", **{"for": "1s"}), process("kill", "n3", at="7s")]
    results = run(project, None, control, 0, duration="11s")
    assert_judged(results, "crashes", "pass", nodes=["n3"], excused_by="a process fault")


def test_the_recovery_step_is_excused_only_after_a_fault_that_system_yml_names(project):
    assert_judged(run(project, "wedges", [CUT], 10), "recovery_step", "fail")
    loss = {"type": "link", "loss": 100, "nodes": ["n2"], "peers": ["n1"], "at": "2s", "for": "2s"}
    assert_judged(run(project, "wedges", [loss], 0), "recovery_step", "pass", excused_by="the recovery_step")


def test_a_queue_that_drops_all_it_holds_never_passes(project):
    pause = [process("pause", "n1")]
    mixed = {"type": "queue", "rate": 100, "promise": "at least once", "operation_timeout": "300ms",
             "keys": 2, "operations_per_key": 1000, "clients": [{"to": "n1"}]}  # fmt: skip
    enqueues = mixed | {"mix": {"enqueue": 1}}
    blind = run(project, "drops_queues", pause, 11, workload=mixed)
    assert_judged(blind, "visible_losses", "unknown", doubt=Doubt.BLIND_LOAD)
    assert_judged(run(project, "drops_queues", pause, 10, workload=enqueues), "history", "fail", kind="lost")
    run(project, None, pause, 0, workload=enqueues)


def search(project, defects, status, budget="100s"):
    write_scenario(
        project, defects, [], excuse_starvation=True,
        workload={"type": "set", "rate": 40, "final_read_timeout": "3s"},
        search={"faults": ["isolate"], "max_faults": 1, "episode": "3s"},
    )  # fmt: skip
    call(project, "search", "s.yml", "--labs=1", f"--budget={budget}", "--min-episodes=1", status=status)
    return last_campaign(project)


@pytest.mark.alone
def test_beside_busy_loops_a_second_wait_explains_a_stall_and_a_permanent_hang_is_found(project):
    with busy_loops(nice=19):
        assert search(project, "stalls", 0).explained_hangs
        assert NO_ANSWER in [finding.kind for finding in search(project, "large_reads_hang", 10).findings]


def starved_search(project, defects):
    """Starve the lab from the first episode on; before that, its deployment would take minutes."""

    def has_begun():
        with contextlib.suppress(FileNotFoundError):  # each episode replaces the last one's folder
            states = (json.loads(path.read_text()) for path in project.glob("runs/*/running/1/*/run.json"))
            return any(step["name"] == "run" for state in states for step in state["steps"])

    budget_s = 150
    with ThreadPoolExecutor() as pool:
        searching = pool.submit(search, project, defects, (0, 10, 11), f"{budget_s}s")
        wait_until(has_begun, "the first episode", budget_s)
        with starved_lab(TALLY.testbed_id):
            wait([searching], timeout=budget_s)
    return searching.result()


@pytest.mark.alone
def test_on_a_starved_lab_a_correct_system_gets_no_finding(project):
    summary = starved_search(project, None)
    assert summary.totals.episodes and not summary.findings


@pytest.mark.alone
def test_on_a_starved_lab_a_permanent_hang_is_found_or_stays_open_and_prevents_a_pass(project):
    summary = starved_search(project, "large_reads_hang")
    assert summary.verdict != "pass"
    assert summary.hangs or summary.findings
    assert {finding.kind for finding in summary.findings} <= {NO_ANSWER, "no reads"}


@pytest.mark.alone
def test_busy_loops_at_the_lowest_priority_do_not_excuse_the_errors_of_a_pause(project):
    workload = {"type": "set", "rate": 20, "clients": [{"to": "n1"}], "operation_timeout": "300ms"}
    pause = process("pause", "n1", **{"for": "5s"})
    keys = {"workload": workload, "success_criteria": {"error_rate": 0.01}, "excuse_starvation": True}
    with busy_loops(nice=19):
        results = run(project, None, [pause], 10, duration="10s", **keys)
    assert_judged(results, "criteria", "fail", excuse=None)


@pytest.mark.alone
def test_a_slow_answer_on_a_starved_lab_is_unknown(project):
    impossible = {"average_response_time": 0.01}
    with starved_lab(TALLY.testbed_id):
        results = run(project, None, [], 11, success_criteria=impossible, excuse_starvation=True)
    assert_judged(results, "criteria", "unknown", excused_by="a starved machine")


def test_damage_excuses_its_own_node_but_not_the_intact_majority(project):
    damage = {"type": "storage", "action": "bit_flip", "file": "/var/lib/tally/seal", "nodes": ["n3"],
              "at": "4s", "for": "1s"}  # fmt: skip
    excused = run(project, "needs_seal", [CUT, damage], 0)
    assert_judged(excused, "recovery", "pass", nodes=["n3"], excused_by="damaged data")
    assert_judged(
        run(project, "needs_seal,read_only", [CUT, damage], 10), "recovery", "fail", kind="no writes"
    )
