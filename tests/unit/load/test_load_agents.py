# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The workload of agents against the real service on an in-process etcd, from requests to verdicts."""

from __future__ import annotations

import json
from collections import Counter

import pytest
from ansible_collections.foundation.testbed.roles.mabeam.workloads._agents import check_agents
from ansible_collections.foundation.testbed.roles.mabeam.workloads.agents import POOLS, Agents
from load_on_mabeam import history_of, mabeam


@pytest.mark.slow
def test_agents_do_their_work_and_share_their_pools():
    history = history_of(Agents, count=300)
    result = check_agents(history)
    assert result.verdict == "pass", result
    assert {one.f for one in history} == {*Agents.mix, "register", "beat", "pool", "shares"}
    assert {one.outcome for one in history} == {"ok"}
    last = {one.key: one.value["state"] for one in history if one.f in ("monitor", "shares")}
    assert {"completed", "released"} <= set(last.values())


@pytest.mark.slow
def test_requests_with_an_unknown_outcome_are_no_violation():
    history = history_of(Agents, share=0.3, count=300)
    assert {("coordinate", "info"), ("step", "info")} <= {(one.f, one.outcome) for one in history}
    assert check_agents(history).verdict == "pass", check_agents(history)


def test_a_load_sends_what_the_mix_wants():
    """Apart from the first registrations, and releases once all pools are in use."""
    workload, sent = Agents(0, 1), Counter()
    answers = {"register": "7", "beat": []}
    for number in range(200):
        f, key, value = workload.choose(number, ("coordinate", "allocate")[number % 2], "r0-1", "any")
        workload.observe(f, key, answers.get(f, value), "ok")
        sent[f] += 1
    assert sent["coordinate"] == 94 and sent["register"] == 12
    assert sent["pool"] == POOLS and sent["allocate"] - sent["release"] == POOLS


def problem(kind):
    return json.dumps({"type": f"urn:foundation:problem:{kind}"})


@pytest.mark.parametrize(
    ("f", "status", "text", "expected"),
    [
        ("release", 204, "", ("ok", [0, 1], None)),
        ("monitor", 404, problem("not-found"), ("ok", None, None)),
        ("detect", 200, "{}", ("fail", [0, 1], "bad-answer")),
        ("beat", 404, problem("lease-not-found"), ("fail", [0, 1], "lease-not-found")),
        ("step", 409, problem("superseded"), ("fail", [0, 1], "superseded")),
        ("step", 504, problem("indeterminate"), ("info", [0, 1], "indeterminate")),
        ("coordinate", 404, problem("unknown-agents"), ("fail", [0, 1], "unknown-agents")),
    ],
)
def test_an_answer_is_what_it_says(f, status, text, expected):
    assert mabeam.answer_of(f, [0, 1], status, text, "n1", "run/x") == (*expected, "n1")
