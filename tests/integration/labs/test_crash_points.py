# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Verdicts on crash points and actions: a missing sync fails, and what did not happen never passes."""

from __future__ import annotations

import shutil

import pytest
import yaml
from own_project import call, cluster
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]
OWN = {"testbed_id": "ipoints", "subnet": "10.77.97.0/24", "node_count": 2, "allow_outages": True}
ACTIONS = {
    "ask": {"operation": "health"},
    "broken": "false",
    "mark": {"command": "touch /srv/mark", "undo": "rm -f /srv/mark"},
    "unmarked": "test ! -e /srv/mark",
}
AT_WRITE = {"type": "crash_point", "action": "kill_after", "point": "write log", "occurrence": 10}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = shutil.copytree(
        ROOT / "tests/integration/subject", tmp_path_factory.mktemp("points") / "project"
    )
    file = (folder / "inventories/tally").rename(folder / "inventories/ipoints") / "cluster.yml"
    for path, keys in ((file, OWN), (folder / "roles/tally/system.yml", {"actions": ACTIONS})):
        path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))
    with cluster(folder, "ipoints"):
        yield folder


def run(project, status, *conditions, **options):
    scenario = {
        "name": "s", "system": "tally", "options": options, "duration": "14s",
        "workload": {"type": "set", "rate": 30, "minimum_operations": 20},
        "conditions": [{"nodes": ["n1"], "at": "2s", "for": "3s", **each} for each in conditions],
        "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    (project / "s.yml").write_text(yaml.safe_dump(scenario))
    print(output := call(project, "run", "s.yml", status=status))
    return " ".join(output.split())


def test_a_power_cut_after_a_point_fails_only_a_server_that_does_not_sync(project):
    cut = {"type": "power", "action": "crash", "lose_unsynced": True, "at": "7s", "for": "2s"}
    conditions = AT_WRITE | {"hold": True, "for": "7s"}, cut
    run(project, 0, *conditions)
    assert "were lost" in run(project, 10, *conditions, defects="never_syncs")


def test_a_point_that_never_comes_and_an_action_that_fails_are_unknown(project):
    output = run(
        project, 11, AT_WRITE | {"point": "write lag after create"}, {"type": "action", "name": "broken"}
    )
    assert "did you mean 'write log after create'" in output and "it ended with status 1" in output


def test_actions_are_undone_and_may_be_refused_during_a_fault(project):
    output = run(
        project, 0,
        {"type": "action", "name": "mark", "at": "1s", "for": "1s"},
        {"type": "action", "name": "unmarked", "at": "3s", "for": "1s"},
        {"type": "action", "name": "ask", "at": "3s"},
        {"type": "crash_point", "action": "trace", "at": "6s", "for": "2s"},
        {"type": "process", "action": "kill", "hold": True, "at": "9s"},
        {"type": "action", "name": "ask", "id": "refused", "at": "9500ms", "for": "2s"},
    )  # fmt: skip
    assert output.count("Another fault can explain that") == 1 and "Fault refused on n1" in output
    assert "point n1: sync log after write" in output


def test_a_series_fails_only_a_server_that_rewrites_its_log_in_place(project):
    series = {"type": "crash_point", "action": "kill_before", "point": "any", "for": "9s"}
    assert "hit n1: start: sync log" in run(project, 0, series)
    assert "were lost" in run(project, 10, series, defects="rewrites")


def test_a_series_that_misses_one_of_its_listed_points_is_unknown(project):
    only = ["load: sync log after write", "load: sync lag"]
    output = run(project, 11, {"type": "crash_point", "action": "kill_before", "point": "any", "only": only})
    assert "'load: sync lag' was not reached" in output
