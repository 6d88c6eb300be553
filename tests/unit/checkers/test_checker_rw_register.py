# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Transactions on registers: each anomaly has its name, and verdicts agree with trying all orders."""

from __future__ import annotations

import random
from collections import Counter
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.workloads.rw_register import (
    check_registers,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support import list_histories
from ansible_collections.foundation.testbed.tests.support.isolation_judge import allows
from ansible_collections.foundation.testbed.tests.support.tiny_histories import COUNT

ANOMALIES = {
    "unexpected": ("none", ["x+1", "x=9"]),
    "G1a": ("read uncommitted", ["x+1  0-9 fail", "x=1"]),
    "G1b": ("read uncommitted", ["x+1 x+2", "x=1"]),
    "G1c": ("read uncommitted", ["x+1 y=2", "y+2 x=1"]),
    "G1c, of itself": ("read uncommitted", ["x=1 x+1"]),
    "internal": ("read committed", ["x+1 x="]),
    "lost update": ("read committed", ["x+1", "x=1 x+2", "x=1 x+3"]),
    "G-single": ("read committed", ["x+1 y+2", "x= y=2"]),
    "long fork": ("read committed", ["x+1", "y+2", "x=1 y=", "x= y=2"]),
    "G2": ("snapshot isolation", ["x= y= x+1", "x= y= y+2"]),
    "G-single-realtime": ("serializable", ["x+1  0-1", "x=  2-3"]),
    "G0-realtime, of blind writes": ("serializable", ["x+1  0-1", "x+2  2-3", "x=1  4-5"]),
}
LEVELS = ["strict serializable", "serializable", "snapshot isolation"]


def writing(lines: list[str]) -> list[Operation]:
    """Return a history in which each append is a write, and each read is a list of at most one value."""
    return [
        replace(one, value=[["r" if f == "r" else "w", name, item] for f, name, item in one.value])
        for one in list_histories.history(*lines)
    ]


def check(operations: list[Operation], level: str = LEVELS[0]) -> Any:
    def plain(f: str, name: str, item: Any) -> list[Any]:
        return [f, name, next(iter(item), None) if f == "r" else item]

    return check_registers(
        [replace(one, value=[plain(*step) for step in one.value]) for one in operations], level=level
    )


@pytest.mark.parametrize("name", ANOMALIES)
def test_an_anomaly_has_its_name_and_level(name: str) -> None:
    level, lines = ANOMALIES[name]
    result = check(writing(lines))
    assert (result.anomalies[0].kind, result.detail.reached) == (name.partition(",")[0], level)


def random_history(rng: random.Random, names: str, blind: bool) -> list[Operation]:
    """Return a few transactions, each of which runs on the latest state or on an older one."""
    states, lines = [dict.fromkeys(names, "")], []
    for number in range(rng.randint(2, 5)):
        seen, written, words = dict(rng.choice(states[-2:])), {}, []
        for place, name in enumerate(rng.choices(names, k=rng.randint(1, 3))):
            writes = rng.random() < 0.5
            if not (writes and blind):
                words.append(f"{name}={seen[name]}")
            if writes:
                seen[name] = written[name] = str(10 * number + place)
                words.append(f"{name}+{seen[name]}")
        outcome = rng.choice(["ok"] * 8 + ["fail"] + ["info"] * blind)
        states.append(states[-1] | written if outcome == "ok" or rng.random() < 0.3 else states[-1])
        lines.append(
            f"{' '.join(words)}  {9 + number - rng.randrange(3)}-{9 + number + rng.randrange(2)} {outcome}"
        )
    return writing(lines)


@pytest.mark.parametrize(
    ("level", "names", "blind"), [*((level, "xy", False) for level in LEVELS), (LEVELS[0], "x", True)]
)
def test_the_verdict_is_exact_if_reads_or_real_time_order_the_writes(
    level: str, names: str, blind: bool
) -> None:
    verdicts = Counter[bool]()
    for seed in range(3 * COUNT):
        operations = random_history(random.Random(seed), names, blind)
        kept = allows(level, operations)
        assert (check(operations, level).verdict != "fail") == kept, seed
        verdicts[kept] += 1
    assert min(verdicts[True], verdicts[False]) > COUNT // 10


@pytest.mark.parametrize("level", LEVELS)
def test_a_history_with_blind_writes_fails_only_if_it_is_wrong(level: str) -> None:
    for seed in range(3 * COUNT):
        operations = random_history(random.Random(seed), "xy", blind=True)
        assert check(operations, level).verdict != "fail" or not allows(level, operations), seed
