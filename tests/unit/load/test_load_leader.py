# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Clients with `to: leader` follow the nodes that claim to lead, and read at the end only from a sole one."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load import leader
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import Numbers, Outcome
from ansible_collections.foundation.testbed.plugins.module_utils.load.final import failover_spec
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.tests.support.own_files import compile_scenario, write_system


def writes(monkeypatch, *phases, final=False):
    """Return where three writes go, or their errors, after the claims of each phase; None is no answer."""
    monkeypatch.setattr(leader, "ASK_EVERY_S", 0)
    monkeypatch.setattr(leader, "WAIT_S", 0)
    claims = dict.fromkeys("abc")

    class Client:
        def __init__(self, endpoints, _timeout_s, _options):
            (self.node,) = endpoints

        async def invoke(self, _f, _key, _value):
            return Outcome(
                "fail" if claims[self.node] is None else "ok", claims[self.node], "down", self.node
            )

    async def run():
        spec, sent = {"name": "leader", "endpoints": claims}, []
        group = leader.LeaderGroup(SimpleNamespace(Client=Client), spec, 1, Numbers({"generator": "g"}))
        if final:
            group.end_load()
        for phase in phases:
            claims.update(zip("abc", phase, strict=True))
            await asyncio.sleep(0)
            outcomes = [await slot.client.invoke("write", "k", 1) for slot in group.slots]
            sent.append({each.node or each.error for each in outcomes})
        return sent

    return asyncio.run(run())


def test_clients_follow_a_failover_and_reach_both_sides_of_a_split_brain(monkeypatch):
    sent = writes(monkeypatch, (1, 0, 0), (None, 0, 0), (1, 0, 1), (0, 0, 1))
    assert sent == [{"a"}, {"no leader"}, {"a", "c"}, {"c"}]


def test_the_final_read_waits_until_a_deposed_leader_has_stepped_down(monkeypatch):
    assert writes(monkeypatch, (1, 0, 1), (None, 0, 1), final=True) == [{"several leaders"}, {"c"}]


def test_a_client_that_cannot_ask_for_the_leader_says_why(monkeypatch):
    assert writes(monkeypatch, (None,) * 3) == [{"no node answers the operation leader: down"}]


def test_text_is_no_claim(monkeypatch):
    assert writes(monkeypatch, ("false", "OFF", True)) == [{"c"}]


def groups(*targets, cluster=None, **system):
    write_system(client={"type": "program", "command": "x"}, **system)
    clients = {"clients": [{"to": to} for to in targets]} if targets else {}
    return compile_scenario(cluster, workload={"rate": 10, **clients}).data["load"][0]["clients"]


def test_the_final_read_prefers_the_leader(project):
    assert failover_spec(groups("each", "any", "leader", states=["leader"]), False)["name"] == "leader"


def test_a_system_can_send_to_its_leader_unless_the_scenario_names_clients(project):
    system = {"states": ["leader"], "send_to": "leader"}
    assert [each["name"] for each in (*groups(**system), *groups("n1", **system))] == ["leader", "n1"]


def test_a_system_without_a_leader_is_refused(project):
    with pytest.raises(InputError, match=r"clients\[0\].to: given 'leader'.*needs `states"):
        groups("leader")


def test_a_node_that_is_named_leader_keeps_its_clients(project):
    assert groups("leader", cluster={"nodes": [{"name": "leader"}]}, states=["leader"])[0]["pinned"]
