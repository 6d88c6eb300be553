# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Disks of real nodes become slow, fail, and lose data without fsync at a power cut."""

from __future__ import annotations

import statistics
import subprocess

import power_lab
import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.power import power
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from power_lab import END_S
from support import NODES, wait_until
from test_fault_power import UNIT, begin, entries, paths, programs, proof

pytestmark = pytest.mark.lab
__all__ = ["paths"]

# A busy machine's disk may manage only a dozen synced writes a second without a fault.
IOPS = 3
FSYNC = """
import os, time
handle = os.open("/var/tmp/probe", os.O_WRONLY | os.O_CREAT)
for _ in range(3):
    began = time.monotonic()
    os.pwrite(handle, os.urandom(4096), 0)
    os.fsync(handle)
    print(time.monotonic() - began)
os.unlink("/var/tmp/probe")
"""
WRITE_AND_CONFIRM = "while echo >> /srv/lost; do echo; sleep 0.05; done"


@pytest.fixture(autouse=True)
def deployed(lab):
    """Flush deployed files to disk, as happens before a run."""
    for node in NODES:
        lab.on(node, "sync --file-system /etc")


def fsync_s(lab, node):
    """Return the median duration of three fsyncs by a process on the node."""
    return statistics.median(map(float, lab.on(node, "python3 -", stdin=FSYNC).split()))


def gone(folder, node, fault):
    (entry,) = [entry for entry in entries(folder, node, fault) if entry["event"] == "gone"]
    return entry


@pytest.mark.safety
def test_a_slow_disk_keeps_to_its_plan_if_its_program_is_killed(paths, tmp_path):
    slow = {"type": "disk", "iops": IOPS}
    job = begin(paths, tmp_path, ("slow", "n1", "slow", 1, 14), more=slow)
    limit = ContainerSwitch(paths, "n1").node.disk_limit()
    wait_until(lambda: limit.get() == IOPS, "the disk of n1 is slow")
    power_lab.kill(programs(paths, job))  # now, so that its successor has time to prove the fault
    assert power.await_end(paths, job["run"], END_S)
    held = [entry for entry in entries(tmp_path, "n1", "slow") if entry["event"] == "evidence"]
    assert held and all(entry["present"] and entry["iops"] == IOPS for entry in held)
    assert held[-1]["effective"] and gone(tmp_path, "n1", "slow")["probe_passed"]
    assert gone(tmp_path, "n1", "slow")["traces"] == []
    assert limit.get() is None


def test_a_disk_that_fails_comes_back_with_what_had_reached_it(lab, paths, tmp_path):
    lab.on("n2", "echo kept > /srv/kept && sync /srv/kept")
    job = begin(paths, tmp_path, ("fail", "n2", "fail", 1, 6), more={"type": "disk"})
    assert power.await_end(paths, job["run"], END_S)
    held = [entry for entry in entries(tmp_path, "n2", "fail") if entry["event"] == "evidence"]
    assert held and all(entry["present"] and entry["effective"] for entry in held)
    assert held[-1]["asked"]["errors"] == held[-1]["asked"]["sent"] > 0
    assert gone(tmp_path, "n2", "fail")["traces"] == [] and gone(tmp_path, "n2", "fail")["probe_passed"]
    assert lab.on("n2", "cat /srv/kept; rm /srv/kept").strip() == "kept"
    wait_until(lambda: "active" in lab.on("n2", f"systemctl is-active {UNIT}", check=False), UNIT)


def test_a_power_cut_loses_what_was_not_fsynced(lab, paths, tmp_path):
    """The node writes until the cut, as another lab's work can make the kernel flush every disk earlier."""
    lab.on("n3", "echo kept > /srv/kept && sync /srv/kept && sync /srv")
    with subprocess.Popen(lab.ssh_command("n3", WRITE_AND_CONFIRM), stdout=subprocess.PIPE) as writer:
        try:
            assert writer.stdout.read(1)
            job = begin(paths, tmp_path, ("cut", "n3", "crash", 0, 6), more={"lose_unsynced": True})
            assert power.await_end(paths, job["run"], END_S)
        finally:
            writer.kill()
        confirmed = 1 + len(writer.stdout.read())
    record = proof(tmp_path, "n3", "cut")
    assert record["synced_kept"] and record["unsynced_lost"]
    wait_until(lambda: ContainerSwitch(paths, "n3").answers(), "n3 answers")
    assert lab.on("n3", "cat /srv/kept && rm /srv/kept").strip() == "kept"
    assert int(lab.on("n3", "cat /srv/lost | wc --bytes; rm -f /srv/lost")) < confirmed
    wait_until(lambda: "active" in lab.on("n3", f"systemctl is-active {UNIT}", check=False), UNIT)


@pytest.mark.safety
def test_a_disk_is_slow_for_its_node_alone_until_heal_mends_what_a_dead_program_left(lab, paths, tmp_path):
    """The fsyncs are timed here because they may outlast a fault that ends by itself."""
    before_s = fsync_s(lab, "n1")
    job = begin(paths, tmp_path, ("slow", "n1", "slow", 0, 300), more={"type": "disk", "iops": IOPS})
    limit = ContainerSwitch(paths, "n1").node.disk_limit()
    wait_until(lambda: limit.get() == IOPS, "the disk of n1 is slow")
    power_lab.kill_everything(paths, job["run"])
    try:
        assert fsync_s(lab, "n1") > max(0.8 / IOPS, before_s)
        assert ContainerSwitch(paths, "n2").node.disk_limit().get() is None
    finally:
        outcome = lab.playbook("heal")
    assert outcome.status == 0, outcome.output[-2000:]
    assert limit.get() is None
