# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The specified scenarios have the specified figures, and every scenario fits its declared cluster."""

from __future__ import annotations

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.judge.load_proof import users_to_keep_rate
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan, plan_text
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import (
    SCENARIOS_DIR,
    load_scenario,
)
from ansible_collections.foundation.testbed.tests.shipped_scenarios import EXPECTED
from ansible_collections.foundation.testbed.tests.support.clusters import with_every_system

FILES = {path.stem: path for path in sorted(SCENARIOS_DIR.glob("*.yml"))}


def plan(name: str):
    scenario = load_scenario(FILES[name])
    return compile_plan(name, scenario, with_every_system(scenario.node_count or 5))


@pytest.mark.parametrize("name", FILES)
def test_every_scenario_compiles_for_its_cluster_to_the_same_bytes(name):
    assert plan_text(plan(name)) == plan_text(plan(name))
    assert plan(name)["faults"] or name in (*PATTERNS, "trading_throughput")


@pytest.mark.parametrize("name", ["etcd_majority_partition", "etcd_stale_reads"])
def test_the_demo_has_the_users_that_a_run_would_advise(name):
    """Requests to the nodes that are cut off time out, and each occupies a user until then."""
    load = Plan.model_validate(plan(name)).load
    users = sum(group.connections for part in load for group in part.clients)
    assert users >= users_to_keep_rate(load)


PATTERNS = {
    "high_frequency_trading": (
        "High Frequency Trading", 300, 200,
        {"trading create": 100, "trading bid_async": 500, "trading market": 1000},
    ),
    "normal_business_operations": (
        "Normal Business Operations", 600, 50,
        {"auctions create": 10, "auctions bid": 50, "auctions report": 1},
    ),
    "agent_coordination_burst": (
        "Multi-Agent Coordination Burst", 180, 100,
        {"agents coordinate": 20, "consensus_rounds vote": 10 * 6, "agents allocate": 5},
    ),
    "steady_state_coordination": (
        "Steady State Coordination", 900, 25,
        {"agents coordinate": 5, "agents monitor": 1, "agents detect": 0.1},
    ),
}  # fmt: skip
"""Title, duration, users, and operations per second of each load pattern."""


@pytest.mark.parametrize("name", PATTERNS)
def test_load_patterns_are_as_specified(name):
    compiled, (title, duration_s, users, wanted) = plan(name), PATTERNS[name]
    assert (compiled["scenario"]["title"], compiled["duration_s"]) == (title, duration_s)
    assert sum(group["connections"] for part in compiled["load"] for group in part["clients"]) == users
    rates = {
        f"{part['workload']} {f}": part["requested_peak"] * share / sum(part["mix"].values())
        for part in compiled["load"]
        for f, share in part["mix"].items()
    }
    assert {name: rates[name] for name in wanted} == pytest.approx(wanted)


def spans(compiled) -> dict[str, tuple[float, float]]:
    return {fault["id"]: (fault["start_s"], fault["end_s"]) for fault in compiled["faults"]}


def criteria(compiled) -> dict[str, float]:
    return {item["name"]: item["threshold"] for item in compiled["criteria"] if "query" not in item}


def test_progressive_node_failures_are_as_specified():
    """60 s; one random node fails every 10 s, two in all; 100 to 1000 ms latency on 30 % of the nodes.

    Required are an availability of 0.8, a data consistency of 1.0, and recovery within 30 s.
    """
    compiled = plan("progressive_node_failures")
    assert (compiled["scenario"]["title"], compiled["duration_s"]) == ("Progressive Node Failures", 60)
    first, second, link = compiled["faults"]
    assert (first["start_s"], second["start_s"]) == (10, 20)
    assert {first["type"], second["type"]} == {"power"} and first["targets"] != second["targets"]
    assert (link["params"]["delay"], link["params"]["jitter"]) == (0.55, 0.45) and len(link["targets"]) == 2
    wanted = {"system_availability": 0.8, "data_consistency": 1.0, "recovery_time": 30.0}
    assert wanted.items() <= criteria(compiled).items()


@pytest.mark.parametrize("system", ["", "foundation_"])
def test_memory_pressure_with_partitions_is_as_specified(system):
    """45 s; throughout, memory at 90 % and 500 to 2000 ms latency on 50 % of the nodes, but no partition.

    Required are an availability of 0.7, an error rate of at most 0.05, and a GC pressure of at most 0.8.
    """
    compiled = plan(f"{system}memory_pressure_with_partitions")
    assert compiled["duration_s"] == 45 and set(spans(compiled).values()) == {(0, 45)}
    memory, link = compiled["faults"]
    assert memory["params"]["target"] == 90 and len(memory["targets"]) == 5
    assert [link["params"][key] for key in ("delay", "jitter", "in_order")] == [1.25, 0.75, True]
    wanted = {"system_availability": 0.7, "error_rate": 0.05, "gc_pressure": 0.8}
    assert wanted.items() <= criteria(compiled).items()


def test_the_performance_stage_demands_a_thousand_trading_operations_a_second():
    stages = yaml.safe_load(SCENARIOS_DIR.with_name("pipeline.yml").read_text())["stages"]
    (stage,) = [stage for stage in stages if stage["name"] == "Performance Tests"]
    assert "trading_throughput" in stage["scenarios"]
    compiled = plan("trading_throughput")
    assert compiled["load"][0]["mix"] == plan("high_frequency_trading")["load"][0]["mix"]
    wanted = {
        "throughput": 1000, "average_response_time": 100, "p95_response_time": 500, "error_rate": 0.01,
        "memory_usage": 0.8,
    }  # fmt: skip
    assert wanted.items() <= criteria(compiled).items()


def test_make_scenarios_expects_a_verdict_of_every_scenario():
    assert sorted(name for names in EXPECTED.values() for name in names) == sorted(FILES)


def test_partition_tests_are_as_specified():
    """Two partitions, and three nodes that fail one after the other.

    Node isolation: 3 | 2 nodes for 30 s, recovery within 10 s. Split brain: 2 | 2 nodes for 20 s. Cascading
    failures: three of six nodes, after 5, 10 and 15 s.
    """
    isolation = plan("node_isolation")
    assert spans(isolation) == {"isolation": (10, 40)} and criteria(isolation)["recovery_time"] == 10
    groups = isolation["faults"][0]["params"]["groups"]
    assert sorted(map(len, groups.values())) == [2, 3]
    halves = plan("split_brain")
    assert spans(halves) == {"halves": (10, 30)} and criteria(halves)["data_consistency"] == 1
    assert [len(members) for members in halves["faults"][0]["params"]["groups"].values()] == [2, 2]
    failures = plan("cascading_node_failures")
    assert [fault["start_s"] for fault in failures["faults"]] == [5, 10, 15]
    assert len({fault["targets"][0] for fault in failures["faults"]}) == 3


def test_an_outage_of_thirty_seconds_is_what_cascading_failures_allow():
    """The remaining nodes must serve within 30 s; the required availability follows from the duration."""
    failures = plan("cascading_node_failures")
    assert criteria(failures)["system_availability"] == pytest.approx(1 - 30 / failures["duration_s"])
