# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A generator knows how late it was without keeping a number for each operation."""

from __future__ import annotations

import numpy as np
import pytest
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
