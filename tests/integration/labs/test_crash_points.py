# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Verdicts on crash points and actions: a missing sync fails, and what did not happen never passes."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from judging import assert_judged, last_results
from own_project import call
from shared_projects import plant_defects

pytestmark = [pytest.mark.lab, pytest.mark.slow]
ACTIONS = {
    "ask": {"operation": "health"},
    "broken": "false",
    "mark": {"command": "touch /srv/mark", "undo": "rm -f /srv/mark"},
    "unmarked": "test ! -e /srv/mark",
}
AT_WRITE = {"type": "crash_point", "action": "kill_after", "point": "write log", "occurrence": 10}


@pytest.fixture
def project(tally):
    path = tally / "roles/tally/system.yml"
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | {"actions": ACTIONS}))
    return tally


def run(project, status, *conditions, defects=None):
    if defects:
        plant_defects(defects)
    scenario = {
        "name": "s", "system": "tally", "duration": "14s",
        "workload": {"type": "set", "rate": 30, "minimum_operations": 20},
        "conditions": [{"nodes": ["n1"], "at": "2s", "for": "3s", **each} for each in conditions],
        "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    (project / "s.yml").write_text(yaml.safe_dump(scenario))
    call(project, "run", "s.yml", status=status)
    return last_results(project)


def test_a_power_cut_after_a_point_fails_only_a_server_that_does_not_sync(project):
    cut = {"type": "power", "action": "crash", "lose_unsynced": True, "at": "7s", "for": "2s"}
    conditions = AT_WRITE | {"hold": True, "for": "7s"}, cut
    run(project, 0, *conditions)
    assert_judged(run(project, 10, *conditions, defects="never_syncs"), "history", "fail", kind="lost")


def test_a_point_that_never_comes_and_an_action_that_fails_are_unknown(project):
    results = run(
        project, 11, AT_WRITE | {"point": "write lag after create"}, {"type": "action", "name": "broken"}
    )
    point, action = results.faults
    assert_judged(results, "fault_proof", "unknown", subject=point.id, doubt=Doubt.UNREACHED)
    assert_judged(results, "fault_proof", "unknown", subject=action.id)
    assert "write log after create" in point.reason


def test_actions_are_undone_and_may_be_refused_during_a_fault(project):
    results = run(
        project, 0,
        {"type": "action", "name": "mark", "at": "1s", "for": "1s"},
        {"type": "action", "name": "unmarked", "at": "3s", "for": "1s"},
        {"type": "action", "name": "ask", "at": "3s"},
        {"type": "crash_point", "action": "trace", "at": "6s", "for": "2s"},
        {"type": "process", "action": "kill", "hold": True, "at": "9s"},
        {"type": "action", "name": "ask", "id": "refused", "at": "9500ms", "for": "2s"},
    )  # fmt: skip
    figures = {fault.id: fault.evidence.nodes["n1"].figures for fault in results.faults}
    assert [name for name in figures if figures[name].get("missed")] == ["refused"]
    assert "sync log after write" in str(figures)


def test_a_series_fails_only_a_server_that_rewrites_its_log_in_place(project):
    series = {"type": "crash_point", "action": "kill_before", "point": "any", "for": "9s"}
    (fault,) = run(project, 0, series).faults
    assert "start: sync log" in str(fault.evidence.nodes["n1"].figures)
    assert_judged(run(project, 10, series, defects="rewrites"), "history", "fail", kind="lost")


def test_a_series_that_misses_one_of_its_listed_points_is_unknown(project):
    only = ["load: sync log after write", "load: sync lag"]
    results = run(project, 11, {"type": "crash_point", "action": "kill_before", "point": "any", "only": only})
    assert only[1] in assert_judged(results, "fault_proof", "unknown").summary
