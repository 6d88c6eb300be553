# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plant an anomaly at the end of a correct random history, and see what the checker calls it."""

from __future__ import annotations

import random
from collections.abc import Callable
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Refusal
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.bank import OPENING
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support import list_histories
from ansible_collections.foundation.testbed.tests.support.agreement import check
from ansible_collections.foundation.testbed.tests.support.bank_histories import moved
from ansible_collections.foundation.testbed.tests.support.subjects import SUBJECTS
from ansible_collections.foundation.testbed.tests.support.tiny_histories import history

Rows = list[tuple[Any, ...]]


def _dequeued(state: tuple[int, ...], *last: int) -> Rows:
    return [("enqueue", 8), ("enqueue", 9), *(("dequeue", one) for one in (*state, *last, None))]


def _acquired(holder: int | None) -> Rows:
    return [*([] if holder is None else [("release", holder)]), ("acquire", 8)]


ENDINGS: dict[tuple[str, str], Callable[[Any], Rows]] = {
    ("set", "lost"): lambda state: [("add", 9), ("elements", [*state])],
    ("set", "stale"): lambda state: [("add", 9), ("elements", [*state]), ("elements", [*state, 9])],
    ("set", "duplicate"): lambda state: [("add", 9), ("elements", [9, *state, 9])],
    ("set", "unexpected"): lambda state: [("elements", [*state, 9])],
    ("queue", "lost"): lambda state: _dequeued(state, 9),
    ("queue", "duplicate"): lambda state: _dequeued(state, 8, 9, 9),
    ("queue", "unexpected"): lambda state: _dequeued(state, 8, 9, 10),
    ("queue", "reordered"): lambda state: _dequeued(state, 9, 8),
    ("counter", "lost"): lambda state: [("increment", None), ("count", state)],
    ("counter", "stale"): lambda state: [("increment", None), ("count", state), ("count", state + 1)],
    ("counter", "unexpected"): lambda state: [("count", state + 1)],
    ("unique_ids", "duplicate"): lambda state: [("new_id", min(state))],
    ("lock", "double holder"): lambda state: [*_acquired(state), ("acquire", 9)],
    ("lock", "lost"): lambda state: [*_acquired(state), ("release", 8, "not_held")],
    ("lock", "unexpected"): lambda state: [("release", 9)],
    ("bank", "money created"): lambda state: [("balances", {**state, "a": state["a"] + 1})],
    ("bank", "money destroyed"): lambda state: [("balances", {**state, "a": state["a"] - 1})],
    ("bank", "negative balance"): lambda state: [("balances", moved(state, "a", "b", state["a"] + 1))],
    ("bank", "impossible snapshot"): lambda state: [("balances", moved(state, "a", "b", 1))],
}
"""By workload and anomaly: takes a state, and returns operations as (f, value[, outcome])."""
PLANTED = [*ENDINGS, *(("list_append", anomaly) for anomaly in list_histories.ANOMALIES)]


def is_named(name: str, anomaly: str, seed: int) -> bool:
    """Whether the kind that the checker reports is that of the planted anomaly."""
    rng = random.Random(seed)
    operations = _lists(anomaly, rng) if name == "list_append" else _ended(name, anomaly, rng)
    return [one.kind for one in check(name, operations).anomalies] == [anomaly.partition(",")[0]]


def _ended(name: str, anomaly: str, rng: random.Random) -> list[Operation]:
    rows, state = _transfers(rng) if name == "bank" else _requests(name, rng)
    start = [(f, value, at - rng.randrange(3), at + rng.randrange(3)) for at, (f, value) in enumerate(rows)]
    end = [(*row[:2], at, at + 0.5, *row[2:]) for at, row in enumerate(ENDINGS[name, anomaly](state), 20)]
    return history(*start, *end)


def _requests(name: str, rng: random.Random) -> tuple[Rows, Any]:
    subject = SUBJECTS[name]
    rows, state = [], subject.initial
    for number in range(rng.randint(1, 8)):
        f, value = subject.request(rng, number)
        state, answer = subject.step(state, f, value)
        if not isinstance(answer, Refusal):
            rows.append((f, answer))
    return rows, state


def _transfers(rng: random.Random) -> tuple[Rows, Any]:
    rows, state = [("open", OPENING)], OPENING
    for number in range(rng.randint(1, 4)):
        value = [*rng.sample("abc", 2), 1 << number]
        state = moved(state, *value)
        rows += [("transfer", value), ("balances", state)]
    return rows, state


def _lists(anomaly: str, rng: random.Random) -> list[Operation]:
    """Mix the transactions of an anomaly with correct ones on another list."""
    lines = [*list_histories.ANOMALIES[anomaly][1]]
    for at in range(rng.randint(1, 5)):
        lines.append(f"z={','.join(map(str, range(at)))} z+{at}  {at}-{at + rng.randrange(9)}")
    return list_histories.history(*rng.sample(lines, len(lines)))
