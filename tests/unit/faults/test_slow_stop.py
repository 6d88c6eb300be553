# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that is slow to stop: when that proves a fault, and how long the node waits for it."""

from __future__ import annotations

import asyncio
import subprocess
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.fault import Context
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _process_markers, process
from ansible_collections.foundation.testbed.plugins.module_utils.linux import processes, service_units

UNIT = "tb-unit-test.service"
SERVER = processes.Process(4711, 1, "server", "S", UNIT)
RUNNING = {"ActiveState": "active", "InvocationID": "first"}
STOPPING = {"ActiveState": "deactivating", "SubState": "stop-sigterm", "InvocationID": "first", "Job": "7"}
STOPPED = {"action": "terminate", "hold": True}
STOPPED_BY_SYSTEMD = {"action": "stop", "hold": True}
RESTARTED = {"action": "restart"}


class Node:
    """A node whose only server survives every signal. `state` is what systemd shows of its unit."""

    def __init__(self):
        self.state = RUNNING
        self.delivers = True

    def systemctl(self, *_arguments):
        lines = [f"{name}={value}" for name, value in {"Id": UNIT, **self.state}.items()]
        return subprocess.CompletedProcess([], 0, "\n".join(lines), "")

    def apply(self, program):
        context = Context("run", "slow", {**program, "units": [UNIT]}, 0, 4 * 10**9, True, in_episode=True)
        fault = process.ProcessFault(context)
        fault.apply()
        return fault


@pytest.fixture
def node(tmp_path, monkeypatch):
    node = Node()
    monkeypatch.setattr(_process_markers.ACTIVE, "folder", tmp_path)
    monkeypatch.setattr(service_units, "systemctl", node.systemctl)
    monkeypatch.setattr(processes, "of_units", lambda *_: [SERVER])
    monkeypatch.setattr(processes, "lives", lambda _process: True)
    monkeypatch.setattr(processes, "send", lambda _process, _number: node.delivers)
    return node


@pytest.mark.parametrize(("for_s", "bans"), [(4, False), (5, True)])
def test_a_hold_as_long_as_that_of_a_cell_keeps_other_units_from_starting_its_own(node, for_s, bans):
    context = Context("run", "held", {**STOPPED, "units": [UNIT]}, 0, for_s * 10**9, True, in_episode=True)
    assert process.ProcessFault(context).bans == bans


@pytest.mark.parametrize(
    ("target", "bans"),
    [
        ({"pattern": "server"}, True),
        ({"units": [UNIT, "api.docker.service"]}, True),
        ({"units": ["api.docker.service"]}, False),
    ],
)
def test_a_hold_bans_starts_unless_it_names_only_containers(node, target, bans):
    context = Context("run", "held", {**STOPPED, **target}, 0, 5 * 10**9, True, in_episode=True)
    assert process.ProcessFault(context).bans == bans


@pytest.mark.parametrize("program", [STOPPED, STOPPED_BY_SYSTEMD, RESTARTED])
def test_a_fault_has_acted_while_systemd_stops_the_unit(node, program):
    fault = node.apply(program)
    node.state = STOPPING
    evidence = fault.evidence()
    assert (evidence["present"], evidence["effective"], evidence["stopping"]) == (True, True, [UNIT])


@pytest.mark.parametrize("program", [STOPPED, STOPPED_BY_SYSTEMD, RESTARTED])
@pytest.mark.parametrize("state", [RUNNING, {**RUNNING, "Job": "7"}, {**STOPPING, "Job": ""}])
def test_a_stop_that_systemd_has_not_begun_is_no_effect(node, program, state):
    fault = node.apply(program)
    node.state = state
    evidence = fault.evidence()
    assert not evidence["effective"]
    # A stop that waits for other units proves nothing, but the grid repeats its cell with a longer fault.
    is_waiting = state == {**RUNNING, "Job": "7"} and program is not STOPPED
    assert evidence.get("stopping", []) == ([UNIT] if is_waiting else [])


@pytest.mark.parametrize("program", [STOPPED, STOPPED_BY_SYSTEMD, RESTARTED])
def test_a_stop_that_began_before_the_fault_is_not_its_effect(node, program):
    node.state = STOPPING
    assert not node.apply(program).evidence()["effective"]


def test_a_stop_that_has_ended_no_process_has_no_effect(node):
    fault = node.apply(STOPPED_BY_SYSTEMD)
    node.state = {"ActiveState": "inactive"}
    evidence = fault.evidence()
    assert (evidence["present"], evidence["effective"]) == (True, False)


def test_a_signal_that_was_not_delivered_has_no_effect(node):
    node.delivers = False
    fault = node.apply(STOPPED)
    node.state = STOPPING
    assert not fault.evidence()["effective"]


@pytest.mark.parametrize("program", [{"action": "kill", "hold": True}, {"action": "terminate"}])
def test_other_faults_need_the_end_of_the_processes(node, program):
    fault = node.apply(program)
    node.state = STOPPING
    assert not fault.evidence()["effective"]


@pytest.mark.parametrize(
    ("meanwhile", "longest_stop_s", "has_recovered"),
    [(STOPPING, 5.0, True), (STOPPING, 0.1, False), ({"ActiveState": "failed"}, 5.0, False)],
)
def test_the_time_to_start_counts_from_the_end_of_the_stop(
    node, monkeypatch, meanwhile, longest_stop_s, has_recovered
):
    fault = node.apply(RESTARTED)
    monkeypatch.setattr(process, "RECOVERY_S", 0.1)
    monkeypatch.setattr(process, "LONGEST_STOP_S", longest_stop_s)
    node.state = meanwhile
    back_s = time.monotonic() + 1.0

    def systemctl(*arguments):
        if time.monotonic() > back_s:
            node.state = RUNNING
        return node.systemctl(*arguments)

    monkeypatch.setattr(service_units, "systemctl", systemctl)
    assert asyncio.run(fault.recovered()) is has_recovered
