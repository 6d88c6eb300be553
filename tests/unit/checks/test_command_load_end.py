# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load's command must work at the end: at 20 s, after a fault until 10 s, with 30 s to recover."""

from __future__ import annotations

import asyncio

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.checks import command_load
from ansible_collections.foundation.testbed.plugins.module_utils.checks.executing import STOPPED, Ended


class Clock:
    """A clock that moves only when something takes time."""

    start_wall_ns = 0
    time_s = 0.0

    def now_s(self):
        return self.time_s

    async def until(self, offset_s):
        self.time_s = max(self.time_s, offset_s)


@pytest.fixture
def rerun(tmp_path, monkeypatch):
    """Return the last word on a command, which `behave` gives a status and a duration by its start."""
    clock = Clock()

    def run(behave, endless=False):
        def execute(_system, _command, _variables, timeout_s, stop):
            status, took_s = behave(began_s := clock.time_s)
            while clock.time_s < began_s + took_s:
                if stop() or clock.time_s > began_s + timeout_s:
                    return Ended(None, cause=STOPPED if stop() else "it took too long")
                clock.time_s += 0.25
            return Ended(status)

        async def load_and_rerun():
            await load._side_by_side([command_load.RUN], 20)
            return await load._rerun()

        monkeypatch.setattr(command_load, "execute", execute)
        monkeypatch.setattr(command_load, "PERIOD_S", 0)
        part = {
            "generator": "g", "seed": 1, "levels": [[0, 1]], "generators": 1, "index": 0, "duration_s": 20,
            "think_time_s": 0, "operation_timeout_s": 999, "system": "", "command": ["x"], "endless": endless,
        }  # fmt: skip
        checks = {"recovery_wait_s": 30, "calm_from_s": 10, "unique": "", "variables": {}}
        load = command_load.CommandLoad(part, checks, clock, tmp_path, list)
        return asyncio.run(load_and_rerun())

    return run


WORKS = {"error": ""}


def test_one_success_after_the_last_fault_is_not_enough(rerun):
    assert rerun(lambda at_s: (0 if at_s < 11 else 7, 1)) == {"error": "exit status 7"}


def test_a_command_may_fail_at_the_end_if_it_works_again_in_time(rerun):
    assert rerun(lambda at_s: (7 if 11 < at_s < 45 else 0, 1)) == WORKS


def test_a_command_that_has_become_slow_still_works(rerun):
    assert rerun(lambda at_s: (0, 1 if at_s < 15 else 25)) == WORKS


@pytest.mark.parametrize("endless", [False, True])
def test_a_slow_command_that_fails_to_the_last_does_not_work(rerun, endless):
    ending = rerun(lambda at_s: (0, 11) if at_s < 1 else (7, 1), endless)
    assert ending == {"error": "exit status 7", "is_cut_short": False}


def test_a_slow_command_whose_last_run_is_stopped_might_have_worked(rerun):
    assert rerun(lambda at_s: (0 if at_s < 1 else 7, 18))["is_cut_short"]


def test_a_slow_command_that_has_met_the_fault_is_tried_again(rerun):
    assert rerun(lambda at_s: (7, 12) if 5 < at_s < 20 else (0, 11)) == WORKS


def test_an_endless_command_is_not_tried_again(rerun):
    assert rerun(lambda _at_s: (0, 3600), endless=True) is None
