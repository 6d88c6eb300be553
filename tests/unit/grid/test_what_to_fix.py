# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A grid leads with what to fix, offers only remedies that have held, and says what has changed."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.values import parse_duration
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import publish, words
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.certificates import (
    simplest_of_each_cause,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.changes import change_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.display import grid_tables
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.earlier_grids import (
    given_grid,
    latest_answers,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.grid_results import (
    CellResult,
    CellState,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.summary_file import read_summary
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.diagnosis import (
    Diagnosis,
    Remedy,
    Topic,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.cell_id import CellId, Row
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.plan_words import plan_words
from ansible_collections.foundation.testbed.tests.support.simulated_grid import Simulation, plan_of, space_of
from ansible_collections.foundation.testbed.tests.support.simulated_site import site
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
HOSTILE = "<script>[a](b) | `<b>`"
REMEDY = Remedy(name="restart", unit="nginx.service", hosts=["web1"], service_settings=["Restart=always"])
NO_RESTART = Diagnosis(
    title=f"nginx stays down {HOSTILE}",
    cause="nginx not restarted",
    why=[HOSTILE],
    log=HOSTILE,
    where=[HOSTILE],
    topic=Topic.START_LIMIT,  # this may be an accident, unlike a recorded setting
    remedy=REMEDY,
)
STAYS_DOWN = {"failures": {"not restarted": "Down."}, "diagnoses": {"not restarted": NO_RESTART}}


def grid_with(remedied=lambda _count: {}, outage_s=0.0, **settings):
    """Run a grid in which nginx is not restarted; `remedied` gives the nth run with the remedy."""
    runs = []

    def changed(said, job):
        if job.remedies:
            runs.append(job)
            return remedied(len(runs))
        return (
            STAYS_DOWN
            if "nginx" in said and job.about.trial.purpose != "measure" and "paused" not in said
            else {}
        )

    def cost(said, _job):
        return outage_s if "haproxy" in said and "paused" in said else 0.0

    space = space_of(only=["nginx", "haproxy", "crashed", "paused", "OOM kill"])
    grid = Simulation(space, cost, changed, **settings)
    grid.remedied_runs = runs
    grid.text = words.terminal_text(grid.summary, "runs/a")
    return grid


def offered_files(grid):
    publish._write_fixes(grid.summary, grid.folder / "fixes")
    return [path.name for path in grid.folder.glob("fixes/*")]


def test_cells_with_one_cause_are_one_finding_whose_remedy_is_offered_once_it_has_passed_twice():
    grid = grid_with()
    (finding,) = grid.summary.findings
    assert (len(finding.cells), finding.fix.has_passed) == (2, True)
    assert finding.fix.cell in ("web/nginx crashed", "web/nginx OOM kill")  # whichever is confirmed first
    assert [job.chain for job in grid.remedied_runs] == [1, 1]
    assert offered_files(grid) == ["nginx-restart.yml"]
    assert "runs/a/fixes/nginx-restart.yml" in grid.text
    assert read_summary(grid.folder).findings[0].fix == finding.fix


@pytest.mark.parametrize(
    ("oom_cause", "has_crash_passed_since", "oom_runs"),
    [
        ("nginx not restarted", False, 1),
        ("nginx not restarted", True, 2),
        ("other", False, 2),
        ("", False, 3),
    ],
)
def test_only_the_first_cell_of_a_named_cause_is_repeated_unless_its_repeat_passes(
    oom_cause, has_crash_passed_since, oom_runs
):
    def changed(said, job):
        if job.about.trial.purpose == "measure" or "nginx" not in said:
            return {}
        if "memory" in said:
            return STAYS_DOWN | {"diagnoses": {"not restarted": Diagnosis(cause=oom_cause)}}
        return {} if has_crash_passed_since and job.about.trial.purpose == "recheck" else STAYS_DOWN

    grid = Simulation(space_of(only=["nginx", "crashed", "OOM kill"]), changed=changed, labs=1)
    assert len(grid.runs("memory")) == oom_runs
    assert grid.cell("web/nginx", "OOM kill").has_failed
    assert any(finding.is_confirmed for finding in grid.summary.findings)


@pytest.mark.parametrize("topic", [Topic.NOT_RESTARTED, Topic.NOT_ENABLED, Topic.DEPENDENT])
def test_a_recorded_setting_needs_no_repeat_and_one_trial_of_its_fix(topic, monkeypatch):
    monkeypatch.setattr(NO_RESTART, "topic", topic)
    grid = grid_with()
    (finding,) = grid.summary.findings
    purposes = {job.about.trial.purpose for job in grid.jobs if not job.remedies}
    assert ("recheck" in purposes, len(grid.remedied_runs), finding.fix.has_passed) == (False, 1, True)
    assert {grid.cell("web/nginx", column).state for column in ("crashed", "OOM kill")} == {CellState.FAILED}


def test_a_recorded_setting_does_not_confirm_another_failure_of_the_same_run(monkeypatch):
    monkeypatch.setattr(NO_RESTART, "topic", Topic.NOT_RESTARTED)

    def changed(said, job):
        is_hit = not job.remedies and job.about.trial.purpose != "measure" and "nginx" in said
        return STAYS_DOWN | {"failures": {"not restarted": "Down.", "lost writes": "Lost."}} if is_hit else {}

    grid = Simulation(space_of(only=["nginx", "crashed"]), changed=changed, labs=1)
    assert [job.about.trial.purpose for job in grid.runs("crashed")] == ["cell", "recheck", "recheck"]


@pytest.mark.parametrize(("later_cause", "repeats"), [(NO_RESTART.cause, 1), ("a full disk", 2), ("", 2)])
def test_one_repeat_confirms_a_failure_only_if_it_has_the_same_named_cause(later_cause, repeats):
    def changed(said, job):
        if job.remedies or job.about.trial.purpose == "measure" or "nginx" not in said:
            return {}
        cause = later_cause if job.about.trial.purpose == "recheck" else NO_RESTART.cause
        return STAYS_DOWN | {"diagnoses": {"not restarted": NO_RESTART.model_copy(update={"cause": cause})}}

    grid = Simulation(space_of(only=["nginx", "crashed"]), changed=changed, labs=1)
    assert [job.about.trial.purpose for job in grid.runs("crashed")] == ["cell", *["recheck"] * repeats]
    assert grid.cell("web/nginx", "crashed").state == CellState.FAILED
    assert grid.summary.findings[0].is_confirmed


def test_a_fix_is_tried_while_a_long_cell_still_runs():
    def long_cell_last(running):
        return min(running, key=lambda job: "paused" in job.scenario["conditions"][0]["id"])

    grid = grid_with(ends_next=lambda running: long_cell_last(running) if running[1:] else running[0], labs=6)
    assert not grid.jobs[-1].remedies
    assert (len(grid.remedied_runs), grid.summary.findings[0].fix.has_passed) == (2, True)


def test_a_measurement_explains_no_cell_however_often_it_fails():
    def changed(_said, job):
        is_broken = plan_of(job).faults and not job.remedies
        return STAYS_DOWN | {"timing": None, "follows": ""} if is_broken else {}

    def measurement_first(running):
        return min(running, key=lambda job: bool(job.remedies) or job.about.trial.purpose != "measure")

    grid = Simulation(space_of(only=["nginx", "crashed"]), changed=changed, ends_next=measurement_first)
    assert grid.cell("web/nginx", "crashed").state == CellState.FAILED
    assert grid.summary.findings[0].fix.has_passed


def test_a_grid_waits_for_a_running_repeat_that_another_cell_has_made_needless():
    space = space_of(only=["nginx", "crashed", "OOM kill"])

    def turn(job):
        """Let the later cell fail first, and its repeat end last."""
        if job.remedies or "memory" not in plan_words(plan_of(job), space):
            return 1
        return 2 if job.about.trial.purpose == "recheck" else 0

    def changed(said, job):
        is_cell = not job.remedies and job.about.trial.purpose != "measure"
        return STAYS_DOWN if is_cell and "nginx" in said else {}

    grid = Simulation(space, changed=changed, labs=2, ends_next=lambda running: min(running, key=turn))
    assert [job.about.trial.purpose for job in grid.runs("memory")] == ["cell", "recheck"]


def test_a_remedy_that_overrides_its_package_is_offered_with_a_warning(monkeypatch):
    monkeypatch.setattr(REMEDY, "overrides", ["Restart=on-abort"])
    grid = grid_with()
    (name,) = offered_files(grid)
    for text in (grid.text, (grid.folder / "fixes" / name).read_text()):
        assert "overrides the package's Restart=on-abort" in text


def test_an_unsafe_remedy_that_an_earlier_release_has_stored_is_neither_offered_nor_tried(monkeypatch):
    passed = grid_with()
    monkeypatch.setattr(REMEDY, "unit", "corosync.service")
    text = words.terminal_text(passed.summary, "runs/a")
    assert (offered_files(passed), "on purpose" in text, "passed in a copy" in text) == ([], True, False)
    assert grid_with(number=2).remedied_runs == []


def test_the_runs_with_a_remedy_never_count_for_the_grid():
    grid = grid_with()
    assert (grid.cell("web/nginx", "crashed").state, grid.summary.verdict) == (CellState.FAILED, "fail")
    assert grid.summary.totals.episodes == len(grid.jobs) - 2


@pytest.mark.parametrize(
    "remedied",
    [
        lambda count: STAYS_DOWN if count == 2 else {},
        lambda _count: {"inconclusive": "starved machine", "reason": "Slow."},
    ],
)
def test_a_remedy_that_fails_once_or_cannot_be_judged_is_not_offered(remedied):
    grid = grid_with(remedied)
    assert (grid.summary.findings[0].fix.has_passed, offered_files(grid)) == (False, [])
    assert "passed in a copy" not in grid.text


def test_a_crash_that_was_too_short_for_a_remedy_is_made_longer():
    grid = grid_with(
        lambda count: {"inconclusive": "undecided", "reason": "Slow."} if count == 1 else {}, labs=2
    )
    lengths_s = [parse_duration(job.scenario["conditions"][0]["for"]) for job in grid.remedied_runs]
    assert max(lengths_s) == 4 * lengths_s[0]
    assert grid.summary.findings[0].fix.has_passed


def test_no_remedy_is_tried_without_a_copy_or_after_an_interrupt():
    alone = grid_with(labs=1)
    assert (alone.remedied_runs, offered_files(alone)) == ([], [])
    assert "needs a copy" in alone.text
    interrupted = grid_with(stop_after=len(alone.jobs), number=2)
    assert not interrupted.summary.findings[0].fix.has_passed
    assert "--resume" in interrupted.text


def test_an_outage_is_explained_by_the_run_that_has_measured_it():
    def explained(_said, job):
        return {
            "diagnoses": {"outage": Diagnosis(title="it ends" if job.options.heal_from_s else "it goes on")}
        }

    grid = Simulation(space_of(only=["haproxy", "paused"]), lambda _said, _job: 35.0, explained)
    assert [finding.diagnosis.title for finding in grid.summary.findings] == ["it ends"]


def test_a_cell_that_broke_only_once_gets_no_trial():
    seen = []

    def once(said, _job):
        seen.extend([said] if "nginx" in said and "crashed" in said else [])
        return STAYS_DOWN if seen == [said] else {}

    grid = Simulation(space_of(only=["nginx", "crashed"]), changed=once)
    assert (grid.summary.findings[0].fix, any(job.remedies for job in grid.jobs)) == (None, False)


def test_findings_of_one_kind_and_fault_stay_apart_if_the_facts_name_different_causes():
    (finding,) = grid_with().summary.findings
    other = finding.model_copy(update={"diagnosis": Diagnosis(cause="php not restarted")})
    assert [one.name for one in simplest_of_each_cause([finding, other])] == [
        "not-restarted",
        "not-restarted-php-not-restarted",
    ]


def test_the_worst_finding_comes_first_and_the_grid_after_all_of_them():
    grid = grid_with(outage_s=30.0)
    for text in (
        grid.text,
        publish.page(grid.summary, grid.folder),
        publish.markdown(grid.summary, "runs/a"),
    ):
        places = [
            text.index(part) for part in ("haproxy paused", "nginx stays down", "Longest outage of each")
        ]
        assert places[0] < text.rindex("nginx stays down") and places[1] < places[2]
        assert "episode" not in text.lower()


def test_names_and_log_lines_stay_text_on_the_page_and_in_the_summary():
    grid = grid_with()
    page = publish.page(grid.summary, grid.folder)
    assert ("<script>" in page, "`<b>`" in page, "<code>&lt;b&gt;</code>" in page) == (False, False, True)
    assert "- log: \\<script>\\[a\\](b) \\| `<b>`" in publish.markdown(grid.summary, "runs/a")


def test_excuses_are_folded_into_one_line_and_each_column_has_a_meaning():
    remarks = {"Excused by a process fault (exit)": "haproxy died."}
    grid = Simulation(
        space_of(site({"allow_outages": True})),
        changed=lambda *_: {"remarks": remarks, "excuses": list(remarks)},
    )
    page = publish.page(grid.summary, grid.folder)
    assert "haproxy died." not in words.terminal_text(grid.summary, "runs/a")
    assert page.index('<details id="excuses">') < page.index("haproxy died.")
    assert set(grid_tables.meanings(grid.summary.grid)) == {
        grid_tables.column_title(cell.id.fault) for cell in grid.summary.grid.possible
    }


def compared(before_s, now_s, **keys):
    grid_with(outage_s=before_s)
    summary = {"earlier": latest_answers(Path("runs"), "own"), "fails_only_if_worse": True}
    return grid_with(outage_s=now_s, number=2, summary=summary, **keys).summary


def test_a_cell_says_what_it_was_and_the_summary_leads_with_that():
    summary = compared(36.0, 2.0)
    lines = publish.markdown(summary, "runs/a").split("\n\n")
    assert lines[1:3] == [
        "**Since 1-grid-own-1: 0 cells worse, 1 better.**",
        "- better: lb/haproxy paused: 2.0 s (was outage 36.0 s ✗)",
    ]


@pytest.mark.parametrize(
    ("before_s", "now_s", "status"), [(30, 36, 0), (0, 4.5, 0), (2, 36, 10), (10, 60, 10)]
)
def test_the_flag_fails_only_on_a_broken_cell_that_has_become_worse(before_s, now_s, status):
    summary = compared(before_s, now_s)
    assert (summary.verdict, summary.status) == ("fail", status)
    assert summary.model_copy(update={"fails_only_if_worse": False}).status == 10


def test_the_flag_passes_neither_a_grid_that_ended_early_nor_one_without_a_baseline():
    assert compared(0, 0, stop_after=6).status == 11
    assert grid_with(number=3, summary={"fails_only_if_worse": True}).summary.status == 10


def test_a_broken_cell_that_the_baseline_lacks_is_worse():
    Simulation(space_of(only=["haproxy", "paused"]))
    summary = {"earlier": latest_answers(Path("runs"), "own"), "fails_only_if_worse": True}
    assert grid_with(number=2, summary=summary).summary.status == 10


def test_a_baseline_is_a_folder_a_name_or_a_copy_of_its_file_and_nothing_else():
    grid = grid_with()
    Path("my baseline.json").write_bytes((grid.folder / "campaign.json").read_bytes())
    forms = [
        given_grid(given, Path("runs"), "own")
        for given in (str(grid.folder), grid.folder.name, "my baseline.json")
    ]
    assert forms == [latest_answers(Path("runs"), "own")] * 3
    for given_name, system in (
        ("nothing", "own"),
        ("", "own"),
        ("my baseline.json", "other"),
        ("roles/own/system.yml", "own"),
    ):
        with pytest.raises(InputError):
            given_grid(given_name, Path("runs"), system)


@pytest.mark.parametrize(("kind", "change"), [("check: all orders are there", ""), ("outage", "worse")])
def test_lost_writes_are_worse_unless_the_baseline_may_have_failed_on_them_without_a_count(kind, change):
    keys = {"table": "units", "row": "db", "column": "crashed", "place": 1, "is_needed": True}
    before = CellResult(**keys, id=CellId(Row("db"), "crashed"), state=CellState.FAILED, kinds=[kind])
    assert change_of(before.model_copy(update={"lost": 200}), before) == change


@pytest.mark.parametrize("earlier", [{}, {"is_single_point": True, "longest_s": 20.0}], ids=["none", "short"])
@pytest.mark.parametrize(("kind", "changes"), [("server down", ["", ""]), ("lost", ["worse", "better"])])
def test_the_wait_for_a_single_point_that_never_came_back_is_no_time_to_compare(earlier, kind, changes):
    keys = {"table": "units", "row": "db", "column": "stopped", "place": 1, "is_needed": True}
    before = CellResult(**keys, **earlier, id=CellId(Row("db"), "stopped"), state="broken", kinds=[kind])
    now = before.model_copy(update={"is_single_point": True, "longest_s": 126.0})
    assert [change_of(now, before), change_of(before, now)] == changes
    assert change_of(now.model_copy(update={"kinds": [kind, "outage"]}), before) == "worse"


CELLS = st.builds(
    CellResult,
    id=st.just(CellId(Row("db"), "crashed")),
    table=st.just("units"),
    place=st.just(1),
    state=st.sampled_from([CellState.PASSED, CellState.FAILED_ONCE, CellState.FAILED]),
    longest_s=st.floats(0, 130),
    is_cut_short=st.booleans(),
    is_single_point=st.booleans(),
    lost=st.integers(0, 500),
    kinds=st.lists(st.sampled_from(["outage", "lost writes", "server down"]), unique=True),
)


@given(CELLS, CELLS)
def test_a_cell_equals_itself_and_is_better_only_if_the_way_back_is_worse(one, other):
    assert change_of(one, one) == ""
    assert change_of(one, other) != "better" or change_of(other, one) == "worse"
    assert not (one.has_failed and not other.has_failed) or change_of(one, other) == "worse"


@pytest.mark.parametrize(("left", "has_passed"), [("program missing", True), ("not restarted", False)])
def test_a_fix_passes_beside_another_finding_of_its_cell_but_not_beside_its_own(left, has_passed):
    diagnoses = {"not restarted": NO_RESTART, "program missing": Diagnosis(cause="app lacks worker")}

    def changed(said, job):
        if "nginx" not in said or (not job.remedies and job.about.trial.purpose == "measure"):
            return {}
        kinds = [left] if job.remedies else diagnoses
        return {"failures": dict.fromkeys(kinds, "Down."), "diagnoses": diagnoses}

    grid = Simulation(space_of(only=["nginx", "crashed"]), lambda _said, _job: 0.0, changed)
    assert [one.fix.has_passed for one in grid.summary.findings if one.fix] == [has_passed]
