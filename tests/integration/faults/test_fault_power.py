# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Power faults on real nodes: the power program survives being killed, and agents survive the cut."""

from __future__ import annotations

import json
import time

import power_lab
import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.power import power
from ansible_collections.foundation.testbed.plugins.module_utils.power.provider_fault import cut_entries
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from fault_lab import install_agent, put, stage, state_of
from leases import left_of
from power_lab import END_S, begin_faults
from support import Timeline, measure_pace, wait_until

pytestmark = pytest.mark.lab

UNIT = "etcd.service"


@pytest.fixture(scope="module")
def paths(lab):
    """The container provider's paths for this lab."""
    result = power_lab.paths_of(lab, "n1")
    yield result
    power.heal(result)


def begin(paths, folder, *faults, timeline=None, more=None):
    """Start a power program for faults (id, node, action, start, end), each with `more`; return its job."""
    timeline = timeline or soon()
    named = [dict(zip(("id", "node", "action", "start_s", "end_s"), each, strict=True)) for each in faults]
    result = [{"type": "power", **each, **(more or {})} for each in named]
    return begin_faults(paths, folder, result, timeline)


def soon():
    """Return a start that even a program on a slow machine does not miss."""
    return Timeline(time.time() + 8, measure_pace())


def programs(paths, job):
    """Return the ids of both processes of a power program."""
    return power_lab.programs(paths, job["run"])


def entries(folder, node, fault):
    return [entry for entry in power_lab.entries(folder, node) if entry["fault"] == fault]


def proof(folder, node, fault):
    """Return the record of a fault, after checking that it held throughout and left nothing."""
    own = entries(folder, node, fault)
    held = [entry for entry in own if entry["event"] == "evidence"]
    assert held and all(entry["present"] for entry in held), own
    (gone,) = [entry for entry in own if entry["event"] == "gone"]
    assert gone["traces"] == [] and gone["probe_passed"], own
    (record,) = [entry for entry in own if entry["event"] == "record"]
    assert record["limits_kept"] and record["effective"], record
    assert record["boot_id_after"] not in (None, record["boot_id_before"])
    return record


@pytest.mark.safety
def test_if_both_processes_die_every_node_is_on_again(lab, paths, tmp_path):
    """One node is off, one has crashed, and one reboots."""
    before = {node: ContainerSwitch(paths, node).limits() for node in ("n1", "n2", "n3")}
    job = begin(
        paths,
        tmp_path,
        ("dark", "n1", "off", 1, 8),
        ("crash", "n2", "crash", 1, 8),
        ("reboot", "n3", "reboot", 1, 8),
    )
    wait_until(lambda: not ContainerSwitch(paths, "n1").running(), "n1 is off")
    assert not ContainerSwitch(paths, "n1").answers()
    both = programs(paths, job)
    assert len(both) == 2
    power_lab.kill(both)
    assert power.await_end(paths, job["run"], END_S)

    dark = proof(tmp_path, "n1", "dark")
    assert dark["asked"]["sent"] > 4 and dark["asked"]["answered"] == 0 and dark["killed"] > 3
    assert proof(tmp_path, "n2", "crash")["killed"] > 3
    assert proof(tmp_path, "n3", "reboot")["answered_s"] is not None
    assert {node: ContainerSwitch(paths, node).limits() for node in before} == before
    wait_until(lambda: programs(paths, job) == [], "no process of the program is left")
    for node in before:
        wait_until(lambda n=node: "active" in lab.on(n, f"systemctl is-active {UNIT}", check=False), UNIT)


@pytest.mark.safety
def test_heal_switches_on_what_a_dead_program_left(lab, paths, tmp_path):
    job = begin(paths, tmp_path, ("dark", "n2", "off", 0, 300))
    wait_until(lambda: not ContainerSwitch(paths, "n2").running(), "n2 is off")
    power_lab.kill_everything(paths, job["run"])
    outcome = lab.playbook("heal")
    assert outcome.status == 0, outcome.output[-2000:]
    assert ContainerSwitch(paths, "n2").answers() and cut_entries(paths) == []


@pytest.mark.slow
@pytest.mark.parametrize("action", ["crash", "reboot"])
def test_the_nodes_own_agent_lives_through_it(lab, paths, tmp_path, action):
    """After the boot, the agent reverts what survived, reports what was cut short, and resumes the plan."""
    node = "n1"
    install_agent(lab, node)
    wait_until(lambda: "active" in lab.on(node, f"systemctl is-active {UNIT}", check=False), UNIT)
    before = state_of(lab, node)
    pause = {"action": "pause", "units": [UNIT]}
    program = {"action": "kill", "units": [UNIT]}
    staged = stage(
        lab,
        node,
        [
            # even a slow machine boots long before the first fault ends
            {"type": "process", "start_s": 1, "end_s": 36, "node": pause},
            {"type": "process", "start_s": 31, "end_s": 35, "node": program},
        ],
        ahead_s=5,
    )
    # an undo record such as a fault that survives a reboot leaves
    undo = {"trace": "x", "name": "x", "action": "kill", "hold": False, "pattern": None, "units": {}}
    entry = {"run": staged.run, "fault": "durable", "type": "process", "undo": {**undo, "stopped_before": []}}
    path = f"/var/lib/foundation-testbed/undo/{staged.run}.durable.json"
    put(lab, node, path, json.dumps(entry).encode())
    job = begin(paths, tmp_path, ("cut", node, action, 3, 8), timeline=staged.timeline)
    assert power.await_end(paths, job["run"], END_S)
    assert lab.on(node, f"test -e {path} && echo there || echo gone").strip() == "gone"
    assert "process-1" not in lab.on(node, "find /run/foundation-testbed -type f", check=False)
    wait_until(lambda: "active" in lab.on(node, f"systemctl is-active {UNIT}", check=False), UNIT)
    ledger = staged.finish(60)
    events = [(entry["fault"], entry["event"]) for entry in ledger]
    assert ("durable", "reverted") in events and (None, "resumed") in events, ledger
    assert ("process-1", "interrupted") in events and ("process-2", "record") in events, ledger
    assert events[-1] == (None, "end"), ledger
    assert left_of(lab, node, before) == []


@pytest.mark.slow
def test_a_scenario_cuts_a_node_and_proves_it(lab):
    outcome = lab.run("power")
    results = json.loads((lab.newest() / "results.json").read_text(encoding="utf-8"))
    assert [fault["proved"] for fault in results["faults"]] == [True], outcome.output[-3000:]
    assert (outcome.status, results["verdict"]) == (0, "pass"), outcome.output[-3000:]
