# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Intervals, bounds and sequential tests keep the error rates that they state."""

from __future__ import annotations

import math
import random

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.strategy.findings.statistics import (
    SequentialTest,
    Tally,
    chance_of_gap,
    rate_ruled_out,
    runs_to_see,
)
from hypothesis import given
from hypothesis import strategies as st


def at_least(failed, runs, rate):
    return sum(math.comb(runs, k) * rate**k * (1 - rate) ** (runs - k) for k in range(failed, runs + 1))


@given(st.integers(1, 40), st.integers(1, 40))
def test_each_end_of_an_interval_leaves_a_tail_of_2_5_percent(failed, passed):
    low, high = Tally(failed, failed + passed).interval
    assert at_least(failed, failed + passed, low) == pytest.approx(0.025)
    assert at_least(failed + 1, failed + passed, high) == pytest.approx(0.975)


def test_no_runs_allow_any_rate():
    assert Tally().interval == (0, 1)


def test_59_clean_runs_rule_out_5_percent():
    assert rate_ruled_out(59) < 0.05 < rate_ruled_out(58)


@given(st.floats(0.001, 0.99), st.floats(1e-6, 0.5))
def test_the_runs_to_see_a_failure_are_the_fewest_that_keep_the_chance(rate, miss):
    runs = runs_to_see(rate, miss)
    assert (1 - rate) ** runs <= miss * 1.000001 and miss <= (1 - rate) ** (runs - 1) * 1.000001


@pytest.mark.parametrize(("rate", "right"), [(0.5, True), (0.1, False)])
def test_a_sequential_test_errs_in_fewer_than_one_of_twelve_decisions(rate, right):
    dice, test, decisions = random.Random(1), SequentialTest(0.1, 0.5), []
    for _decision in range(1200):
        tally = Tally()
        while test.runs_to_go(tally):
            tally.add(dice.random() < rate)
        decisions.append(test.decide(tally))
    assert decisions.count(right) > 1100


@given(st.integers(0, 12), st.integers(1, 12), st.integers(0, 12), st.integers(1, 12))
def test_the_chance_of_a_gap_counts_the_ways_to_share_out_the_failures(
    failed, passed, other_failed, other_passed
):
    runs, others, failures = failed + passed, other_failed + other_passed, failed + other_failed
    ways = sum(math.comb(runs, k) * math.comb(others, failures - k) for k in range(failed, failures + 1))
    chance = chance_of_gap(Tally(failed, runs), Tally(other_failed, others))
    assert chance == pytest.approx(ways / math.comb(runs + others, failures))
