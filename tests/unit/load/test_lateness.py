# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A generator knows how late it was without keeping a number for each operation, and how late it may be."""

from __future__ import annotations

import numpy as np
import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.pacing import Slack
from ansible_collections.foundation.testbed.plugins.module_utils.load.recorder import Tally
from hypothesis import given
from hypothesis import strategies as st


@given(st.lists(st.lists(st.integers(0, 10**11), min_size=1), min_size=1))
def test_percentiles_are_right_to_three_digits(seconds):
    tally = Tally()
    for second, lateness_ns in enumerate(seconds):
        tally.lateness_ns += lateness_ns
        tally.end_second(second)
        assert tally.lateness_ns == []
    exact_ms = np.quantile(np.concatenate(seconds), [0.5, 0.99, 1], method="inverted_cdf") / 1e6
    assert list(tally.lateness_ms().values()) == pytest.approx(exact_ms, rel=0.006, abs=0.001)


@given(st.integers(10**4, 10**10), st.integers(3, 20))
def test_the_slack_follows_the_median_and_not_the_slow_answers(usual_ns, slow_every):
    slack = Slack()
    for number in range(2000):
        slack.observe(usual_ns if number % slow_every else 1000 * usual_ns)
    assert slack.ns == pytest.approx(min(usual_ns / 10, 3e6), rel=0.05)
