# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Admission, progress, the cluster as playbooks see it, the end of a run and its exit status."""

from __future__ import annotations

import json
import shutil
import sys
import time
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.callback.verdict import CallbackModule
from ansible_collections.foundation.testbed.plugins.module_utils.clock_reading import (
    MAX_READINGS,
    PRECISE_MS,
    compare_clock,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.conclude import conclude
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.view import cluster_view
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.admission import admit
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.progress import (
    active_faults,
    progress_line,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.abort import combined
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import overview
from ansible_collections.foundation.testbed.plugins.plugin_utils.system.systems import read_system
from ansible_collections.foundation.testbed.tests.support.small_run import plan
from ansible_collections.foundation.testbed.tests.support.synthetic_run import Shape, write_run
from hypothesis import given
from hypothesis import strategies as st

FIT = {"blockers": [], "incapable": [], "unhealthy": [], "clock": {"offset_ms": 0.0, "error_ms": 1.0}}
ANSWERS = st.fixed_dictionaries(
    {},
    optional={
        "unreachable": st.booleans(), "failed": st.booleans(), "msg": st.none() | st.text(max_size=9),
        "blockers": st.lists(st.text(max_size=3), max_size=2),
        "incapable": st.lists(st.text(max_size=3), max_size=2),
        "unhealthy": st.lists(st.text(max_size=3), max_size=2),
    },
).map(lambda answer: {"incapable": [], "unhealthy": [], "clock": FIT["clock"], **answer})  # fmt: skip


@given(st.dictionaries(st.sampled_from(["n1", "n2", "n3"]), ANSWERS))
def test_whoever_is_not_fit_is_named_and_only_then_a_run_is_refused(answers):
    admission = admit(answers)
    assert bool(admission.reasons) == (admission.status != ExitStatus.PASS)
    for host, answer in answers.items():
        named = any(host in reason for reason in admission.reasons)
        gone = answer.get("unreachable") or answer.get("failed") or "blockers" not in answer
        fit = not (gone or answer["blockers"] or answer["incapable"] or answer["unhealthy"])
        assert named != fit


@pytest.mark.parametrize(
    ("offset_ms", "error_ms", "refused"),
    [
        (0, 249, False),
        (-200, 49, False),
        (0, 251, True),
        (240, 20, True),
        (-490, 249, True),
        (2400, 2400, True),
    ],
)
def test_a_clock_that_may_be_off_by_more_than_250_ms_is_refused(offset_ms, error_ms, refused):
    clock = {"offset_ms": float(offset_ms), "error_ms": float(error_ms)}
    assert bool(admit({"n1": {**FIT, "clock": clock}}).reasons) == refused


@pytest.mark.parametrize(
    ("provider", "error_ms", "remedy"),
    [
        ("baremetal", 1.0, "timedatectl set-ntp true"),
        ("vm", 1.0, "journalctl -u foundation-testbed-clock"),
        ("baremetal", 400.0, "it answers too slowly"),
    ],
)
def test_a_refused_clock_comes_with_its_remedy(provider, error_ms, remedy):
    (reason,) = admit({"n1": {**FIT, "clock": {"offset_ms": -300.0, "error_ms": error_ms}}}, provider).reasons
    assert remedy in reason


@pytest.mark.parametrize(
    "garbage",
    [
        {"blockers": "none"}, {"blockers": 1}, {"incapable": None}, {"unhealthy": {}}, {"queries": ["x"]},
        {"versions": "1"},
    ],
)  # fmt: skip
def test_a_node_that_answers_garbage_cannot_run(garbage):
    answers = {"n1": {**FIT, **garbage, "msg": "a\x1b[2Jb\nc"}}
    assert admit(answers).reasons == ["n1 cannot run: a [2Jb"]


@given(
    st.integers(-(10**10), 10**10),
    st.lists(st.tuples(*[st.integers(0, 3 * 10**9)] * 2), min_size=MAX_READINGS),
)
def test_the_true_offset_of_a_clock_is_within_the_error_that_is_reported(off_ns, delays):
    """Regression: an offset of 2.4 s was ignored because the answers took as long."""
    now, waits = [0], iter(delays)

    def read_ns():
        there, back = next(waits)
        now[0] += there + back
        return now[0] - back + off_ns

    clock = compare_clock(read_ns, lambda: now[0])
    assert abs(clock["offset_ms"] - off_ns / 1e6) <= clock["error_ms"] + 0.002
    quickest = min(map(sum, delays[:MAX_READINGS])) / 2e6
    assert clock["error_ms"] <= max(quickest, PRECISE_MS) + 0.001


GROUPS = {"groups": {"a": ["n1", "n2"], "b": ["n3"]}}


def cut(**more):
    """Return a plan with one partition from 10 s to 30 s."""
    fault = {"id": "cut", "start_s": 10.0, "end_s": 30.0, "params": GROUPS, **more}
    return plan(faults=[fault], load=[{"levels": [[0, 200.0], [60, 200.0]]}])


LOAD = "100 operations/s, 50 sent"
UNANSWERED = "4 failed or unanswered"
GENERATOR = {
    "ops_per_s": 99.6,
    "sent": 50,
    "dropped": 2,
    "in_flight": 3,
    "answered": 45,
    "phase": "main",
    "t_s": 9.0,
}


@pytest.mark.parametrize(
    ("now_s", "generators", "line"),
    [
        (-4.2, [], "starts in 4 s on all nodes at once"),
        (5.0, [], "  5 s, 55 s left | no fault | no load"),
        (10.0, [GENERATOR],
         f" 10 s, 50 s left | cut (partition n1+n2 | n3), 20 s more | {LOAD}, {UNANSWERED}"),
        (30.0, [], " 30 s, 30 s left | no fault | no load"),
        (70.0, [{**GENERATOR, "phase": "final"}],
         f" 60 s, 0 s left | no fault | {LOAD}, final read of every key, {UNANSWERED}"),
    ],
)  # fmt: skip
def test_progress_is_one_line_that_says_what_goes_on(now_s, generators, line):
    assert progress_line(cut(), now_s, combined(generators) if generators else None) == line


def test_two_faults_at_once_are_both_named():
    faults = [cut(id=name).faults[0] for name in ("one", "two")]
    assert active_faults(faults, 12).count("partition") == 2


ALONE = {
    "n1": {"blocked": {"n3": "a"}},
    "n2": {"blocked": {"n3": "a"}},
    "n3": {"blocked": {"n1": "a", "n2": "a"}},
}
RING = {"n1": {"blocked": {"n3": "a"}}, "n2": {"blocked": {"n4": "a"}}, "n3": {"blocked": {"n1": "a"}}}


@pytest.mark.parametrize(
    ("programs", "more", "words"),
    [
        (ALONE, {}, "cut (partition n1+n2 | n3), 20 s more"),
        (RING, {}, "cut (partition x on n1+n2+n3), 20 s more"),
        (ALONE, {"where": {"state": "leader", "is": True}},
         "cut (partition x on n1+n2+n3 where leader is true), 20 s more"),
    ],
)  # fmt: skip
def test_a_cut_by_shape_is_told_by_its_sides(programs, more, words):
    """Regression: the text read as if every node with rules were cut off."""
    shaped = cut(params={"shape": "x"}, nodes=programs, targets=list(programs), **more)
    assert active_faults(shaped.faults, 10) == words


CHANGE = {"state": "term", "changed": True, "system": "etcd", "within_s": 20.0}


@pytest.mark.parametrize(
    ("now_s", "words"),
    [
        (4, "no fault"),
        (5, "cut (partition n1+n2 | n3), waiting for a change of term or already started, 20 s more at most"),
        (25, "cut (partition n1+n2 | n3), active on nodes that reached a change of term, 10 s more at most"),
        (35, "no fault"),
    ],
)
def test_a_fault_that_waits_for_a_state_is_not_called_active(now_s, words):
    assert active_faults(cut(start_s=5.0, end_s=35.0, when=CHANGE).faults, now_s) == words


@pytest.mark.parametrize(
    ("state", "words"),
    [
        ({"is": True}, "lag is true"),
        ({"is": 5}, "lag is 5"),
        ({"above": 5}, "lag above 5"),
        ({"below": 0.5}, "lag below 0.5"),
        ({"changed": True}, "a change of lag"),
    ],
)
def test_a_state_is_said_in_words(state, words):
    ending = cut(until={"state": "lag", "system": "etcd", **state})
    assert active_faults(ending.faults, 10) == f"cut (partition n1+n2 | n3), until {words}, 20 s more at most"
    assert f"cut: 10 s to 30 s until {words}, partition" in overview(ending)


def test_the_overview_names_load_fault_and_promise():
    text = overview(cut())
    assert "cut: 10 s to 30 s, partition n1+n2 | n3" in text
    assert "200 operations/s from observer1" in text
    assert "error_rate <= 0.25" in text


def test_the_cluster_is_read_from_the_inventorys_variables():
    hostvars = {
        name: {
            "testbed_id": "t", "testbed_address": f"10.0.0.{i}", "testbed_applications": applications,
            "testbed_provider": "container", "testbed_gateway": "10.0.0.254",
            "testbed_partition_tolerance": 1,
        }
        for i, (name, applications) in enumerate({"n1": ["etcd"], "n2": [], "o1": []}.items())
    }  # fmt: skip
    view = cluster_view({"groups": {"nodes": ["n1", "n2"], "observers": ["o1"]}, "hostvars": hostvars})
    assert view.nodes == {"n1": "10.0.0.0", "n2": "10.0.0.1"}
    assert view.systems == {"n1": ["etcd"], "n2": []}
    assert view.workloads == {"etcd": read_system("etcd").workloads}


@pytest.mark.parametrize("groups", [{}, {"nodes": ["n1"]}, {"nodes": [], "observers": ["o1"]}])
def test_an_inventory_without_a_cluster_is_bad_input(groups):
    with pytest.raises(InputError, match="such as -i inventories/local"):
        cluster_view({"groups": groups, "hostvars": {}})


@pytest.fixture(scope="module")
def finished(tmp_path_factory):
    folder = write_run(tmp_path_factory.mktemp("runs") / "good", Shape(rate_per_s=50.0))
    run = json.loads((folder / "run.json").read_text())
    run = {"steps": [], **run, "began_wall_ns": time.time_ns() - 70 * 10**9}
    run.pop("wall_s", None)
    (folder / "run.json").write_text(json.dumps(run))
    return folder


def test_the_end_of_a_run_is_verdict_report_and_status(finished):
    result = conclude(finished)
    record = json.loads((finished / "results.json").read_text())
    assert result["verdict"] == record["verdict"]
    assert result["failed"] == (result["verdict"] != "pass") == bool(result["testbed_exit"])
    plan = json.loads((finished / "plan.json").read_text())
    so_far_s = time.time() - json.loads((finished / "run.json").read_text())["began_wall_ns"] / 1e9
    assert 69.9 <= record["overhead_s"] + plan["duration_s"] <= so_far_s + 0.1
    wall_s = json.loads((finished / "run.json").read_text())["wall_s"]
    conclude(finished)  # judging again does not make the run longer
    assert json.loads((finished / "run.json").read_text())["wall_s"] == wall_s


def test_missing_metrics_are_reported_in_the_terminal_and_the_report(finished, tmp_path, capsys):
    folder = shutil.copytree(finished, tmp_path / "run")
    problems = ["cpu: no answer.", "memory: no answer."]
    (folder / "metrics.json").write_text(json.dumps({"series": [], "problems": problems}))
    conclude(folder)
    assert "metrics cpu: no answer. And 1 more in the report." in capsys.readouterr().out
    assert problems[1] in (folder / "report.html").read_text()


def test_a_run_that_never_started_keeps_its_own_status(finished):
    result = conclude(finished, preflight=["n3 is not healthy."], status=ExitStatus.CLUSTER_NOT_HEALTHY)
    assert (result["verdict"], result["failed"], result["testbed_exit"]) == ("unknown", True, 13)
    assert result["reasons"] == ["n3 is not healthy."]


def ended(*failures):
    """Return the exit status after these failed tasks, if Ansible's own is 2."""
    callback = CallbackModule()
    for result, ignored in failures:
        task = SimpleNamespace(vars={})
        callback.v2_runner_on_failed(SimpleNamespace(result=result, task=task), ignore_errors=ignored)
    callback.v2_playbook_on_stats(None)  # other callbacks follow, so it must not exit yet
    with pytest.raises(SystemExit) as end:
        sys.exit(2)
    return end.value.code


@pytest.mark.parametrize(
    ("failures", "status"),
    [
        ([], 2),
        ([({"msg": "of no cause"}, False)], 2),
        ([({"testbed_exit": 11}, False)], 11),
        ([({"testbed_exit": 13}, False), ({"testbed_exit": 10}, False)], 13),
        ([({"testbed_exit": 11}, True)], 2),
        ([({"testbed_exit": 0}, False), ({"testbed_exit": 10}, False)], 10),
        ([({"testbed_exit": 256}, False), ({"testbed_exit": ["x"]}, False), ({"testbed_exit": 4}, False)], 4),
    ],
)
def test_the_first_cause_is_the_exit_status(monkeypatch, failures, status):
    monkeypatch.setattr(sys, "exit", sys.exit)
    assert ended(*failures) == status
