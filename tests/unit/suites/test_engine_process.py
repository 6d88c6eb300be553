# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A suite's runs share one process, and survive its crash."""

from __future__ import annotations

import contextlib
import os
import signal
import time
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.suites.engine_process import (
    CRASHED,
    EngineProcess,
)

JOBS = {
    "says who": os.getpid,
    "raises": lambda: 1 / 0,
    "is killed": lambda: os.kill(os.getpid(), signal.SIGKILL),
    "hangs": lambda: time.sleep(600),
}


@contextlib.contextmanager
def opened(output):
    output.display("connected")
    yield lambda job: JOBS[job]()


@pytest.fixture
def engine():
    shown = []
    process = EngineProcess(opened, SimpleNamespace(display=shown.append, warning=shown.append))
    yield SimpleNamespace(run=process.run, shown=shown)
    process.end()


def test_all_runs_share_one_process_and_its_sessions(engine):
    assert engine.run("says who", 120) == engine.run("says who", 120) != os.getpid()
    assert engine.shown == ["connected"]


@pytest.mark.parametrize(
    ("job", "limit_s", "status"), [("raises", 120, CRASHED), ("is killed", 120, -9), ("hangs", 0.5, -9)]
)
def test_the_run_after_a_crash_gets_a_new_process(engine, job, limit_s, status):
    first = engine.run("says who", 120)
    assert engine.run(job, limit_s) == status
    assert 0 < engine.run("says who", 120) != first
