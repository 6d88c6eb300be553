# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A run inherits the promises of its system: `longest_outage` under one fault, and few errors without any."""

from __future__ import annotations

from dataclasses import replace

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.evidence import RunEvidence
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.rules import criteria, outages
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.outage_limits import covered_faults
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.columns import Columns
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.results import (
    FaultEvidence,
    JudgedFault,
    NodeEvidence,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.run_records import RunRecords
from ansible_collections.foundation.testbed.tests.support.applications import application, plan_for
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")
LOAD = {"url": "http://app/", "connections": "new"}
RATE = 20


def pause(nodes, at_s=4, for_s=100, name="hit", **keys):
    times = {"at": f"{at_s}s", "for": f"{for_s}s"}
    return {"id": name, "type": "process", "action": "pause", "nodes": nodes, **times, **keys}


def plan_with(*conditions, scenario=None, **system):
    cluster = application(**{"load": LOAD, "longest_outage": "5s"} | system)
    return plan_for(cluster, duration="300s", conditions=list(conditions), **scenario or {})


def verdicts(plan, is_down, rule=outages, run=None):
    """Return the verdicts of a rule on a run whose requests fail whenever the site `is_down`."""
    due_s = np.arange(0, plan.duration_s, 1 / RATE)
    zeros = np.zeros(len(due_s), np.int16)
    answered = np.array([not is_down(at_s) for at_s in due_s])
    evidence = RunEvidence(plan, RunRecords(plan, run=run or {}))
    evidence.columns = Columns(
        due_s, due_s + 0.01, zeros + 99.0, zeros, answered, zeros, ("c",), zeros, ("run",)
    )
    evidence.faults = []
    for fault in plan.faults:
        times = {"applied_s": fault.start_s, "reverted_s": fault.end_s, "proved": True}
        nodes = FaultEvidence(nodes={node: NodeEvidence(**times) for node in fault.targets})
        evidence.faults.append(
            JudgedFault(id=fault.id, type=fault.type, targets=fault.targets, evidence=nodes, **times)
        )
    evidence.measurable = replace(evidence.measurable, incomplete=None)
    return [judgement.verdict for judgement in rule.judge(evidence)]


def between(from_s, to_s):
    return lambda at_s: from_s <= at_s < to_s


@pytest.mark.parametrize(("to_s", "verdict"), [(99, "fail"), (9.5, "fail"), (8.5, "pass")])
def test_a_fault_on_one_host_of_several_is_held_to_the_limit_of_the_system(to_s, verdict):
    assert verdicts(plan_with(pause(["app-1"])), between(4, to_s)) == [verdict]


@pytest.mark.parametrize(
    "fault",
    [
        {"type": "pressure", "resource": "cpu", "nodes": ["app-1"]},
        {"type": "partition", "shape": "alone", "nodes": ["app-1"]},
        {"type": "partition", "groups": {"a": ["app-1"], "b": ["app-2"]}},
        {"type": "power", "action": "off", "nodes": ["app-2"]},
    ],
)
def test_that_goes_for_every_type_of_fault(fault):
    assert verdicts(plan_with({**fault, "at": "4s", "for": "20s"}), between(4, 24)) == ["fail"]


@pytest.mark.parametrize(
    ("fault", "system"),
    [
        (pause(["app-1", "app-2"], max_down=2), {}),
        ({"type": "partition", "shape": "halves", "at": "4s", "for": "100s"}, {}),
        (pause(["queue"]), {"single_points": {"queue": "60s"}}),
        (pause(["app-1"]), {"outage": {"exempt": ["app"]}}),
    ],
)
def test_several_hosts_a_single_point_and_an_exempt_service_are_not(fault, system):
    assert verdicts(plan_with(fault, **system), between(4, 99)) == []


def test_a_short_fault_that_ends_its_outage_passes_but_a_load_that_ends_in_one_does_not():
    assert verdicts(plan_with(pause(["app-1"], for_s=3)), between(4, 7)) == ["pass"]
    late = plan_with(pause(["app-1"], at_s=297, for_s=2))
    assert verdicts(late, between(297, 300)) == ["unknown"]
    assert verdicts(late, between(297, 300), run={"episode": True}) == []


@pytest.mark.parametrize(("from_s", "verdict"), [(4, "fail"), (48, "pass"), (50, "pass")])
def test_an_outage_counts_only_until_a_majority_goes_down(from_s, verdict):
    plan = plan_with(pause(["app-1"], for_s=20), pause(["app-1", "app-2"], 50, 60, "both", max_down=2))
    assert verdicts(plan, between(from_s, 110)) == [verdict]


@pytest.mark.parametrize(
    ("second", "at_s", "verdict"), [("app-2", 20, "pass"), ("app-2", 25, "fail"), ("app-1", 20, "fail")]
)
def test_a_second_host_counts_only_once_the_first_has_had_time_to_return(second, at_s, verdict):
    plan = plan_with(pause(["app-1"], for_s=10), pause([second], at_s, 20, "second"))
    assert verdicts(plan, between(at_s, at_s + 20)) == [verdict]


def test_a_scenario_can_set_another_limit():
    plan = plan_with(pause(["app-1"]), scenario={"outage": {"longest": "30s"}})
    assert [verdicts(plan, between(4, to_s)) for to_s in (30, 40)] == [["pass"], ["fail"]]


@pytest.mark.parametrize(
    ("node", "for_s", "to_s", "expected"),
    [("app-1", 120, 124, ["fail"]), ("app-1", 120, 100, []), ("app-1", 30, 34, []), ("queue", 120, 124, [])],
)
def test_without_a_limit_only_an_outage_fails_that_outlasts_two_minutes_on_a_replica(
    node, for_s, to_s, expected
):
    assert verdicts(plan_with(pause([node], for_s=for_s), longest_outage=None), between(4, to_s)) == expected


@pytest.mark.parametrize(
    ("one_in", "scenario", "verdict"),
    [(13, {}, "fail"), (500, {}, "pass"), (13, {"success_criteria": {"error_rate": 0.1}}, "pass")],
)
def test_a_load_test_of_a_url_has_an_error_rate(one_in, scenario, verdict):
    plan = plan_with(scenario=scenario)
    assert verdicts(plan, lambda at_s: round(at_s * RATE) % one_in == 1, criteria) == [verdict]


def test_no_fault_is_covered_while_another_host_is_hit():
    cluster = application(load=LOAD, longest_outage="5s")

    @settings(suppress_health_check=list(HealthCheck))
    @given(
        st.lists(
            st.tuples(st.sampled_from(["app-1", "app-2"]), st.integers(0, 90), st.integers(1, 20)), max_size=5
        )
    )
    def check(hits):
        faults = [
            {
                "id": f"f{number}",
                "type": "process",
                "params": {"action": "pause"},
                "targets": [node],
                "nodes": {},
            }
            | {"start_s": at_s, "end_s": at_s + for_s}
            for number, (node, at_s, for_s) in enumerate(hits)
        ]
        covered = covered_faults(faults, 5.0, "own", cluster)
        assert bool(covered) == bool(faults)
        for fault in covered:
            active = [one for one in faults if one["start_s"] < fault["start_s"] < one["end_s"]]
            assert all(one["targets"] == fault["targets"] for one in active)

    check()
