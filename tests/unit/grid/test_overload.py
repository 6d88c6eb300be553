# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What gave way in an overload, and when that fails its cell."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent.overloading import waiting_connections
from ansible_collections.foundation.testbed.plugins.plugin_utils.campaign.grid.rehearsals import (
    overload_verdicts,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.returning import lacks_answers
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import (
    DIES_OF_OVERLOAD,
    STAYS_OVERLOADED,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.rehearsal import Status
from hypothesis import given
from hypothesis import strategies as st


def strains(at_s=0, is_up=True, failures=0, restarts=0, waiting=0, held=0, cpu_s=0, memory_kills=0, bans=0):
    unit = {
        "is_up": is_up,
        "failures": failures,
        "restarts": restarts,
        "waiting": waiting,
        "held": held,
        "cpu_s": {"7": cpu_s},
    }
    fields = {"at_s": at_s, "units": {"app.service": unit}, "memory_kills": memory_kills, "bans": bans}
    return {"web1": overload_verdicts.Strain(**fields)}


def overload(during=(), after=(), back_s=2.0, log="", **step):
    step = overload_verdicts.Step(**{"rate": 380, "is_late": False, "idle": 0.5, "has_ended": True} | step)
    looks = (strains(10), strains(12, **dict(during)))
    journals = {("web1", "app.service"): [log]}
    return overload_verdicts.Overload(
        step, strains(), looks, strains(40, **dict(after)), back_s, 60, journals
    )


def item(**change):
    return overload_verdicts.overload_verdict(overload(**change), [])[0]


@pytest.mark.parametrize(
    ("change", "what"),
    [
        ({"during": {"waiting": 3, "cpu_s": 1.0}}, []),
        ({"during": {"waiting": 300, "cpu_s": 1.9}}, ["workers", "processor"]),
        ({"during": {"held": 300}}, ["capacity"]),
        ({"log": "FATAL: sorry, too many clients already"}, ["connections"]),
        ({"after": {"memory_kills": 1}}, ["memory"]),
    ],
)
def test_what_gave_way(change, what):
    assert [limit.what for limit in overload_verdicts.limits_in(overload(**change))] == what


@pytest.mark.parametrize(
    ("change", "status", "kind"),
    [
        ({}, Status.PASSED, ""),
        ({"after": {"restarts": 1}}, Status.PASSED, ""),
        ({"error": "status 503", "during": {"held": 99}}, Status.PASSED, ""),
        ({"error": "status 503"}, Status.NOT_CHECKED, ""),
        ({"error": "status 429"}, Status.NOT_CHECKED, ""),
        ({"after": {"restarts": 1, "memory_kills": 1}}, Status.FAILED, DIES_OF_OVERLOAD),
        ({"back_s": None}, Status.FAILED, STAYS_OVERLOADED),
        ({"back_s": None, "idle": 0.0}, Status.FAILED, STAYS_OVERLOADED),
        ({"after": {"failures": 1}}, Status.FAILED, DIES_OF_OVERLOAD),
        ({"after": {"is_up": False}, "back_s": None, "idle": 0.0}, Status.FAILED, DIES_OF_OVERLOAD),
        ({"after": {"failures": 1}, "idle": 0.0}, Status.NOT_CHECKED, ""),
        ({"after": {"bans": 1}, "back_s": None}, Status.NOT_CHECKED, ""),
        ({"error": "status 429", "back_s": None}, Status.NOT_CHECKED, ""),
    ],
)
def test_only_the_recovery_and_a_dead_unit_are_judged(change, status, kind):
    assert (item(**change).status, item(**change).kind) == (status, kind)


@given(st.booleans(), st.floats(0, 1), st.none() | st.floats(0, 60))
def test_a_pass_needs_a_site_that_has_given_way_and_recovered(is_late, idle, back_s):
    has_passed = item(is_late=is_late, idle=idle, back_s=back_s).status == Status.PASSED
    assert has_passed == (not is_late and idle >= overload_verdicts.LEAST_IDLE and back_s is not None)


@pytest.mark.parametrize(
    ("sent", "answered", "is_down"), [(5, 4, False), (5, 0, True), (100, 95, False), (100, 50, True)]
)
def test_a_site_is_down_only_if_it_lacks_answers_however_many_are_under_way(sent, answered, is_down):
    samples = [{"sent": 30, "answered": 10}, {"sent": 30 + sent, "answered": 10 + answered}]
    assert lacks_answers(samples, failing=0.1) is is_down


def test_each_process_of_a_listener_has_its_queue():
    listing = (
        'tcp   LISTEN 129 128 0.0.0.0:80 0.0.0.0:* users:(("app",pid=7,fd=3),("app",pid=8,fd=3))\n'
        'u_str LISTEN 2   128 /run/app.sock 99 * 0 users:(("app",pid=7,fd=4)) skmem:(r0,rb1,t0,bl0,d40)\n'
    )
    assert waiting_connections(listing) == {7: 171, 8: 129}
