# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The power program survives the death of its starter, and of either of its own processes."""

from __future__ import annotations

import contextlib
import fcntl
import os
import signal
import sys
import time
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.command import LabError
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.linux.processes import (
    command_line,
    everyone,
    parent_of,
)
from ansible_collections.foundation.testbed.plugins.module_utils.power import power
from ansible_collections.foundation.testbed.plugins.module_utils.power.provider_fault import (
    KEEPERS,
    is_locked,
    power_dir,
    works,
)
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import power_archive

SLOW_MACHINE_S = 60.0


@pytest.fixture
def folder(tmp_path, monkeypatch):
    """The folder of a program whose only fault starts in an hour."""
    monkeypatch.setattr(power, "systemd_is_init", lambda: False)
    fault = {"id": "f", "type": "power", "node": "n1", "action": "crash", "start_s": 3600.0, "end_s": 3610.0}
    job = {
        "run": "r",
        "testbed_id": "t",
        "state_dir": str(tmp_path),
        "start_wall_ns": time.time_ns(),
        "records": str(tmp_path),
        "faults": [fault],
    }
    switch = {"provider": "baremetal", "host": {"address": "127.0.0.1"}, "power": {"switch": "sysrq"}}
    lab = LabPaths(tmp_path, "t")
    power.start(lab, job, {"n1": switch}, power_archive(), sys.executable)
    result = power_dir(lab) / "r"
    yield result
    (result / "job.json").unlink(missing_ok=True)
    assert wait_until(lambda: not works(result), SLOW_MACHINE_S)


def processes(folder: Path) -> set[int]:
    """Return the processes of a program and of its keepers."""
    return {pid for pid in everyone() if str(folder) in command_line(pid)}


def programs(folder: Path) -> set[int]:
    """Return the processes of a program without their keepers."""
    return {pid for pid in processes(folder) if "power.pyz" in command_line(pid)}


def ancestors(pid: int) -> list[int]:
    """Return all ancestors of a process."""
    parent = parent_of(pid)
    return [parent, *ancestors(parent)] if parent else []


def test_a_program_belongs_to_nobody_who_could_be_killed_with_his_descendants(folder):
    pids = processes(folder)
    assert len(pids) >= len(KEEPERS)
    assert not any(os.getpid() in ancestors(pid) for pid in pids)


def test_both_processes_are_started_again_if_they_are_killed(folder):
    assert wait_until(lambda: len(programs(folder)) == len(KEEPERS), SLOW_MACHINE_S)
    killed = programs(folder)
    for pid in killed:
        os.kill(pid, signal.SIGKILL)
    assert works(folder)
    assert wait_until(lambda: not killed & programs(folder), SLOW_MACHINE_S)
    assert wait_until(lambda: is_locked(folder / "lock"), SLOW_MACHINE_S)


def test_the_program_goes_on_without_its_keepers(folder):
    for pid in processes(folder) - programs(folder):
        with contextlib.suppress(ProcessLookupError):  # a keeper also starts short-lived processes
            os.kill(pid, signal.SIGKILL)
    assert works(folder) and is_locked(folder / "lock")


def test_two_who_ask_at_once_do_not_take_each_other_for_the_program(tmp_path):
    with (tmp_path / KEEPERS[0]).open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        assert not works(tmp_path)


def test_a_program_that_dies_at_once_is_an_error_that_names_its_log(tmp_path, monkeypatch):
    monkeypatch.setattr(power, "systemd_is_init", lambda: False)
    monkeypatch.setattr(power, "START_S", 0.2)
    with pytest.raises(LabError, match=r"the run r did not start; see .*/power/r/log"):
        power.start(LabPaths(tmp_path, "t"), {"run": "r", "testbed_id": "t"}, {}, b"exit(1)", sys.executable)


def test_a_program_that_cannot_be_started_whole_does_nothing(tmp_path, monkeypatch):
    """A single keeper would still cut the power, although the fault was reported as failed."""
    apart = power._apart
    monkeypatch.setattr(power, "systemd_is_init", lambda: False)
    monkeypatch.setattr(power, "_apart", lambda job, name: apart(job, name) if name == KEEPERS[0] else ["no"])
    lab = LabPaths(tmp_path, "t")
    with pytest.raises(LabError, match="'no' is not installed"):
        power.start(lab, {"run": "r", "testbed_id": "t"}, {}, b"exit(1)", sys.executable)
    assert wait_until(lambda: not works(power_dir(lab) / "r"), SLOW_MACHINE_S)
