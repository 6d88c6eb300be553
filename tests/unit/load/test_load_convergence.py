# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Under a promise that lets nodes lag, the final read asks every node until they agree."""

from __future__ import annotations

from collections import Counter, defaultdict
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load import convergence
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from ansible_collections.foundation.testbed.tests.support.agreement import check
from load_fake_client import Client, Completion
from load_support import ENDPOINTS

PROMISES = {"set": "eventual", "counter": "eventual", "register": "linearizable writes"}
ONLY_N1 = [{"name": "n1", "pinned": True, "endpoints": {"n1": "192.0.2.1"}, "weight": 1.0, "options": {}}]


@pytest.fixture
def judged(run, tmp_path, monkeypatch):
    """A function that loads n1 and returns the check and the summary of the final read.

    n3 answers the first `lag` reads of a key as if nothing was written, or with an error.
    """
    monkeypatch.setattr(convergence, "PAUSE_S", 0.01)
    monkeypatch.setattr(convergence, "QUIET_S", 0.01)

    def call(name: str, lag: float, error: str | None = None, timeout_s: float = 60.0) -> tuple[Any, Any]:
        workload, asked = workload_class(name, "etcd"), Counter[str]()
        states = defaultdict(lambda: workload.initial)

        class Replica(Client):
            def apply(self, f: str, key: str, value: Any) -> Completion:
                asked[key] += self.node == "n3"
                if self.node == "n3" and asked[key] <= lag:
                    old = workload.serve(workload.initial, f, value)[1]
                    return Completion("fail" if error else "ok", old, error, self.node)
                states[key], answer = workload.serve(states[key], f, value)
                return Completion("ok", answer, None, self.node)

        records = run(
            Replica, workload=name, promise=PROMISES[name], replicas=ENDPOINTS, clients=ONLY_N1,
            mix={f: 1 for f in workload.mix if f in ("add", "increment", "write")}, duration_s=0.1,
            final_read_timeout_s=timeout_s,
        )  # fmt: skip
        operations = read_history(tmp_path / "history.observer1-0.jsonl")
        return check(name, operations, PROMISES[name]), records.summary["final_read"]

    return call


@pytest.mark.parametrize("name", PROMISES)
def test_a_node_that_lags_is_read_until_it_has_caught_up(judged, name):
    result, final = judged(name, lag=2)
    assert (result.verdict, result.allowed, final["unread"]) == ("pass", {"stale": 2 * final["keys"]}, [])


@pytest.mark.parametrize("name", PROMISES)
def test_a_node_that_never_catches_up_has_diverged(judged, name):
    result, final = judged(name, lag=float("inf"), timeout_s=0.5)
    assert (result.verdict, list(result.kinds), final["read"] > 0) == ("fail", ["diverged"], True)
    assert "compared with n1 and n2, n3 " in result.reason


def test_a_node_that_never_answers_leaves_the_keys_unread_and_undecided(judged):
    result, final = judged("set", lag=float("inf"), error="refused", timeout_s=0.3)
    assert (result.verdict, final["read"]) == ("unknown", 0) and "n3)" in final["unread"][0]


def test_counters_have_not_converged_while_all_nodes_miss_an_increment():
    counter = workload_class("counter", "etcd")(0, 1)
    for _ in range(2):
        counter.observe("increment", "k", None, "ok")
    assert [counter.has_converged("k", values) for values in ([1, 1], [2, 1], [2, 2])] == [False, False, True]


def test_a_node_is_read_with_the_options_of_the_clients_that_reached_it():
    failover = {"name": "failover", "pinned": False, "endpoints": ENDPOINTS, "options": {"local": False}}
    specs = convergence.replica_specs([failover, {**ONLY_N1[0], "options": {"local": True}}], ENDPOINTS)
    assert [spec["options"]["local"] for spec in specs] == [True, False, False]


@pytest.fixture
def queued(run, tmp_path, monkeypatch):
    """A function that loads one entry point, whose reads return what `deliver` makes of the additions."""
    monkeypatch.setattr(convergence, "PAUSE_S", 0.01)
    monkeypatch.setattr(convergence, "QUIET_S", 0.01)

    def call(deliver, timeout_s=60.0, **keys):
        added, reads = defaultdict(list), Counter[str]()

        class Shop(Client):
            def apply(self, f: str, key: str, value: Any) -> Completion:
                if f == "add":
                    added[key].append(value)
                    return Completion("ok", value, None, self.node)
                reads[key] += 1
                return Completion("ok", deliver(added[key], reads[key]), None, self.node)

        records = run(
            Shop, workload="set", promise="eventual", replicas={"n1": "192.0.2.1"}, clients=ONLY_N1, keys=1,
            mix={"add": 1}, duration_s=0.05, final_read_timeout_s=timeout_s, **keys,
        )  # fmt: skip
        operations = read_history(tmp_path / "history.observer1-0.jsonl")
        return check("set", operations, "eventual"), "still_arriving" in records.summary["final_read"]

    return call


def test_a_single_entry_point_is_read_until_it_has_every_acknowledged_element(queued):
    result, arriving = queued(lambda added, reads: added[: reads - 1])
    assert (result.verdict, arriving) == ("pass", False)


def test_a_duplicate_that_arrives_after_everything_else_is_seen(queued):
    result, _arriving = queued(lambda added, reads: added + added[:1] * (reads > 1))
    assert list(result.kinds) == ["duplicate"]


def test_an_element_that_never_arrives_is_lost(queued):
    result, arriving = queued(lambda added, _reads: added[1:], timeout_s=0.3)
    assert (list(result.kinds), arriving) == (["lost"], False)


def test_a_node_that_answers_does_not_get_the_time_of_a_recovery_step_to_catch_up(queued):
    result, _arriving = queued(lambda added, _reads: added[1:], timeout_s=3600.3, step_s=3600)
    assert list(result.kinds) == ["lost"]


def test_elements_that_arrive_until_the_timeout_are_reported_as_arriving(queued):
    assert queued(lambda added, reads: added[: 1 + reads % 2], timeout_s=0.3)[1]
