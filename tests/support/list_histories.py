# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tiny histories of transactions on lists: one for each anomaly, and random ones."""

from __future__ import annotations

import random
from typing import Any

from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation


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
    "incompatible order": ("read uncommitted", ["x+1", "x+2", "x=1", "x=2"]),
    "lost update": ("read committed", ["x= x+1", "x= x+2", "x=1,2"]),
    "lost update, never read": ("read committed", ["x= x+1", "x= x+2"]),
    "G-single": ("read committed", ["x+1 y+2", "x= y=2"]),
    "long fork": ("read committed", ["x+1", "y+2", "x=1 y=", "x= y=2"]),
    "G-nonadjacent": ("read committed", ["x+1", "y+2", "w+3", "x=1 y=", "y=2 w=", "w=3 x="]),
    "internal": ("read committed", ["x+1 x="]),
    "G2": ("snapshot isolation", ["x= y= x+1", "x= y= y+2", "x=1 y=2"]),
    "G0-realtime": ("serializable", ["x+1  0-1", "x+2  2-3", "x=2,1"]),
    "G1c-realtime": ("serializable", ["x=1  0-1", "x+1  2-3"]),
    "G-single-realtime": ("serializable", ["x+1  0-1", "x=  2-3", "x=1"]),
    "G2-realtime": ("serializable", ["y+1  0-1", "x=  2-5", "x+2 y=  0-9", "x=2 y=1"]),
}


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
