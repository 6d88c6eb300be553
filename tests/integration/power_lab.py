# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Start provider faults on a real node, watch them, and kill the programs that hold them."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import sys
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from ansible_collections.foundation.testbed.plugins.module_utils.linux.processes import (
    command_line,
    everyone,
    parent_of,
)
from ansible_collections.foundation.testbed.plugins.module_utils.power import power
from ansible_collections.foundation.testbed.plugins.module_utils.power.provider_fault import power_dir
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import power_archive
from fault_lab import paced
from support import STATE_DIR, Lab, Timeline, sleep_until, wait_until

# Seconds allowed for a program to revert everything and for its node to answer.
END_S = 120.0


def paths_of(lab: Lab, node: str) -> LabPaths:
    """Return the container provider's paths for a lab."""
    return LabPaths(STATE_DIR, lab.variables(node)["testbed_id"])


def begin_faults(
    paths: LabPaths, folder: Path, faults: list[dict[str, Any]], timeline: Timeline
) -> dict[str, Any]:
    """Start a power program for faults as listed in a plan, at the timeline's pace; return its job."""
    job = {
        "run": f"test-{time.time_ns()}",
        "testbed_id": paths.testbed_id,
        "state_dir": str(paths.state_dir),
        "start_wall_ns": int(timeline.start_s * 1e9),
        "records": str(folder),
        "faults": paced(faults, timeline.pace),
    }
    switches = {fault["node"]: {"provider": "container"} for fault in faults}
    power.start(paths, job, switches, power_archive(), sys.executable)
    return job


def programs(paths: LabPaths, run: str) -> list[int]:
    """Return the ids of both processes of a run's power program, without their keepers."""
    result = []
    for pid in everyone():
        with contextlib.suppress(ProcessLookupError):  # the process may have just ended
            # A child between fork and exec looks like the program, but its parent is not a keeper.
            if command_line(pid).endswith(f" {power_dir(paths) / run}") and os.getsid(pid) == parent_of(pid):
                result.append(pid)
    return result


def kill(pids: list[int]) -> None:
    """Send SIGKILL to processes."""
    for pid in pids:
        os.kill(pid, signal.SIGKILL)


def kill_everything(paths: LabPaths, run: str) -> None:
    """Send SIGKILL to a run's power program and to its keepers."""
    pids = programs(paths, run)
    kill([*map(os.getsid, pids), *pids])


def entries(folder: Path, node: str) -> list[dict[str, Any]]:
    """Return a power program's ledger for a node."""
    path = folder / f"power-{node}" / "ledger.jsonl"
    lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
    return [json.loads(line) for line in lines]


def await_boot(lab: Lab, node: str) -> None:
    """Wait until a node answers ssh and its recovery after the boot has ended."""
    wait_until(ContainerSwitch(paths_of(lab, node), node).answers, f"{node} answers ssh")
    recovered = "systemctl show -P ActiveState foundation-testbed-recover.service"
    wait_until(lambda: lab.on(node, recovered, check=False).strip() == "inactive", "recovery after boot")


@dataclass
class StagedProvider:
    """Faults held by a power program; the counterpart of `fault_lab.Staged`."""

    lab: Lab
    node: str
    program: dict[str, Any]
    folder: Path
    timeline: Timeline

    @property
    def paths(self) -> LabPaths:
        """The container provider's paths for the lab."""
        return paths_of(self.lab, self.node)

    @property
    def end_s(self) -> float:
        """Planned end of the last fault, as wall-clock time."""
        return self.timeline.start_s + max(fault["end_s"] for fault in self.program["faults"])

    def wait_for(self, offset_s: float) -> None:
        """Wait until an offset from the start, as written in the test."""
        self.timeline.wait_for(offset_s)

    def ledger(self, event: str | None = None) -> list[dict[str, Any]]:
        """Return the program's ledger: the entries of one event, or all."""
        return [entry for entry in entries(self.folder, self.node) if event in (None, entry["event"])]

    def kill(self) -> None:
        """Send SIGKILL to both processes of the program; their keepers start them again."""
        kill(programs(self.paths, self.program["run"]))

    def traces(self) -> list[str]:
        """Describe the nodes that the fault still affects."""
        ailing = power.to_heal(self.paths, self.program["run"])["restored"]
        return [f"{node} is still as the fault has made it" for node in ailing]

    def finish(self, timeout_s: float = END_S) -> list[dict[str, Any]]:
        """Wait until the program has ended and the node has booted; return the whole ledger."""
        sleep_until(self.end_s)
        run = self.program["run"]
        assert power.await_end(self.paths, run, timeout_s), "the power program ended and took all back"
        wait_until(lambda: not programs(self.paths, run), "no process of the power program is left")
        await_boot(self.lab, self.node)
        return self.ledger()
