# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An unattended lab: concurrent runs, an operator's lock, and nodes that restart."""

from __future__ import annotations

import subprocess
from itertools import pairwise

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.power.switch_container import ContainerSwitch
from power_lab import paths_of
from support import HERE, PLAYBOOK_TIMEOUT_S, ROOT, ad_hoc, record, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.safety]


def begin_together(lab):
    """Start two runs at once, and return their folders when both have ended."""
    before = set(lab.runs_dir.glob("2*"))
    command = lab.command("run", "-e", f"scenario={HERE / 'scenarios' / 'partition.yml'}")
    for process in [subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL) for _run in range(2)]:
        process.wait(PLAYBOOK_TIMEOUT_S)
    return set(lab.runs_dir.glob("2*")) - before


@pytest.mark.slow
def test_two_runs_that_begin_together_never_share_the_nodes(whole):
    """On a full machine, one of them may be refused for another reason before they meet."""
    reasons = []
    while "active on this node" not in str(reasons):
        assert len(reasons) < 3, f"the runs never met: {reasons}"
        folders = begin_together(whole)
        reasons.append([record(each, "results.json")["reasons"] for each in folders])
        ledgers = [path for each in folders for path in each.glob("ledger.jsonl")]
        applied = [path.parent for path in ledgers if '"apply"' in path.read_text()]
        assert not any("active on this node" in str(record(each, "results.json")) for each in applied)
        for first, second in pairwise(sorted(record(each)["start_wall_ns"] for each in applied)):
            assert (second - first) / 1e9 > record(applied[0], "plan.json")["duration_s"], "two runs at once"


@pytest.mark.slow
def test_a_lock_ends_the_run_and_refuses_every_fault_until_it_is_lifted(whole):
    controller = whole.begin("to_interrupt")
    controller.wait_for(5)
    assert whole.playbook("lock", "-e", "reason=maintenance").status == 0
    try:
        assert controller.finish().status == 11
        reason = record(controller.folder, "results.json")["reasons"][0]
        assert "(maintenance)" in reason
        assert whole.tables("n3") == []
        cut = ("partition", {"peers": "n2", "for": "9s"})
        refused, info = whole.tasks("n1", [cut, ("fault_info", {"testbed_id": whole.testbed_id})])
        assert "(maintenance)" in refused["msg"] and info["lock"]["reason"] == "maintenance"
    finally:
        assert whole.playbook("unlock").status == 0
    assert ad_hoc(whole, "n1", "fault_info", f"testbed_id={whole.testbed_id}")["lock"] is None


def test_a_container_that_reboots_itself_comes_back_with_its_limits(whole):
    boot = "systemctl show -P UserspaceTimestampMonotonic"
    switch = ContainerSwitch(paths_of(whole, "n2"), "n2")
    before = whole.on("n2", boot), switch.limits()
    whole.on("n2", "systemctl reboot", check=False)
    wait_until(lambda: whole.on("n2", boot, check=False) not in ("", before[0]), "n2 boots again")
    assert switch.limits() == before[1]
    wait_until(lambda: "active" in whole.on("n2", "systemctl is-active etcd", check=False), "etcd")


def test_a_container_reaches_no_device_of_the_host(whole):
    answer = whole.on(
        "n1", "mknod /tmp/loop b 7 0 2>&1 && head -c 1 /tmp/loop 2>&1; rm -f /tmp/loop", check=False
    )
    assert "Operation not permitted" in answer
