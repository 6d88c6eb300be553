# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which stages of a pipeline run, in which order, and what their results mean."""

from __future__ import annotations

from itertools import pairwise
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline import plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.file import load_pipeline
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.job import Job
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.results import (
    PipelineResult,
    StageResult,
    StepResult,
    judged,
    newest,
    planned,
    sentence,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.pipeline.stage import verdict_of
from hypothesis import given
from hypothesis import strategies as st

ROOT = Path(__file__).resolve().parents[3]
STAGES = load_pipeline(ROOT / "pipeline.yml")[0].stages
UNIT, SERVICES, NODES, LOAD, CHAOS = [stage.name for stage in STAGES]


def job(name, **parts):
    return Job(**{"name": name, "folder": f"1-{name}", "home": "/", "time_limit_s": 60.0, **parts})


def stage(outcome, name="a", **parts):
    given = {"name": name, "required": True, "time_limit_s": 60, "folder": f"1-{name}", "run": "r"}
    return StageResult.model_validate({**given, "outcome": outcome, **parts})


def result(*stages, **parts):
    given = {"run": "r", "title": "T", "context": "main", "started_at": "", "stages": stages}
    return PipelineResult(**{**given, **parts})


@pytest.mark.parametrize(
    ("context", "names", "required"),
    [
        ("feature", [UNIT, SERVICES, NODES, LOAD], [UNIT, SERVICES, NODES]),
        ("main", [UNIT, SERVICES, NODES, LOAD], [UNIT, SERVICES, NODES, LOAD]),
        ("release", [UNIT, SERVICES, NODES, LOAD, CHAOS], [UNIT, SERVICES, NODES, LOAD, CHAOS]),
    ],
)
def test_the_context_decides_what_runs_and_what_is_required(context, names, required):
    chosen = plan.selected(STAGES, context)
    assert [each.name for each in chosen] == names
    assert [each.name for each in chosen if context in each.required] == required


def test_the_projects_stages_have_their_limits_and_run_the_first_two_in_parallel():
    jobs = [plan.job(1, each, "release", ROOT, [], "") for each in STAGES]
    assert [each.time_limit_s for each in jobs] == [300, 600, 1200, 900, 1800]
    assert [[each.name for each in group] for group in plan.groups(jobs)] == [
        [UNIT, SERVICES], [NODES], [LOAD], [CHAOS]
    ]  # fmt: skip


@given(st.lists(st.booleans()))
def test_groups_keep_the_order_and_hold_several_stages_only_if_all_are_parallel(parallel):
    jobs = [job(str(place), parallel=one) for place, one in enumerate(parallel)]
    groups = plan.groups(jobs)
    assert [each for group in groups for each in group] == jobs
    assert all(len(group) == 1 or all(each.parallel for each in group) for group in groups)
    assert not any(a[-1].parallel and b[0].parallel for a, b in pairwise(groups))


@pytest.mark.parametrize("name", [NODES, "multi-node-integration-tests"])
def test_a_pipeline_resumes_from_a_stage_by_name(name):
    assert plan.place_of(STAGES, name) == 2


@pytest.mark.parametrize(
    ("call", "problem"),
    [
        (lambda: plan.place_of(STAGES, "unit"), "from: given 'unit'; allowed: Chaos"),
        (lambda: plan.selected(STAGES, "mian"), "context: given 'mian'; allowed: feature, main"),
        (lambda: plan.selected(STAGES[4:], "main"), "context: given 'main'; allowed: a context with"),
    ],
)
def test_an_unknown_name_is_refused_with_the_allowed_ones(call, problem):
    with pytest.raises(InputError, match=problem):
        call()


def test_the_overview_adds_up_the_longest_stage_of_each_group():
    text = plan.overview([job("a", parallel=True), job("b", parallel=True, time_limit_s=120.0), job("c")])
    assert "1. b: required, at most 2 min, in parallel\n2. c: required, at most 1 min\n" in text
    assert text.endswith("At most 7 min in all, including the removal of clusters.")


PASS, FAIL, CUT = (
    StepResult(kind="command", name="make", verdict=verdict, reason=reason)
    for verdict, reason in (("pass", ""), ("fail", "It ended with status 2."), ("unknown", ""))
)


@pytest.mark.parametrize(
    ("steps", "ended", "problem", "outcome", "reason"),
    [
        ([PASS, PASS], "", "", "pass", ""),
        ([PASS, FAIL], "", "", "fail", "make: It ended with status 2."),
        ([CUT], "timeout", "", "timeout", "It was stopped after its time limit of 1 min."),
        (
            [FAIL, CUT],
            "timeout",
            "",
            "timeout",
            "It was stopped after its time limit of 1 min. make: It ended",
        ),
        ([PASS, CUT], "interrupted", "", "unknown", "It was interrupted."),
        ([FAIL], "interrupted", "", "fail", "It was interrupted. make: It ended"),
        ([], "", "No cluster.", "unknown", "No cluster."),
    ],
)
def test_a_stage_passes_only_if_every_step_ran_and_passed(steps, ended, problem, outcome, reason):
    done = judged(stage("not run", steps=steps), ended, problem)
    assert done.outcome == outcome
    assert done.reason.startswith(reason) and bool(done.reason) == bool(reason)


@pytest.mark.parametrize(
    ("kind", "status", "ended", "verdict"),
    [
        ("command", 0, False, "pass"), ("command", 2, False, "fail"), ("command", -2, True, "unknown"),
        ("tests", 1, False, "fail"), ("tests", 5, False, "unknown"),
        ("contracts", 10, False, "fail"), ("contracts", 13, False, "unknown"),
    ],
)  # fmt: skip
def test_a_step_that_could_not_run_is_unknown(kind, status, ended, verdict):
    assert verdict_of(kind, status, ended) == verdict


@pytest.mark.parametrize(
    ("stages", "verdict", "text", "resume"),
    [
        ([stage("pass"), stage("pass", "b")], "pass", "2 of 2 stages passed.", ""),
        ([stage("fail"), stage("not run", "b")], "fail", "a failed. 0 of 2 stages passed.", "a"),
        ([stage("timeout")], "fail", "a took longer than 1 min. 0 of 1 stages passed.", "a"),
        ([stage("unknown")], "unknown", "a is inconclusive. 0 of 1 stages passed.", "a"),
        ([stage("pass"), stage("not run", "b")], "unknown", "1 of 2 stages passed.", "b"),
        (
            [stage("pass"), stage("fail", "b", required=False)],
            "pass", "1 of 2 stages passed. b did not pass, but is optional.", "",
        ),
    ],
)  # fmt: skip
def test_required_stages_decide_the_verdict(stages, verdict, text, resume):
    record = result(*stages)
    assert (record.verdict, sentence(record), record.to_resume) == (verdict, text, resume)


def test_a_resumed_pipeline_takes_over_the_earlier_results(tmp_path):
    """A stage without an earlier result stays `not run`, so the pipeline cannot pass."""
    for name, title in (("20261221T100000Z-pipeline", "T"), ("20261221T110000Z-pipeline", "other")):
        (tmp_path / name).mkdir()
        result(stage("pass", "a"), stage("fail", "b"), run=name, title=title).write(tmp_path / name)
    earlier = newest(tmp_path, "T", "main")
    jobs = [job("new"), job("a"), job("b")]
    assert [each.outcome for each in planned(jobs, 2, earlier)] == ["not run", "pass", "not run"]
    assert newest(tmp_path, "T", "release") == {}
