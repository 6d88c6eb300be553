# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a search takes from a scenario, and which plans it draws."""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.fault import fault_class, fault_kinds
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign import (
    beginning,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.episode import (
    scenario_text,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import (
    Scenario,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.search import Search
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.choices import _asked
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.draw import draw_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.durations import sample_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.episode_scenario import scenario_of
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.fault_plan import (
    LEADER,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.plan_words import fault_words
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.subject import read_subject
from ansible_collections.foundation.testbed.tests.support.simulated_campaign import (
    SWEPT,
    cluster_of,
    space_of,
)
from hypothesis import given
from hypothesis import strategies as st

SPACES = {nodes: space_of(nodes) for nodes in (2, 3, 5)}
SEEDS = st.integers(0, 10**9)
VARIANTS = [
    variant.name for kind in fault_kinds() for variant in fault_class(kind).variants if not variant.in_sweep
]


def compiled(space, plan):
    written = yaml.safe_load(scenario_text(scenario_of(plan, 1, space)))
    return compile_plan("s", parse_model(Scenario, written, "s"), space.cluster)


@given(st.sampled_from(list(SPACES)), SEEDS)
def test_every_episode_is_a_scenario_within_the_clusters_tolerance(nodes, seed):
    plan = draw_plan(SPACES[nodes], seed)
    down = [fault for fault in compiled(SPACES[nodes], plan)["faults"] if fault["takes_down"]]
    assert 1 <= len(plan.faults) <= 7 and plan == draw_plan(SPACES[nodes], seed)
    for fault in down:
        assert (
            sum(other["start_s"] <= fault["start_s"] < other["end_s"] for other in down) <= (nodes - 1) // 2
        )


def test_plans_have_overlaps_short_and_long_gaps_and_both_kinds_of_targets():
    plans = [draw_plan(SPACES[3], seed).faults for seed in range(60)]
    gaps_ms = [faults[1].at_ms - faults[0].end_ms for faults in plans if len(faults) > 1]
    assert min(gaps_ms) < 0 and any(0 < gap < 20 for gap in gaps_ms) and max(gaps_ms) > 1000
    assert {LEADER, ("n1",)} <= {fault.nodes for faults in plans for fault in faults}


@pytest.mark.parametrize("name", VARIANTS)
def test_every_level_of_every_variant_compiles_and_has_words(name):
    provider = dict.fromkeys(cluster_of(5).nodes, "vm" if "clock" in name else "container")
    space = space_of(5, SWEPT | {"provider": provider, "allow_outages": True}, search={"faults": name})
    plan = sample_plan(name, space)
    assert VARIANTS.count(name) == 1 and space.choices[name].variant.weaker in ["", *VARIANTS]
    for fault in (plan.faults[0]._replace(level=level) for level in range(space.strongest(name) + 1)):
        assert compiled(space, plan.with_fault(fault))["faults"] and "n1" in fault_words(fault, space)


def test_every_key_of_the_search_section_limits_the_plans():
    limits = {"max_faults": 2, "strength": "low", "longest_fault": "2.5s", "episode": "20 sec"}
    space = space_of(search={"faults": ["delay", "pause"], **limits})
    plans = [draw_plan(space, seed) for seed in range(30)]
    faults = [fault for plan in plans for fault in plan.faults]
    assert {(plan.duration_ms, len(plan.faults)) for plan in plans} == {(20000, 1), (20000, 2)}
    assert {(fault.variant, fault.level) for fault in faults} == {("delay", 0), ("pause", 0)}
    assert max(fault.for_ms for fault in faults) <= 2500


@pytest.mark.parametrize(
    "fault",
    [
        {"type": "partition", "shape": "bridge"},
        {"type": "process", "action": "kill", "pattern": "a{2}"},
        {"type": "storage", "action": "read_only", "path": "/var/lib/etcd"},
    ],
)
def test_a_fault_that_the_user_writes_keeps_its_parameters(fault):
    space = space_of(search={"faults": [fault]})
    plan = draw_plan(space, 1)
    assert all(fault.items() <= each.items() for each in scenario_of(plan, 1, space)["conditions"])
    assert fault_words(plan.faults[0], space).startswith(fault["type"])


def test_machines_are_not_switched_off_unless_that_is_asked_for():
    assert "crash" in SPACES[3].choices
    assert "crash" not in space_of(3, {"provider": dict.fromkeys(cluster_of(3).nodes, "vm")}).choices


def test_a_light_load_makes_the_shortest_fault_longer():
    assert space_of(workload={"rate": 10}).shortest_ms("pause") == 800
    assert space_of(workload={"users": 2, "think_time": "980ms"}).shortest_ms("pause") == 4000


def test_a_search_says_what_it_replaces_and_leaves_out():
    subject = space_of(
        duration="9s",
        workload={"type": "queue", "promise": "at least once", "stages": [{"for": "5s", "rate": 80}]},
        success_criteria={"recovery_time": "1s", "log_errors": 2},
    ).subject
    assert subject.notes == [
        "The search replaces the scenario's duration and stages.",
        "Episodes are too short for recovery_time: left out.",
        "Most episodes of queue send only enqueue, so that losses show.",
    ]
    assert subject.keys["workload"] == {"type": "queue", "promise": "at least once", "rate": 80}
    assert subject.keys["success_criteria"] == {"data_consistency": 1.0, "log_errors": 2}


def test_the_promise_in_system_yml_is_searched_if_only_the_system_is_named():
    cluster = replace(cluster_of(3), promises={"etcd": {"register": "linearizable writes"}})
    assert read_subject("etcd", cluster, None).parsed.workload.promise == "linearizable writes"
    assert space_of(cluster={"promises": cluster.promises}).subject.parsed.workload.promise is None


def test_the_name_of_a_system_is_enough():
    assert read_subject("etcd", cluster_of(3), 7).parsed.seed == 7
    with pytest.raises(InputError, match="or a system of the cluster: etcd"):
        read_subject("etdc", cluster_of(3), None)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"search": {"faults": ["kil"]}}, "search.faults[0]: given 'kil'"),
        ({"search": {"faults": []}}, "search.faults: given []"),
        ({"search": {"faults": ["pause", "clock"]}}, "search.faults[1]: given clock-ahead, which cannot be"),
        ({"search": {"faults": ["split", "partition"]}}, "at least 4 members"),
        ({"search": {"faults": ["kill"]}, "nodes": 2}, "without `partition_tolerance: 1`"),
        (
            {"search": {"faults": [{"type": "link", "at": "1s"}]}},
            "search.faults[0].at: given, but the search",
        ),
        ({"search": {"faults": [{"type": "link", "delay": "x"}]}}, "search.faults[0].delay: given 'x'"),
        ({"search": {"longest_fault": "10ms"}}, "search: no plan fits"),
        ({"search": {"longest_fault": "1m", "episode": "12s"}}, "allowed: at most the episode, 12 s"),
        ({"search": {"episode": "2h"}}, "search.episode: given 7200s; allowed: from 1s to 1h"),
        ({"workload": {"rate": 0}}, "workload.rate: given 0"),
        ({"workload": {"engine": "locust", "users": 3}}, "workload.engine: given 'locust'"),
    ],
)
def test_a_search_that_cannot_work_is_one_error_with_its_line(keys, message):
    with pytest.raises(InputError, match=r"^s\.yml:\d+: ") as error:
        space_of(**keys)
    (problem,) = error.value.problems
    assert message in problem


@pytest.mark.parametrize("budget", ["0", "0s", "-1m", "ten", "600", "2s"])
def test_a_budget_without_time_for_episodes_is_refused(budget):
    with pytest.raises(InputError, match=r"^budget: given "):
        beginning.parse_budget(budget, SPACES[3])


@pytest.mark.parametrize("shard", ["0/2", "3/2", "2", "1/0", "1/5000"])
def test_a_shard_that_does_not_exist_is_refused(shard):
    with pytest.raises(InputError, match=r"^shard: given "):
        beginning.parse_shard(shard)


def test_a_system_without_reset_is_refused(project):
    (project / "roles/bare/files").mkdir(parents=True)
    (project / "roles/bare/files/client.py").touch()
    (project / "roles/bare/system.yml").write_text("{title: t, units: [a.service], workloads: [set]}")
    with pytest.raises(InputError, match="reset: is required but missing"):
        beginning.require_reset("bare", ClusterView("t", {}, {}, {}, {}))


def test_an_exact_fault_without_parameters_has_no_empty_brackets():
    (choice,) = _asked(Search(faults=[{"type": "interface"}]), [])
    assert choice.variant.words == "interface on {nodes}"
