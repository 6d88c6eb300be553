# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checker of agents accepts correct histories and finds every kind of violation."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.roles.mabeam.workloads._agents import check_agents
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import KEPT_S
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from hypothesis import given
from hypothesis import strategies as st


def op(f: str, value: Any, start: float, end: float, outcome: str = "ok", key: str = "g") -> Operation:
    """Return an operation by a client of its own; times in seconds."""
    times, number = (int(start * 1e9), int(end * 1e9)), int(start * 1000)
    return Operation("o", number, number, "any", f, key, value, *times, times[0], "n1", outcome, None, "main")


def seen(start: float, state: str, *done: int) -> Operation:
    return op("monitor", {"state": state, "done": list(done)}, start, start + 1)


def shared(state: str = "allocated", **shares: int) -> Operation:
    return op("shares", {"state": state, "capacity": 10, "shares": shares}, 4, 5)


def step(slot: int, start: float, outcome: str = "ok") -> Operation:
    return op("step", [slot, 7], start, start + 1, outcome)


GROUP = op("coordinate", ["a", "b"], 0, 1)
SHARING = op("allocate", ["p", "priority", {"a": 8, "b": 8}], 0, 1)
GOOD = {
    "completed": [GROUP, step(0, 2), step(1, 2), seen(4, "active", 1, 1), seen(6, "completed", 1, 1)],
    "a step in doubt": [GROUP, step(0, 2, "info"), seen(4, "active", 0, 0), seen(6, "active", 1, 0)],
    "expired": [GROUP, seen(4, "expired", 0, 0), step(0, 6, "fail")],
    "read while it was created": [GROUP, op("monitor", None, 0.5, 1.5)],
    "shared": [SHARING, shared(a=8, b=2)],
    "not shared yet": [SHARING, shared("requested")],
    "a read without an answer": [GROUP, op("monitor", None, 4, 5, "fail"), seen(6, "initiated", 0, 0)],
    "an agent after an hour": [op("register", "7", 0, 1), op("detect", None, KEPT_S, KEPT_S + 1)],
}  # fmt: skip
BAD = {
    "group lost": [GROUP, op("monitor", None, 4, 5)],
    "agent lost": [op("register", "7", 0, 1), op("detect", "7", 2, 3), op("detect", None, 4, 5)],
    "allocation lost": [SHARING, op("shares", None, 4, 5)],
    "step lost": [GROUP, step(0, 2), seen(4, "active", 0, 0)],
    "step invented": [GROUP, seen(4, "active", 1, 0), step(0, 6, "info")],
    "completed too early": [GROUP, step(0, 2), seen(4, "completed", 1, 0)],
    "opened again": [GROUP, seen(4, "expired", 0, 0), seen(6, "active", 0, 0)],
    "a step after the end": [GROUP, seen(4, "expired", 0, 0), step(0, 6)],
    "more than there is": [SHARING, shared(a=8, b=8)],
    "more than wanted": [SHARING, shared(a=9, b=1)],
    "nothing for one": [SHARING, shared(a=8)],
    "nothing for anyone": [SHARING, shared()],
}


@pytest.mark.parametrize("history", GOOD.values(), ids=GOOD)
def test_agents_that_are_coordinated_pass(history: list[Operation]) -> None:
    result = check_agents(history)
    assert (result.name, result.verdict, result.reason) == ("agents-coordinated", "pass", "")


@pytest.mark.parametrize("name", BAD)
def test_a_broken_promise_is_found_unless_missing_operations_explain_it(name: str) -> None:
    result = check_agents(BAD[name])
    assert result.verdict == "fail" and result.detail.failed_keys == ["g"]
    assert result.anomalies[0].operations and result.reason
    assert (check_agents(BAD[name], gaps=True).verdict == "fail") != (name == "step invented")


def test_without_a_read_nothing_is_decided() -> None:
    assert check_agents([GROUP, step(0, 2)]).verdict == "unknown"


def simulated(seed: int) -> list[Operation]:
    """Simulate a correct group: each request takes effect at some instant between its start and its end."""
    rng = random.Random(seed)
    size = rng.randint(2, 4)
    history, acts, done = [op("coordinate", ["a"] * size, 0, 1)], [], [0] * size
    for _ in range(rng.randint(1, 20)):
        start = rng.uniform(2, 20)
        end = start + rng.uniform(0.01, 5)
        acts.append((rng.uniform(start, end), start, end, rng.choice(["step", "monitor"])))
    expires, ended = rng.uniform(5, 30), ""
    for at, start, end, f in sorted(acts):
        ended = ended or ("completed" if all(done) else "expired" if at > expires else "")
        if f == "monitor":
            history.append(op(f, {"state": ended or "active", "done": list(done)}, start, end))
            continue
        slot, reached = rng.randrange(size), rng.random() < 0.8
        if reached and not ended:
            done[slot] = 1
        answered = reached and rng.random() < 0.8
        outcome = "info" if not answered else "fail" if ended else "ok"
        history.append(op(f, [slot, 7], start, end, outcome))
    return sorted(history, key=lambda one: one.invoke_ns)


@given(st.integers(0, 10**6))
def test_a_correct_group_always_passes_also_with_operations_missing(seed: int) -> None:
    history = simulated(seed)
    assert check_agents(history).verdict != "fail", check_agents(history).reason
    assert check_agents(thinned(history, seed), gaps=True).verdict != "fail"
