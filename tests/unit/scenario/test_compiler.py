# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The compiler gives the same bytes for the same input, and each node its own part of every fault."""

from __future__ import annotations

import copy
import json
import math
import subprocess
import sys
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.faults._grudges import complete_grudge
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.seeds import sub_seed
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import (
    compile_plan,
    plan_text,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan_load import PlannedLoad
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import timeout_words
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from ansible_collections.foundation.testbed.tests.support.clusters import node_programs
from hypothesis import given
from hypothesis import strategies as st


@st.composite
def inputs(draw):
    """Generate a cluster and a scenario that fits it."""
    names = [f"n{i}" for i in range(1, draw(st.integers(2, 9)) + 1)]
    observers = {f"observer{i}": f"10.0.1.{i}" for i in range(1, draw(st.integers(1, 3)) + 1)}
    cluster = ClusterView(
        "t", {name: f"10.0.0.{i}" for i, name in enumerate(names, 1)}, observers,
        {name: ["etcd"] for name in names}, {"etcd": ["register"]},
    )  # fmt: skip
    groups = draw(st.lists(st.sampled_from("abc"), min_size=len(names), max_size=len(names)))
    sides = {
        side: [name for name, group in zip(names, groups, strict=True) if group == side] for side in "abc"
    }
    sides = {side: members for side, members in sides.items() if members}
    conditions = [
        {
            "type": "partition", "at": f"{draw(st.integers(1, 20))}s", "for": f"{draw(st.integers(1, 20))}s",
            "groups": sides, "clients": draw(st.sampled_from(["stay", "cut"])),
        }
    ]  # fmt: skip
    scenario = Scenario.model_validate({
        "name": draw(st.text(min_size=1, max_size=9)), "system": "etcd", "seed": draw(st.integers(0, 2**70)),
        "duration": "60s", "workload": {"rate": draw(st.floats(0, 20000))},
        "conditions": conditions if len(sides) > 1 else [], "success_criteria": {"error_rate": 0.5},
    })  # fmt: skip
    return scenario, cluster


@given(inputs())
def test_the_same_input_gives_the_same_bytes(given_input):
    scenario, cluster = given_input
    first = plan_text(compile_plan("x", scenario, cluster))
    assert plan_text(compile_plan("x", copy.deepcopy(scenario), copy.deepcopy(cluster))) == first
    assert json.loads(first) == json.loads(json.dumps(compile_plan("x", scenario, cluster)))
    assert Plan.model_validate_json(first).seed == scenario.seed


@pytest.mark.slow
def test_another_process_gives_the_same_bytes():
    """The plan does not depend on the order of sets or on the hashes of strings."""
    ours = "from ansible_collections.foundation.testbed.plugins"
    program = (
        f"{ours}.module_utils.fault import ClusterView\n"
        f"{ours}.plugin_utils.plan.compiler import compile_plan, plan_text\n"
        f"{ours}.plugin_utils.scenario.scenario import find_scenario, load_scenario\n"
        "v = ClusterView('t', {f'n{i}': f'10.0.0.{i}' for i in range(1, 6)}, {'observer1': '10.0.0.9'},\n"
        "  {f'n{i}': ['etcd'] for i in range(1, 6)}, {'etcd': ['register']})\n"
        "p = find_scenario('etcd_majority_partition')\n"
        "print(plan_text(compile_plan(p.stem, load_scenario(p), v)))"
    )
    texts = {
        subprocess.run(
            [sys.executable, "-c", program],
            env={"PYTHONHASHSEED": seed, "PYTHONPATH": ":".join(sys.path)},
            capture_output=True, text=True, check=True,
        ).stdout
        for seed in ("1", "2")
    }  # fmt: skip
    assert len(texts) == 1


@given(st.dictionaries(st.text(min_size=1, max_size=3), st.sampled_from("abcd"), max_size=12))
def test_a_grudge_is_symmetrical_and_never_against_oneself_or_ones_own_side(sides):
    grudges = complete_grudge(sides)
    assert set(grudges) == set(sides)
    for name, dropped in grudges.items():
        assert name not in dropped
        assert len(set(dropped)) == len(dropped)
        for peer in sides:
            assert (peer in dropped) == (sides[peer] != sides[name])
            assert (peer in dropped) == (name in grudges[peer])


@given(inputs())
def test_a_cut_is_felt_on_both_sides(given_input):
    """Blocking is mutual, and no peer is both blocked and open."""
    plan = compile_plan("x", *given_input)
    for fault in plan["faults"]:
        for name, program in fault["nodes"].items():
            assert not set(program["blocked"]) & set(program["open"])
            assert {name, *program["blocked"], *program["open"]} == set(fault["nodes"])
            assert program["blocked"]
            assert all(name in fault["nodes"][peer]["blocked"] for peer in program["blocked"])


def test_clients_stay_unless_they_are_cut():
    nodes = {"n1": "10.0.0.1", "n2": "10.0.0.2"}
    cluster = ClusterView(
        "t", nodes, {"o1": "10.0.0.9"}, {name: ["etcd"] for name in nodes}, {"etcd": ["register"]}
    )
    for clients, involved in (("stay", {"n1", "n2"}), ("cut", {"n1", "n2", "o1"})):
        scenario = Scenario.model_validate({
            "name": "x", "system": "etcd", "duration": "60s", "workload": {"rate": 1},
            "conditions": [{"type": "partition", "at": "0s", "for": "5s", "clients": clients,
                            "groups": {"a": ["n1"], "b": ["n2"]}}],
            "success_criteria": {"error_rate": 1},
        })  # fmt: skip
        (fault,) = compile_plan("x", scenario, cluster)["faults"]
        assert set(fault["nodes"]) == involved
        assert fault["targets"] == ["n1", "n2"]
        assert sorted(fault["nodes"]["n2"]["blocked"]) == sorted(involved - {"n2"})


@given(inputs(), st.floats(0, 60), st.floats(min_value=0.1) | st.just(math.inf))
def test_a_slow_cluster_gets_the_time_and_the_load_that_it_needs(given_input, min_timeout_s, max_rate):
    """The required number of operations falls only as far as the cluster's maximum rate demands."""
    scenario, cluster = given_input
    slow = replace(cluster, min_operation_timeout_s=min_timeout_s, max_rate=max_rate)
    plan = compile_plan("x", scenario, slow)
    asked_s, asked = scenario.workload.operation_timeout, scenario.workload.minimum_operations
    for part in plan["load"]:
        assert part["operation_timeout_s"] == max(asked_s, min_timeout_s)
        assert ("min_operation_timeout" in timeout_words(PlannedLoad.model_validate(part))) is (
            asked_s < min_timeout_s
        )
    least = plan["minimum_load"]["operations"]
    assert 1 <= least <= asked
    assert least == asked or least <= max_rate * scenario.duration / 2 < asked or least == 1


@given(inputs())
def test_every_host_is_staged_with_its_own_part_alone(given_input):
    plan = compile_plan("x", *given_input)
    programs = node_programs(plan, "run-1", 10**18, {"n1": ["etcd"]})
    assert set(programs) == {host["name"] for host in (*plan["nodes"], *plan["observers"])}
    assert sum(len(program["load"]) for program in programs.values()) == len(plan["load"])
    for name, program in programs.items():
        assert all(part["host"] == name for part in program["load"])
        assert all(part["namespace"] == "run-1/register/" for part in program["load"])
        assert [fault["id"] for fault in program["faults"]] == [
            fault["id"] for fault in plan["faults"] if name in fault["nodes"]
        ]
        assert program["systems"] == (["etcd"] if name == "n1" else [])


@given(st.integers(0, 2**80), st.text(), st.text())
def test_each_purpose_has_a_seed_of_its_own(seed, one, other):
    assert 0 <= sub_seed(seed, one) < 2**48
    assert (sub_seed(seed, one) == sub_seed(seed, other)) == (one == other)
