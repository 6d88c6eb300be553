# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After the faults, each node owes what the nodes of its present role did before them."""

from __future__ import annotations

from collections import defaultdict

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load import probes
from ansible_collections.foundation.testbed.plugins.module_utils.load.aftermath import Aftermath
from ansible_collections.foundation.testbed.plugins.module_utils.load.duties import Habits, duties
from ansible_collections.foundation.testbed.plugins.module_utils.workload import workload_class
from hypothesis import given
from hypothesis import strategies as st
from load_fake_client import Client, Completion
from load_support import ENDPOINTS

LEADER = [{"name": "leader", "pinned": False, "follows_leader": True, "endpoints": ENDPOINTS, "weight": 1}]
PROBES = {"nodes": ENDPOINTS, "first_fault_s": 60, "from_s": 0, "wait_s": 0}
WELL = {"n1": "leads", "n2": "follows", "n3": "follows"}
STANDBYS = {"n1": "leads", "n2": "silent", "n3": "silent"}


@pytest.fixture
def probed(run, monkeypatch):
    """A function that returns the probes of a store whose nodes behave one way before and another after."""

    def call(before, after, name="set", **changes):
        workload, ways = workload_class(name, "etcd"), dict(before)
        states, probe = defaultdict(lambda: workload.initial), Aftermath._await_recovery

        class Node(Client):
            def apply(self, f, key, value):
                way = ways[self.node]
                if way == "raises":
                    raise OSError
                if f == "leader":
                    return Completion("ok", way in ("leads", "refuses"), None, self.node)
                state, answer = workload.serve(workload.initial if way == "stuck" else states[key], f, value)
                if way == "silent" or (
                    way != "leads" and f not in workload.read_only and "'r'" not in str(value)
                ):
                    return Completion("fail", value, "status 503", self.node)
                if way == "leads":
                    states[key] = state
                return Completion("ok", answer, None, self.node)

        async def after_the_faults(self, *arguments):
            await self._learning
            ways.update(after)
            return await probe(self, *arguments)

        monkeypatch.setattr(Aftermath, "_await_recovery", after_the_faults)
        changes = {"mix": workload.mix, "clients": [{**LEADER[0], "options": {}}], **changes}
        records = run(Node, workload=name, recovery=PROBES, **changes)
        assert not any("probe" in event["key"] for event in records.events)
        found = records.summary["recovery"]
        return found["write"] and found["write"]["accepted"], [
            each["state"] for each in found["nodes"].values()
        ]

    return call


@pytest.mark.parametrize("name", ["set", "register", "counter", "bank", "list_append", "rw_register"])
def test_a_correct_store_recovers_and_a_stuck_replica_is_behind(probed, name):
    assert probed(WELL, {"n3": "stuck"}, name) == (True, ["recovered", "recovered", "behind"])


@pytest.mark.parametrize("way", ["silent", "raises"])
def test_a_replica_that_stops_answering_is_silent(probed, way):
    assert probed(WELL, {"n2": way}) == (True, ["recovered", "silent", "recovered"])


def test_a_replica_that_fails_even_to_tell_its_role_is_silent_beside_a_witness(probed):
    assert probed({**WELL, "n3": "silent"}, {"n2": "raises"}) == (True, ["recovered", "silent", "unread"])


def test_writes_that_every_node_refuses_are_not_accepted(probed):
    assert probed(WELL, {"n1": "refuses"})[0] is False


def test_a_deposed_primary_that_is_now_a_silent_standby_is_not_blamed(probed):
    assert probed(STANDBYS, {"n1": "silent", "n2": "leads"}) == (True, ["unread", "recovered", "unread"])


def test_no_write_is_sent_if_the_load_wrote_nothing(probed, monkeypatch):
    monkeypatch.setattr(probes, "LEARNING_S", 0.1)
    assert probed(WELL, {"n1": "refuses"}, mix={"elements": 1}) == (None, ["recovered"] * 3)


def test_a_promise_that_allows_stale_reads_for_ever_does_not_demand_catching_up(probed):
    assert probed(WELL, {"n3": "stuck"}, "list_append", promise="serializable") == (True, ["recovered"] * 3)


ROLES = st.sampled_from([True, False, None])


@given(st.lists(st.builds(Habits, ROLES, st.booleans(), st.just(False)), min_size=1, max_size=5), ROLES)
def test_a_node_owes_reads_if_all_nodes_served_them_and_never_if_none_of_its_role_did(habits, role):
    before = {f"n{number}": each for number, each in enumerate(habits)}
    peers = [each.serves for each in habits if each.role == role]
    owed = duties(before, "n0", role)
    assert owed.serves or not all(each.serves for each in habits)
    assert not (owed.serves and peers and not any(peers))
