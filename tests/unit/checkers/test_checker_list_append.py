# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The isolation checker names every anomaly, and finds the strongest level that a history allows."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.list_append import ListAppend
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.cycles import LEVELS
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.list_append import (
    check_isolation,
)
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from ansible_collections.foundation.testbed.tests.support.isolation_judge import strongest_level
from ansible_collections.foundation.testbed.tests.support.list_histories import ANOMALIES, history
from ansible_collections.foundation.testbed.tests.support.transaction_histories import (
    Served,
    simulated,
    skewed,
)
from hypothesis import given
from hypothesis import strategies as st


@pytest.mark.parametrize("name", ANOMALIES)
def test_every_anomaly_is_found_by_its_name(name: str) -> None:
    level, lines = ANOMALIES[name]
    result = check_isolation(history(*lines))
    assert (result.verdict, result.detail.reached) == ("fail", level)
    assert result.reason.endswith(f" (1 {name.partition(',')[0]})"), result.reason
    assert result.anomalies[0].operations
    assert strongest_level(history(*lines)) == level
    assert (check_isolation(history(*lines), gaps=True).verdict == "fail") == (name != "unknown element")
    assert check_isolation(history(*lines), level=level).verdict != "fail"


def test_a_cycle_is_explained_step_by_step() -> None:
    (anomaly,) = check_isolation(history("x+1 y+2", "z+3", "x= y=2", "z=3")).anomalies
    assert anomaly.message == (
        "key r0-1: T1 appended 2 to y, which T2 read; T2 read x without 1, which T1 appended; "
        "so T1 would have to come before itself (1 G-single)"
    )
    assert [one.value for one in anomaly.operations] == [
        "T1: append 1 to x, append 2 to y",
        "T2: read x = [], read y = [2]",
    ]


def test_a_system_may_promise_less() -> None:
    class Weaker(ListAppend):
        level = "snapshot isolation"

    skew, fork = (history(*ANOMALIES[name][1]) for name in ("G2", "long fork"))
    (strict,), (weaker,) = ListAppend.checkers().values(), Weaker.checkers().values()
    assert [strict(skew).verdict, weaker(skew).verdict, weaker(fork).verdict] == ["fail", "pass", "fail"]


def test_only_answers_prove_anything() -> None:
    assert check_isolation(history("x+1  0-9 info", "x=  10-11", "x=1  12-13")).verdict == "pass"
    assert check_isolation(history("x+1  0-9 info", "x=1  10-11", "x=  12-13")).verdict == "fail"
    assert check_isolation(history("x+1", "x=")).verdict == "unknown"


def test_clocks_that_differ_prove_nothing_about_order() -> None:
    stale = history("x+1  0-10", "x=  15-20", "x=1")
    assert check_isolation(stale, clock_error_ns=2).verdict == "fail"
    assert check_isolation(stale, clock_error_ns=3).verdict == "pass"


class Store:
    """A store whose transactions have one isolation level."""

    def __init__(self, level: str) -> None:
        self.level = level
        self.states: dict[str, list[dict[str, list[int]]]] = {}
        """All states of each group of lists, the current one last."""
        self.locks: dict[tuple[str, str], object] = {}

    def serve(self, f: str, key: str, steps: list[Any]) -> Served:
        states = self.states.setdefault(key, [{"x": [], "y": [], "z": []}])
        if self.level == "read uncommitted":
            return (yield from self.uncommitted(key, steps, states))
        appends = {name for f, name, _ in steps if f == "append"}
        start = states[-5:][0] if self.level == "serializable" and not appends else states[-1]
        own: dict[str, list[int]] = {}
        answer, bases = [], {}
        for f, name, value in steps:
            if self.level in ("snapshot isolation", "read committed"):
                yield
            seen = own.get(name, (states[-1] if self.level == "read committed" else start)[name])
            if f == "append":
                bases.setdefault(name, seen)
                own[name] = [*seen, value]
            answer.append([f, name, seen if f == "r" else value])
        if any(states[-1][name] != base for name, base in bases.items()):
            return "fail", steps
        states.append({**states[-1], **own})
        return "ok", answer

    def uncommitted(self, key: str, steps: list[Any], states: list[dict[str, list[int]]]) -> Served:
        """Write at once, under locks; undo that if another transaction has a lock."""
        answer, mine, lists = [], object(), states[-1]
        for f, name, value in steps:
            yield
            if f == "append" and self.locks.setdefault((key, name), mine) is not mine:
                answer = []
                break
            lists[name] = [*lists[name], value] if f == "append" else lists[name]
            answer.append([f, name, lists[name] if f == "r" else value])
        for name in [name for (where, name), owner in self.locks.items() if owner is mine and where == key]:
            del self.locks[key, name]
            elements = {value for f, where, value in steps if (f, where) == ("append", name)}
            lists[name] = [e for e in lists[name] if answer or e not in elements]
        return ("ok", answer) if answer else ("fail", steps)


@pytest.mark.parametrize("level", LEVELS[1:])
def test_a_store_is_recognized_by_its_anomalies(level: str) -> None:
    result = check_isolation(simulated(ListAppend(0, 1), Store(level).serve, 1, operations=1000))
    assert result.detail.reached == level, result.reason


@given(st.integers(0, 2**40), st.sampled_from(LEVELS[1:]), st.sampled_from([0.0, 0.1, 0.5]))
def test_a_store_that_keeps_its_promise_always_passes(seed: int, level: str, lost: float) -> None:
    """Also with wrong clocks, if their error is given. Missing operations at most leave it undecided."""
    operations = simulated(ListAppend(0, 1), Store(level).serve, seed, operations=60, lost=lost)
    assert check_isolation(operations, level=level).verdict == "pass"
    assert check_isolation(skewed(operations, 10**6, seed), 10**6, level=level).verdict == "pass"
    assert check_isolation(thinned(operations, seed), gaps=True, level=level).verdict != "fail"
