# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How `Lab.fault` is planned, proved and reverted, with mocks of the nodes' agents."""

from __future__ import annotations

import contextlib
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.oci.planned import PlannedContainer
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.hosts import Settings
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.scripting import holder as holding
from ansible_collections.foundation.testbed.plugins.plugin_utils.scripting.planning import plan_fault
from ansible_collections.foundation.testbed.plugins.plugin_utils.scripting.proof import missing_proof
from hypothesis import given
from hypothesis import strategies as st

REPLICA = PlannedContainer(aliases=["api"])
CONTAINERS = {
    "api-1": REPLICA,
    "api-2": REPLICA,
    "db": PlannedContainer(),
    "job": PlannedContainer(is_job=True),
}
NODES = {name: f"10.0.0.{number}" for number, name in enumerate(CONTAINERS, 11)}
CLUSTER = ClusterView("t", NODES, {}, dict.fromkeys(NODES, ("shop",)), {}, {"shop": ["shop.service"]})
CLUSTER = replace(CLUSTER, containers=CONTAINERS, max_down=2)
VALUES = st.recursive(st.none() | st.booleans() | st.integers() | st.text(), st.lists, max_leaves=3)


def plan(kind, *names, lease="1m", down=(), **parameters):
    return plan_fault(kind, names, lease, parameters, CLUSTER, down)


def look(t_s, **values):
    return {"event": "evidence", "t_s": t_s, "present": True, "effective": True, **values}


def test_a_kill_holds_all_replicas_of_a_service_down():
    planned = plan("kill", "api")
    assert planned.down == {"api-1", "api-2"} and planned.programs["api-1"]["hold"]
    assert "hold" not in plan("kill", "db", hold=False).programs["db"]


def test_a_service_among_the_peers_stands_for_its_replicas():
    assert list(plan("partition", "db", peers="api").programs["db"]["blocked"]) == ["api-1", "api-2"]


@pytest.mark.parametrize(
    ("arguments", "keywords", "error"),
    [
        (["kil", "db"], {}, "^kind: given 'kil'.*did you mean 'kill'"),
        (["kill", "job"], {}, "^nodes: given 'job'; allowed: api, api-1, api-2, db"),
        (["kill"], {"max_down": 9}, "^nodes: is required"),
        (["kill", "api", "db"], {}, "^nodes: given 3 nodes down.*`max_down=3`"),
        (["kill", "api"], {"down": ["db"]}, "^nodes: given 3 nodes down"),
        (["kill", "db"], {"action": "pause"}, "^action: given with kill"),
        (["kill", "db"], {"testbed_id": "other"}, "^testbed_id: unknown key"),
        (["kill", "db"], {"lease": "2h"}, "^lease: given '2h'; allowed: at most 1h"),
        (["link", "db"], {"delay": "soon"}, "^delay: given 'soon'"),
        (
            ["partition", "db"],
            {"groups": {"a": ["db"], "b": ["api-1"]}},
            "^nodes: given together with groups",
        ),
    ],
)
def test_bad_input_names_the_argument(arguments, keywords, error):
    with pytest.raises(InputError, match=error):
        plan(*arguments, **keywords)


@given(
    st.sampled_from(["kill", "partition", "link"]) | VALUES,
    st.just("db") | VALUES,
    st.dictionaries(st.sampled_from(["peers", "lease", "max_down", "seed", "hold"]), VALUES),
)
def test_any_arguments_give_a_plan_or_an_input_error(kind, name, keywords):
    with contextlib.suppress(InputError):
        assert plan(kind, name, **keywords).programs


@pytest.mark.parametrize(
    ("entries", "problem"),
    [
        ([], "no evidence"),
        ([look(1, effective=False)], "effect was not observed"),
        ([look(1), look(2, present=False), look(3)], "not in place at 2.0 s"),
        ([look(1), look(9)], "no evidence from 1.0 s to 9.0 s"),
        ([look(1), {"event": "revert"}], "lease ran out"),
        ([look(1), {"event": "reverted"}], "ended early"),
    ],
)
def test_a_fault_needs_evidence_of_its_effect_without_a_gap(entries, problem):
    assert problem in missing_proof(entries, {})


@given(st.dictionaries(st.sampled_from(["t_s", "probes", "packets", "event", "able"]), VALUES))
def test_a_damaged_ledger_raises_nothing(values):
    assert missing_proof([look(1, present=False) | values], {"blocked": {"db": "10.0.0.13"}})


class Agent:
    """Its `answers` replace those of a healthy node, by step."""

    def __init__(self, name):
        self.name, self.settings, self.steps, self.answers = name, Settings("t", systems=["shop"]), [], {}

    def ask(self, task, arguments, _timeout_s=0):
        step = "check" if arguments.get("by_provider") else arguments.get("state", task)
        self.steps.append(step)
        entries = [look(1 + second) for second in range(len(self.steps))]
        return self.answers.get(step, {"faults": [], "entries": entries})


@pytest.fixture
def agents():
    return {name: Agent(name) for name in NODES}


@pytest.fixture
def holder(agents, tmp_path, monkeypatch):
    monkeypatch.setattr(holding, "EFFECT_S", 0)
    monkeypatch.setattr(holding, "GAP_S", 0)
    return holding.Holder(CLUSTER, agents, {"groups": {}, "testbed_state_dir": tmp_path})


def test_no_node_starts_a_fault_that_one_refuses(holder, agents):
    agents["api-2"].answers["check"] = {"failed": True, "msg": "locked\x1b"}
    with pytest.raises(LabError, match=r"api-2: locked $"):
        holder.start("kill", ["api"], "1m", {})
    assert "fault" not in agents["api-1"].steps


@pytest.mark.parametrize(
    "answers", [{"fault": {"failed": True}}, {"ledger": {"entries": []}}, {"ledger": {"entries": 3}}]
)
def test_a_fault_that_fails_on_one_node_is_reverted_on_all(holder, agents, answers):
    agents["api-2"].answers = answers
    with pytest.raises(LabError, match="api-2: "):
        holder.start("kill", ["api"], "1m", {})
    assert "absent" in agents["api-1"].steps and "absent" in agents["api-2"].steps


def test_old_evidence_does_not_prove_the_block(holder, agents):
    agents["db"].answers["ledger"] = {"entries": [look(1)]}
    name = holder.start("kill", ["db"], "1m", {})["name"]
    with pytest.raises(holding.NotProved, match="evidence has stopped"):
        holder.end(name)
    assert "absent" in agents["db"].steps


def test_healing_goes_on_after_a_failed_revert_and_tries_it_again_later(holder, agents):
    for node in ("api-1", "db"):
        holder.start("kill", [node], "1m", {})
    agents["db"].answers["fault_info"] = {"faults": [{"type": "process", "trace": "a ban"}]}
    with pytest.raises(LabError, match="db: a ban is left"):
        holder.heal("1s")
    holder.abandon()
    assert [agents[node].steps.count("absent") for node in ("api-1", "db")] == [1, 2]


def test_a_test_without_a_fault_asks_no_node(holder, agents):
    holder.heal("1s")
    assert not any(agent.steps for agent in agents.values())
