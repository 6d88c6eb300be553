# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The isolation checker names every anomaly, and finds the strongest level that a history allows."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workloads._cycles import LEVELS
from ansible_collections.foundation.testbed.plugins.module_utils.workloads._list_append_check import (
    check_isolation,
)
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.list_append import ListAppend
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.gaps import thinned
from ansible_collections.foundation.testbed.tests.support.isolation_judge import strongest_level
from ansible_collections.foundation.testbed.tests.support.transaction_histories import (
    EXAMPLES,
    Served,
    simulated,
    skewed,
)
from hypothesis import given, settings
from hypothesis import strategies as st


def op(steps: list[Any], start: int, end: int, outcome: str = "ok") -> Operation:
    return Operation(
        "o-0", start, 0, "any", "txn", "r0-1", steps, start, end, start, "n1", outcome, None, "main"
    )


def history(*lines: str) -> list[Operation]:
    """Return transactions from lines such as ``x+1 y=2,3`` or ``x=  0-5 fail``; by default, all overlap."""
    return [_transaction(number, line) for number, line in enumerate(lines)]


def _transaction(number: int, line: str) -> Operation:
    text, _, more = line.partition("  ")
    times, outcome = [*more.split(), "ok"][:2] if more else (f"{number}-99", "ok")
    steps: list[Any] = []
    for name, sign, value in ((word[0], word[1], word[2:]) for word in text.split()):
        elements = [int(element) for element in value.split(",") if element]
        steps.append(["append", name, elements[0]] if sign == "+" else ["r", name, elements])
    start, end = map(int, times.split("-"))
    return op(steps, start, end, outcome)


ANOMALIES = {
    "G0": ("none", ["x+1 y+2", "x+3 y+4", "x=1,3 y=4,2"]),
    "duplicate element": ("none", ["x+1", "x=1,1"]),
    "unknown element": ("none", ["x+1", "x=1,9"]),
    "G1a": ("read uncommitted", ["x+1  0-9 fail", "x=1"]),
    "G1b": ("read uncommitted", ["x+1 x+2", "x=1"]),
    "G1c": ("read uncommitted", ["x+1 y=2", "y+2 x=1"]),
    "G1c, of itself": ("read uncommitted", ["x=1 x+1"]),
    "lost update": ("read committed", ["x= x+1", "x= x+2", "x=1,2"]),
    "lost update, never read": ("read committed", ["x= x+1", "x= x+2"]),
    "lost update, of one that was read": ("read committed", ["x+1", "x+2", "x=1", "x=2"]),
    "G-single": ("read committed", ["x+1 y+2", "x= y=2"]),
    "long fork": ("read committed", ["x+1", "y+2", "x=1 y=", "x= y=2"]),
    "internal": ("read committed", ["x+1 x="]),
    "G2": ("snapshot isolation", ["x= y= x+1", "x= y= y+2", "x=1 y=2"]),
    "G0-realtime": ("serializable", ["x+1  0-1", "x+2  2-3", "x=2,1"]),
    "G1c-realtime": ("serializable", ["x=1  0-1", "x+1  2-3"]),
    "G-single-realtime": ("serializable", ["x+1  0-1", "x=  2-3", "x=1"]),
    "G2-realtime": ("serializable", ["y+1  0-1", "x=  2-5", "x+2 y=  0-9", "x=2 y=1"]),
}


@pytest.mark.parametrize("name", ANOMALIES)
def test_every_anomaly_is_found_by_its_name(name: str) -> None:
    level, lines = ANOMALIES[name]
    result = check_isolation(history(*lines))
    assert (result.verdict, result.detail.level) == ("fail", level)
    assert result.reason.endswith(f" ({name.partition(',')[0]})"), result.reason
    assert result.anomalies[0].operations
    assert strongest_level(history(*lines)) == level
    assert (check_isolation(history(*lines), gaps=True).verdict == "fail") == (name != "unknown element")
    assert check_isolation(history(*lines), level=level).verdict != "fail"


def test_a_cycle_is_explained_step_by_step() -> None:
    (anomaly,) = check_isolation(history("x+1 y+2", "z+3", "x= y=2", "z=3")).anomalies
    assert anomaly.message == (
        "key r0-1: T1 appended 2 to y, which T2 read; T2 read x without 1, which T1 appended; "
        "so T1 would have to come before itself (G-single)"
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


def small_history(seed: int) -> list[Operation]:
    """Return a few transactions whose steps are mixed, or whose reads are old, and mostly a last read."""
    rng = random.Random(seed)
    lists, past = {"x": [], "y": []}, [{"x": [], "y": []}]  # type: dict[str, list[int]], list[Any]
    reads_first, transactions = rng.random() < 0.3, []
    for number in range(rng.randint(2, 4)):
        steps = [[rng.choice(["append", "r"]), rng.choice("xy"), 10 * number + place] for place in range(3)]
        reads = [["r", "x", 0], ["r", "y", 0], steps[0]]
        transactions.append(reads if reads_first else steps[: rng.randint(1, 3)])
    turns = [number for number, steps in enumerate(transactions) for _ in steps]
    if mixed := rng.random() < 0.5:
        rng.shuffle(turns)
    old, overwrites = rng.choice([0, 0.5]), rng.choice([0, 0, 0.3])
    left = [iter(steps) for steps in transactions]
    views: dict[int, dict[str, list[int]]] = {}
    for number in turns:
        step = next(left[number])
        view = lists if mixed else views.setdefault(number, rng.choice(past) if rng.random() < old else lists)
        f, name, element = step
        if f == "append":
            base = rng.choice(past)[name] if rng.random() < overwrites else lists[name]
            lists = {**lists, name: [*base, element]}
            views[number] = {**view, name: [*view[name], element]}
            past.append(lists)
        else:
            step[2] = view[name]
    done = []
    for steps in transactions:
        start = rng.randrange(20)
        outcome = rng.choice(["ok"] * 8 + ["info", "fail"])
        done.append(op(steps, start, start + rng.choice([1, 5, 20]), outcome))
    last = [["r", name, content] for name, content in lists.items()]
    return [*done, op(last, 50, 51)] if rng.random() < 0.8 else done


@settings(max_examples=EXAMPLES)
@given(st.integers(0, 2**40))
def test_agrees_with_a_judge_that_tries_every_order(seed: int) -> None:
    operations = small_history(seed)
    assert check_isolation(operations).detail.level == strongest_level(operations)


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
        answer = []
        for f, name, value in steps:
            if self.level in ("snapshot isolation", "read committed"):
                yield
            seen = own.get(name, (states[-1] if self.level == "read committed" else start)[name])
            if f == "append":
                own[name] = [*seen, value]
            answer.append([f, name, seen if f == "r" else value])
        if self.level == "snapshot isolation" and any(states[-1][name] != start[name] for name in appends):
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
    assert result.detail.level == level, result.reason


@given(st.integers(0, 2**40), st.sampled_from(LEVELS[1:]), st.sampled_from([0.0, 0.1, 0.5]))
def test_a_store_that_keeps_its_promise_always_passes(seed: int, level: str, lost: float) -> None:
    """Also with wrong clocks, if their error is given. Missing operations at most leave it undecided."""
    operations = simulated(ListAppend(0, 1), Store(level).serve, seed, operations=60, lost=lost)
    assert check_isolation(operations, level=level).verdict == "pass"
    assert check_isolation(skewed(operations, 10**6, seed), 10**6, level=level).verdict == "pass"
    assert check_isolation(thinned(operations, seed), gaps=True, level=level).verdict != "fail"
