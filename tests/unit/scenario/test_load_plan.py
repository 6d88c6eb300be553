# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a scenario's `workload` becomes in the plan."""

from __future__ import annotations

import math

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import total
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import (
    InputError,
    Source,
    parse_model,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.compiler import compile_plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.load import (
    enough_keys,
    split,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.plan import Plan
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.timeline import load_words
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import Scenario
from hypothesis import given
from hypothesis import strategies as st

NODES = {"n1": "10.0.0.1", "n2": "10.0.0.2"}
OBSERVERS = {"o1": "10.0.0.8", "o2": "10.0.0.9"}


def load(max_rate=math.inf, min_timeout_s=0.0, **workload):
    """Return the planned load of a scenario of 60 s on two nodes and two observers."""
    cluster = ClusterView(
        "t", NODES, OBSERVERS, {name: ["mabeam"] for name in NODES},
        {"mabeam": ["register", "auctions", "consensus"]}, max_rate=max_rate,
        min_operation_timeout_s=min_timeout_s,
    )  # fmt: skip
    data = {"name": "x", "system": "mabeam", "duration": "60s", "workload": workload}
    scenario = parse_model(Scenario, {**data, "success_criteria": {"error_rate": 1}}, Source("x.yml"))
    return Plan.model_validate(compile_plan("x", scenario, cluster)).load


def connections(parts):
    return sum(client.connections for part in parts for client in part.clients)


@given(st.floats(0, 20000), st.floats(min_value=0.1) | st.just(math.inf))
def test_all_generators_together_send_the_rate_but_no_more_than_the_cluster_allows(rate, max_rate):
    parts = load(max_rate, rate=rate)
    assert [(part.host, part.index, part.generators) for part in parts] == [("o1", 0, 2), ("o2", 1, 2)]
    assert {part.peak for part in parts} == {min(rate, max_rate)}
    assert ("max_rate" in load_words(parts[0])) == (rate > max_rate)
    assert len({part.seed for part in parts}) == 2


def test_stages_change_the_rate_and_the_last_one_holds():
    stages = [{"for": "10s", "rate": 100}, {"for": "20s", "rate": 100}, {"for": "0s", "rate": 500}]
    (part, _other) = load(stages=stages)
    assert part.levels == [[0, 0], [10, 100], [30, 100], [30, 500], [60, 500]]
    assert total(part.levels) == 500 + 2000 + 15000
    assert load_words(part) == "0 to 500 operations/s"


def test_without_a_rate_users_wait_for_each_answer():
    parts = load(users=5, think_time="100ms", stages=[{"for": "60s", "users": 9}])
    assert all(part.closed and part.levels == [[0, 5], [60, 9]] for part in parts)
    assert load_words(parts[0]) == "5 to 9 users, thinking 0.1 s"


def test_with_a_rate_users_limit_the_operations_in_flight():
    parts = load(rate=1000, users=40)
    assert not any(part.closed for part in parts)
    assert connections(parts) == 40


def test_without_users_a_generator_has_a_hundred_connections():
    assert connections(load(rate=20000)) == 200


def test_several_workloads_share_the_load_by_weight():
    parts = load(rate=100, users=100, types=[{"type": "auctions", "weight": 3}, {"type": "consensus"}])
    assert [(part.workload, part.generator, part.peak) for part in parts] == [
        ("auctions", "o1-0", 75), ("auctions", "o2-0", 75),
        ("consensus", "o1-1", 25), ("consensus", "o2-1", 25)
    ]  # fmt: skip
    assert connections(parts) == 100


@pytest.mark.parametrize(
    ("generators", "hosts"),
    [("observers", ["o1", "o2"]), ("nodes", ["n1", "n2"]), (3, ["o1", "o2", "o1"])],
)
def test_generators_run_where_they_are_wanted(generators, hosts):
    parts = load(rate=100, generators=generators)
    assert [part.host for part in parts] == hosts
    assert len({part.generator for part in parts}) == len(hosts)


@pytest.mark.parametrize(
    ("workload", "message"),
    [
        ({}, "workload: given neither rate nor users; allowed: rate, users, or both"),
        ({"stages": [{"for": "70s", "rate": 1}]}, "stages: given 70s in total; allowed: at most 60s"),
        ({"rate": 1, "stages": [{"for": "7s", "users": 1}]}, "stages[0]: given users; allowed: rate"),
        ({"rate": 1, "stages": [{"for": "7s"}]}, "given nothing; allowed: one of rate, users"),
        ({"rate": 1, "think_time": "1s"}, "think_time: given with a rate; allowed: with users alone"),
        ({"rate": 100, "users": 5}, "workload.users: given 5; allowed: at least 6"),
        ({"users": 20000}, "users: given 20000; allowed: less than or equal to 10000"),
        ({"types": [{"type": "auctions", "weight": 0}]}, "weight: given 0; allowed: greater than 0"),
        ({"rate": 1, "types": [{"type": "auctions"}] * 2}, "types: given 'auctions' 2 times"),
        ({"rate": 1, "types": [{"type": "auctions"}], "mix": {"read": 1}}, "mix: given together with types"),
        ({"rate": 1, "generators": 0}, "generators"),
    ],
)  # fmt: skip
def test_a_load_that_cannot_work_is_refused_with_one_clear_error(workload, message):
    with pytest.raises(InputError) as refused:
        load(**workload)
    assert message in str(refused.value)


@given(st.integers(0, 500), st.lists(st.floats(0.01, 100), min_size=1, max_size=9), st.integers(0, 3))
def test_a_number_is_split_without_a_rest(number, weights, least):
    parts = split(number + least * len(weights), weights, least)
    assert sum(parts) == number + least * len(weights)
    assert min(parts) >= least


def test_the_number_of_keys_grows_with_the_rate():
    assert [enough_keys(rate) for rate in (0.0, 200.0, 1000.0, 5000.0)] == [10, 10, 50, 250]


@pytest.mark.parametrize(
    ("min_timeout_s", "workload", "expected_s"),
    [(0, {}, 30), (5, {}, 60), (5, {"final_read_timeout": "30s"}, 30)],
)
def test_a_slow_cluster_has_longer_for_the_final_read_unless_the_scenario_sets_the_limit(
    min_timeout_s, workload, expected_s
):
    parts = load(min_timeout_s=min_timeout_s, rate=5, **workload)
    assert {part.final_read_timeout_s for part in parts} == {expected_s}


def test_a_promise_reaches_the_generators_of_its_workload_with_all_nodes_to_read():
    types = [{"type": "register", "promise": "linearizable writes"}, {"type": "consensus"}]
    register, _, consensus, _ = load(rate=10, types=types, clients=[{"to": "n1"}])
    assert (register.promise, register.replicas) == ("linearizable writes", NODES)
    assert not consensus.model_fields_set & {"promise", "replicas"}


@pytest.mark.parametrize(
    ("workload", "error"),
    [
        (
            {"promise": "eventual"},
            "workload.promise: given 'eventual'; allowed: linearizable, linearizable writes",
        ),
        (
            {"types": [{"type": "consensus", "promise": "eventual"}]},
            "workload.types[0].promise: given 'eventual'; allowed: none, as this workload has no choice",
        ),
        ({"types": [{"type": "register"}], "promise": "linearizable"}, "promise: given together with types"),
    ],
)
def test_a_promise_that_the_workload_does_not_have_is_one_error(workload, error):
    with pytest.raises(InputError) as raised:
        load(rate=10, **workload)
    (problem,) = raised.value.problems
    assert error in problem
