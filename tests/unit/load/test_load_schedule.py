# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import itertools
from collections import Counter

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import (
    Operations,
    intended_times,
    next_active_s,
    total,
)
from hypothesis import example, given, settings
from hypothesis import strategies as st
from load_support import make_program

points = st.lists(st.tuples(st.floats(0.05, 2.0), st.floats(0, 500)), min_size=1, max_size=5)


def _levels(first, stages):
    levels = [[0.0, first]]
    for for_s, level in stages:
        levels.append([levels[-1][0] + for_s, level])
    return levels


levels_of_a_load = st.builds(_levels, st.floats(0, 500), points)


def _operations(count=1000, **changes):
    operations = Operations(make_program(**changes))
    return [operations.draw(number) for number in range(count)]


@settings(max_examples=60, deadline=None)
@given(levels_of_a_load)
@example([[0, 1], [1, 0], [2, 1]])  # an operation is due just when the rate is 0
def test_every_operation_of_the_declared_rate_is_due_once_and_in_order(levels):
    times = list(intended_times(make_program(levels=levels)))
    assert times == sorted(times)
    assert all(0 <= each <= levels[-1][0] * 1e9 for each in times)
    assert abs(len(times) - total(levels)) <= 1


@settings(max_examples=60, deadline=None)
@given(levels_of_a_load, st.integers(2, 5))
def test_several_generators_send_when_a_single_one_would(levels, generators):
    parts = [
        intended_times(make_program(levels=levels, index=index, generators=generators))
        for index in range(generators)
    ]
    assert sorted(time for part in parts for time in part) == list(
        intended_times(make_program(levels=levels))
    )


def test_a_constant_rate_has_equal_gaps():
    times = list(intended_times(make_program(rate_per_s=100.0)))
    assert {round((after - before) / 1e6) for before, after in itertools.pairwise(times)} == {10}


def test_a_ramp_sends_ever_faster():
    times = list(intended_times(make_program(levels=[[0, 0], [10, 100]])))
    assert len(times) == 500
    assert sum(time < 5e9 for time in times) == 125


@pytest.mark.parametrize(
    ("user", "now_s", "active_s"),
    [
        (0, 0.0, 0.0),
        (4, 0.0, 4.0),
        (4, 7.0, 7.0),
        (9, 9.5, 9.5),
        (9, 15.0, None),
        (4, 16.0, None),
        (2, 16.0, 16.0),
    ],
)
def test_a_user_is_active_while_the_load_has_more_users_than_its_number(user, now_s, active_s):
    assert next_active_s([[0, 0], [10, 10], [15, 3], [20, 3]], user, now_s) == active_s


def test_another_seed_gives_other_operations():
    assert _operations(seed=1) == _operations(seed=1) != _operations(seed=2)


def test_a_key_is_replaced_after_its_operations():
    for op in _operations(keys=3, operations_per_key=10):
        generation, slot = op.key[1:].split("-")
        assert int(generation) == op.number // 30
        assert 0 <= int(slot) < 3


def test_clients_and_operations_follow_their_weights():
    ops = _operations(8000)
    clients, fs = Counter(op.client for op in ops), Counter(op.f for op in ops)
    assert 0.70 < clients["failover"] / len(ops) < 0.80
    assert 0.45 < fs["read"] / len(ops) < 0.55
    assert 0.25 < fs["write"] / len(ops) < 0.35


def test_a_weight_of_zero_is_never_drawn():
    assert {op.f for op in _operations(mix={"read": 1.0, "write": 0.0})} == {"read"}


@pytest.mark.parametrize("changes", [{"mix": {}}, {"clients": []}])
def test_a_program_without_a_weight_is_refused(changes):
    with pytest.raises(ValueError, match=next(iter(changes))):
        Operations(make_program(**changes))
