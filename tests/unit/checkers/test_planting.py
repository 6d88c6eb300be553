# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A planted violation is one: a judge that tries every order of a tiny history agrees."""

from __future__ import annotations

import random
from collections.abc import Iterator
from itertools import chain

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.workload import (
    Refusal,
    Workload,
    workload_class,
)
from ansible_collections.foundation.testbed.plugins.module_utils.workloads.register import Register
from ansible_collections.foundation.testbed.plugins.plugin_utils.checkers.planting import (
    VIOLATIONS,
    Planter,
    Replay,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.history import Operation
from ansible_collections.foundation.testbed.tests.support.synthetic_histories import (
    Partition,
    partitioned_history,
)
from ansible_collections.foundation.testbed.tests.support.tiny_histories import COUNT, has_order, history

NAMES = ["register", "set", "queue", "counter", "bank", "registry", "list_append"]


def history_of(workload: type[Workload], rng: random.Random, overlap_s: float) -> list[Operation]:
    """Return what a correct system answers to seven requests and a final read, one every 50 ms."""
    client, state, rows = workload(0, 1), workload.initial, []
    for number in range(8):
        f = workload.final_read if number == 7 else rng.choice(list(workload.mix))
        f, value = (client.prepare_final if number == 7 else client.prepare)(number, f, "r0-1", "any")
        state, answer = workload.serve(state, f, value)
        outcome = answer if isinstance(answer, Refusal) else "ok"
        value = (answer.value or value) if outcome == answer else answer
        client.observe(f, "r0-1", value, outcome)
        if overlap_s and rng.random() < 0.1:
            outcome = "info"
        begin_s, end_s = (number / 20 + side * (0.001 + rng.random() * overlap_s) for side in (-1, 1))
        rows.append((f, value, begin_s, end_s, outcome))
    return history(*rows)


def planted(name: str, seed: int, overlap_s: float) -> Iterator[tuple[bool, bool]]:
    """For each type of violation that an answer shows, yield whether it is one and whether it is noticed."""
    workload = workload_class(name, "foundation")
    operations = history_of(workload, random.Random(seed), overlap_s)
    unchanged, planter = Replay(workload, operations).history, Planter(workload, operations, seed=seed)
    assert has_order(unchanged, workload.serve, workload.initial) and not planter.is_wrong(unchanged)
    for changed in chain.from_iterable(map(planter.plant, VIOLATIONS.values())):
        if changed != unchanged:
            yield not has_order(changed, workload.serve, workload.initial), planter.is_wrong(changed)


@pytest.mark.parametrize("name", NAMES)
def test_every_answer_that_a_planted_violation_changes_is_wrong_and_noticed(name: str) -> None:
    changes = [pair for seed in range(COUNT // 3) for pair in planted(name, seed, overlap_s=0)]
    assert set(changes) == {(True, True)} and len(changes) > COUNT


@pytest.mark.parametrize("name", NAMES)
def test_among_requests_that_overlap_only_real_violations_are_noticed(name: str) -> None:
    changes = {pair for seed in range(COUNT // 3) for pair in planted(name, seed, overlap_s=0.1)}
    assert (True, True) in changes and (False, True) not in changes


def test_the_recorded_answers_of_a_register_stay_as_they_are() -> None:
    operations = partitioned_history(Partition(200, keys=3, duration_s=5, cut_s=1, heal_s=3))
    for key in {one.key for one in operations}:
        own = [one for one in operations if one.key == key]
        replay = Replay(Register, own)
        assert sorted(replay.history, key=lambda one: one.op) == sorted(own, key=lambda one: one.op)
        assert len(replay.states) > 100


def test_the_register_workload_shows_nine_of_ten_lost_writes() -> None:
    operations = partitioned_history(Partition(200, keys=10, duration_s=10, cut_s=3, heal_s=6))
    planter = Planter(Register, operations)
    lost = [planter.plant(VIOLATIONS["one lost write"]) for _ in range(100)]
    assert sum(any(map(planter.is_wrong, histories)) for histories in lost) >= 90
