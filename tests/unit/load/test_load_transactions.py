# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The transactional workloads on an in-process etcd, from the load generator to the verdict."""

from __future__ import annotations

import asyncio
import json
import random
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import read_history
from ansible_collections.foundation.testbed.roles.observer.files.client_connection import NoAnswer
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd

etcd = load_client(Path(__file__).parents[3] / "roles/etcd/files/client.py")


@pytest.fixture
def load(run, tmp_path):
    """A function that runs a workload on a new store and returns the history and its verdicts."""

    def call(workload, lost=0.0, changed=lambda body: body):
        store, rng = FakeEtcd(), random.Random(5)

        async def ask(path, body, delay_s):
            await asyncio.sleep(delay_s)
            return await store.ask(path, changed(body), 1.0, writes=True)

        class Client(etcd.Client):
            async def exchange(self, node, method, path, body, until_s):
                fate = rng.random()
                if fate < lost / 2:
                    late = asyncio.ensure_future(ask(path, body, 0.05))
                    late.add_done_callback(lambda done: done.cancelled() or done.exception())
                    raise NoAnswer("timeout")
                answer = await ask(path, body, rng.random() * 0.002)
                if fate < lost:
                    raise NoAnswer("connection-lost")
                return 200, json.dumps(answer)

        own = workload_class(workload, "etcd")
        run(Client, workload=workload, mix=dict(own.mix), rate_per_s=1000.0, operations_per_key=100)
        history = read_history(tmp_path / "history.observer1-0.jsonl")
        return history, [check(history) for check in own.checkers().values()]

    return call


@pytest.mark.parametrize("lost", [0.0, 0.2])
@pytest.mark.parametrize("workload", ["bank", "list_append", "rw_register"])
def test_a_load_on_a_correct_store_passes(load, workload, lost):
    history, (result,) = load(workload, lost)
    assert (result.verdict, result.reason) == ("pass", "")
    outcomes = {(one.f, one.outcome, one.error) for one in history}
    assert {(f, "ok", None) for f in workload_class(workload, "etcd").mix} <= outcomes
    assert "conflict" in {error for _, _, error in outcomes}
    assert ("info" in {outcome for _, outcome, _ in outcomes}) == bool(lost)


@pytest.mark.parametrize("workload", ["bank", "list_append", "rw_register"])
def test_a_store_that_ignores_conditions_is_found(load, workload):
    _, (result,) = load(workload, changed=lambda body: {**body, "compare": []})
    assert result.verdict == "fail"
