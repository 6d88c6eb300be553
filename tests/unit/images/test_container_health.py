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
