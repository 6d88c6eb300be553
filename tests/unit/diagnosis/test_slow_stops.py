# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A late return after a reboot is blamed on a unit that was slow to stop."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.diagnosis.failures import diagnose
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    LATE_RETURN,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.outage import (
    ServingAgain,
)
from ansible_collections.foundation.testbed.tests.support.scenes import (
    REBOOT,
    scene,
)
from hypothesis import given
from hypothesis import strategies as st

pytestmark = pytest.mark.usefixtures("project")


def after_late_return(*journal):
    late = scene(REBOOT, LATE_RETURN, journals={"web1/nginx": journal})
    late.results.serving_again = ServingAgain(from_s=2, least_s=93)
    return diagnose(late, [LATE_RETURN])[LATE_RETURN]


def test_a_late_return_names_the_unit_that_was_slow_to_stop():
    diagnosis = after_late_return(
        (2, "Stopping nginx.service - A web server..."),
        (92, "nginx.service: State 'stop-sigterm' timed out. Killing."),
        (92, "Stopped nginx.service - A web server."),
    )
    assert diagnosis.title == "nginx is slow to stop"
    assert "90.0 s" in diagnosis.why[1] and "TimeoutStopSec" in diagnosis.why[2]
    assert "own.conf" in diagnosis.where[0]


@given(st.floats(-100, 200), st.floats(0, 200))
def test_a_stop_is_blamed_only_if_it_covers_most_of_the_time_until_the_return(began_s, took_s):
    ended_s = began_s + took_s
    diagnosis = after_late_return((began_s, "Stopping nginx.service..."), (ended_s, "Stopped nginx.service."))
    covered_s = min(ended_s, 95) - max(began_s, 2)
    assert (diagnosis.title == "nginx is slow to stop") == (covered_s > 93 / 2)
    assert not any("TimeoutStopSec" in line for line in diagnosis.why)
