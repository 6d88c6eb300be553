# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A later read of a key lacks something only if an acknowledged write was lost."""

from __future__ import annotations

import json
import random

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal, workload_class
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history

NAMES = ["set", "counter", "register", "ycsb", "list_append", "rw_register", "bank"]
SEEDS = range(150)


def simulate(name, seed, doubt):
    """Return a workload, the history of one key, and all its states; a share `doubt` gets no answer.

    Operations overlap. One without an answer takes effect at once, after all others, or never.
    """
    rng, workload = random.Random(seed), workload_class(name, "etcd")(seed, 1)
    workload.start(1)
    rows, late, states = [], [], [workload.initial]
    for number in range(rng.randint(1, 14)):
        f, _key, value = workload.choose(number, rng.choice(list(workload.mix)), "r0-0", "n1")
        fate = rng.choice(["at once", "late", "never"]) if rng.random() < doubt else "answered"
        state, answer = workload.serve(states[-1], f, value)
        states += [state] * (fate in ("answered", "at once") and state != states[-1])
        late += [(f, value)] * (fate == "late")
        outcome = "info" if fate != "answered" else "fail" if isinstance(answer, Refusal) else "ok"
        value = answer if outcome == "ok" and f in workload.returns_value else value
        workload.observe(f, "r0-0", value, outcome)
        spread = 3 * doubt * rng.random()
        rows += [(f, value, number - spread, number + 0.1 + spread, outcome)] * (outcome != "fail")
    for f, value in late:
        states.append(workload.serve(states[-1], f, value)[0])
    return workload, history(*rows), states


def loss(workload, operations, state):
    writes, expected = json.loads(json.dumps(workload.retention.kept(operations, 0)))
    answer = workload.serve(state, *workload.prepare_final(0, workload.final_read, "r0-0", "n1"))[1]
    return writes and workload.retention.loss(expected, answer)


@pytest.mark.parametrize("name", NAMES)
def test_a_correct_system_loses_nothing_whenever_unanswered_writes_take_effect(name):
    for seed in SEEDS:
        workload, operations, states = simulate(name, seed, doubt=0.4)
        assert not loss(workload, operations, states[-1]), seed


@pytest.mark.parametrize("name", NAMES)
def test_every_earlier_state_of_a_key_is_a_loss(name):
    for seed in SEEDS:
        workload, operations, states = simulate(name, seed, doubt=0)
        assert all(loss(workload, operations, state) for state in states[:-1]), seed


@pytest.mark.parametrize("name", NAMES)
def test_a_key_that_has_vanished_is_a_loss_despite_unanswered_writes(name):
    for seed in SEEDS:
        workload, operations, states = simulate(name, seed, doubt=0.4)
        assert bool(loss(workload, operations, states[0])) == bool(
            workload.retention.kept(operations, 0).writes
        )


def test_a_write_is_not_taken_as_replaced_within_the_error_of_the_clocks():
    retention, writes = (
        workload_class("register", "etcd").retention,
        history(("write", 1, 0, 1), ("write", 2, 2, 3)),
    )
    assert [retention.kept(writes, slack_ns).expected[""] for slack_ns in (0, 10**9)] == [[2], [1, 2]]
