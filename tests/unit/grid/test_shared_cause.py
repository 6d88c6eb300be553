# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Units without a restart policy are one finding, with one file of fixes that is tried in a copy."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_duration
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import publish
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.cause_words import (
    diagnosis_rows,
    problem_title,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.certificates import (
    simplest_of_each_cause,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import (
    Definition,
    Diagnosis,
    Remedy,
    Unrestarted,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.remedies.tasks import (
    tasks_of,
    tasks_text,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import Doubt
from ansible_collections.foundation.testbed.tests.support.scenes import after_crash
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, plan_of, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import site

pytestmark = pytest.mark.usefixtures("project")
UNITS = [f"worker{letter}" for letter in "abcdefg"]
ON_PURPOSE = {"shipped": {"/lib/systemd/system/a.service": ["#Restart=on-failure"]}}


def grid_with(on_purpose=(), stubborn=(), units=UNITS):
    """Run a grid in which some units stay down after a crash; `stubborn` ones do so even with the fix."""
    cluster = site(units={"lb": ["haproxy"], "web": ["nginx", *units], "cache": ["redis"]})

    def changed(said, job):
        unit = next((unit for unit in units if unit in said), None)
        is_fixed = any(remedy.unit == f"{unit}.service" for remedy in job.remedies) and unit not in stubborn
        if unit is None or is_fixed or (not job.remedies and job.about.trial.purpose == "measure"):
            return {}
        facts = {"Id": f"{unit}.service", "Restart": "no", **(ON_PURPOSE if unit in on_purpose else {})}
        diagnosis = after_crash(nginx=facts)
        assert diagnosis.unrestarted == Unrestarted(name="web/nginx", was_crashed=True)
        diagnosis.cause = f"{unit} not restarted"
        diagnosis.unrestarted.name = f"web/{unit}"
        return {"failures": {"not restarted": "Down."}, "diagnoses": {"not restarted": diagnosis}}

    grid = Simulation(space_of(cluster, only=["web", "crashed"]), changed=changed, labs=2)
    publish._write_fixes(grid.summary, grid.folder / "fixes")
    return grid


def fixed_units(grid):
    (file,) = grid.folder.glob("fixes/*")
    copies = (task.get("ansible.builtin.copy") for task in yaml.safe_load(file.read_text()))
    return sorted(copy["dest"].split("/")[4].split(".")[0] for copy in copies if copy)


def accepted_by(finding):
    return yaml.safe_load(dict(diagnosis_rows(finding, ""))["accept"].split("`")[1])["may_stay_down"]


def test_all_units_are_one_finding_whose_one_file_is_tried_whole():
    grid = grid_with()
    (finding,) = grid.summary.findings
    assert (len(finding.cells), fixed_units(grid)) == (len(UNITS), UNITS)
    trials = [job for job in grid.jobs if job.remedies]
    whole = [job for job in trials if len(job.remedies) == len(UNITS)]
    assert (len(whole), len(set(map(plan_of, whole)))) == (3, 3)
    assert read_summary(grid.folder).findings[0].units == finding.units


def test_the_cells_of_further_units_are_not_repeated():
    repeats = [job for job in grid_with().jobs if not job.remedies and job.about.trial.purpose == "recheck"]
    assert repeats == []


def test_a_unit_that_its_fix_does_not_help_is_left_out_of_the_file():
    grid = grid_with(stubborn=["workerb"], units=UNITS[:3])
    assert fixed_units(grid) == ["workera", "workerc"]
    assert "workerb" in dict(diagnosis_rows(grid.summary.findings[0], ""))["no fix"]


def test_units_whose_packages_want_no_restarts_are_apart_and_get_the_line_that_accepts_them():
    grid = grid_with(on_purpose=UNITS[:2])
    (on_purpose,) = [finding for finding in grid.summary.findings if finding.diagnosis.objection]
    assert set(accepted_by(on_purpose)) == {"web/workera", "web/workerb"}
    assert (len(grid.summary.findings), fixed_units(grid)) == (2, UNITS[2:])


def test_the_line_names_each_tier_of_a_unit_or_a_compose_service_and_only_after_a_crash():
    (finding,) = grid_with(on_purpose=UNITS, units=UNITS[:1]).summary.findings
    for name, keys in (("lb+web/nginx", ["lb/nginx", "web/nginx"]), ("api", ["api"])):
        finding.diagnosis.unrestarted.name = name
        assert list(accepted_by(finding)) == keys
    finding.diagnosis.unrestarted.was_crashed = False
    assert "accept" not in dict(diagnosis_rows(finding, ""))


def test_merged_shards_keep_the_units_of_each():
    findings = [grid_with(units=units).summary.findings[0] for units in (UNITS[:2], UNITS[1:4], UNITS[6:])]
    (merged,) = simplest_of_each_cause(findings)
    assert sorted(part.diagnosis.unrestarted.name[-1] for part in merged.units) == list("abcdg")


def test_a_file_for_units_and_containers_is_a_list_of_tasks_that_also_has_the_containers_lines():
    unit = Remedy(name="restart", unit="a.service", hosts=[], service_settings=["Restart=always"])
    definitions = [Definition(container="shop", compose_service="api")]
    container = Remedy(name="restart", unit="shop.docker.service", hosts=[], definitions=definitions)
    text = tasks_text(container, unit)
    assert (yaml.safe_load(text), "restart: always" in text) == (tasks_of(unit), True)


def test_two_findings_of_a_grid_never_have_one_title():
    def changed(said, job):
        lost = Diagnosis(title="Acknowledged writes are lost")
        is_cell = job.about.trial.purpose != "measure" and "redis" in said
        return {"failures": {"lost writes": "Lost."}, "diagnoses": {"lost writes": lost}} if is_cell else {}

    findings = Simulation(space_of(only=["redis", "crashed", "OOM kill"]), changed=changed).summary.findings
    assert sorted(map(problem_title, findings)) == [
        "Acknowledged writes are lost (cache/redis OOM kill)",
        "Acknowledged writes are lost (cache/redis crashed)",
    ]
    assert problem_title(simplest_of_each_cause(findings[:1])[0]) == "Acknowledged writes are lost"


@pytest.mark.parametrize(("was_late", "trial_runs"), [(True, 1), (False, 2)])
def test_a_fix_is_tried_with_a_reboot_that_outlasts_a_slow_shutdown(was_late, trial_runs):
    """A unit that stays down fails its cell even if the reboot was not proved. A pass needs that proof."""
    stays_down = {"failures": {"server down": "Down."}}
    stays_down["diagnoses"] = {"server down": after_crash(nginx={"Restart": "no"})}

    def changed(said, job):
        if "reboot" not in said:
            return {}
        if not job.remedies:
            return stays_down | {"late_s": 45.0 if was_late else 0.0}
        is_long_enough = parse_duration(job.scenario["conditions"][0]["for"]) > 45
        return {} if is_long_enough else {"inconclusive": Doubt.UNPROVED_FAULT.value, "late_s": 45.0}

    grid = Simulation(
        space_of(only=["web", "rebooted"]), changed=changed, labs=2, ends_next=lambda jobs: jobs[0]
    )
    (finding,) = grid.summary.findings
    assert finding.fix.has_passed
    assert sum(bool(job.remedies) for job in grid.jobs) == trial_runs
