# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The health of a container that neither a health check nor the client looks at."""

from __future__ import annotations

import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux.processes import TICKS_PER_S, Process
from ansible_collections.foundation.testbed.plugins.module_utils.oci import health


@pytest.mark.parametrize(
    ("serves", "age_s", "is_healthy"), [(False, 1, False), (False, 3, True), (True, 0, True)]
)
def test_a_container_that_keeps_restarting_is_not_healthy(monkeypatch, serves, age_s, is_healthy):
    monkeypatch.setattr(health, "main_process", lambda: Process(7, 100 * TICKS_PER_S, "main", "S"))
    monkeypatch.setattr(time, "clock_gettime", lambda _clock: 100 + age_s)
    assert (not health.trouble({"is_job": False, "serves": serves, "health": None})) == is_healthy


@pytest.mark.parametrize(
    ("times", "has_passed", "first_s"),
    [({}, False, 10), ({"start_period": 60}, False, 5), ({"interval": 300}, False, 30), ({}, True, 0.1)],
)
def test_a_new_container_gets_its_first_check_as_late_as_in_docker(
    monkeypatch, tmp_path, times, has_passed, first_s
):
    pauses, usual = [], {"interval": 10, "start_period": 0, "start_interval": 5, "retries": 3}
    monkeypatch.setattr(health, "PASSED", tmp_path if has_passed else tmp_path / "missing")
    monkeypatch.setattr(health, "_survives", lambda _process, seconds: pauses.append(seconds))
    health._watch_process({"is_awaited": False, "health": usual | times}, None)
    assert pauses == [pytest.approx(first_s, abs=0.05)]
