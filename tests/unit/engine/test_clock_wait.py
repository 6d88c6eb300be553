# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A run waits for a clock that is being corrected, and only for such a one."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.admission import clock_problem
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.clock_wait import (
    LONGEST_S,
    PATIENCE_S,
    await_clock,
)


@pytest.mark.parametrize(
    ("offset_ms_at", "is_admitted", "waited_s"),
    [
        pytest.param(lambda _time_s: 200, True, 0, id="right"),
        pytest.param(lambda time_s: 626 if time_s < 5 else 0, True, 5, id="stepped"),
        pytest.param(lambda time_s: -3000 + 83 * time_s, True, 34, id="slewed by chrony"),
        pytest.param(lambda _time_s: 626, False, PATIENCE_S, id="stays wrong"),
        pytest.param(lambda time_s: 626 - time_s / 2, False, PATIENCE_S, id="slewed for ten minutes"),
        pytest.param(lambda time_s: 626 + 50 * time_s, False, PATIENCE_S, id="drifts away"),
        pytest.param(lambda time_s: 1e12 * 0.9**time_s, False, LONGEST_S, id="improves for ever"),
    ],
)
def test_only_a_clock_that_stays_wrong_is_refused(offset_ms_at, is_admitted, waited_s):
    pauses = []
    clock = await_clock(
        lambda: {"offset_ms": offset_ms_at(sum(pauses)), "error_ms": 1}, lambda: sum(pauses), pauses.append
    )
    assert (not clock_problem("n1", clock, "vm"), sum(pauses)) == (is_admitted, waited_s)
