# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Damaged files and read-only paths on real nodes."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.paths import AGENT
from fault_lab import differences, install_agent, stage, state_of
from support import wait_until

pytestmark = pytest.mark.lab

FOLDER = "/srv/foundation-testbed-test"
FACTS = "sha256sum {0}; stat -c '%i %a %U %s %Y' {0}"
HEALTHY = "ETCDCTL_API=3 etcdctl --command-timeout=1s endpoint health 2>&1 | grep -c 'is healthy' || true"


@pytest.fixture(scope="module")
def node(lab):
    """A node with some test files and this checkout's agent."""
    install_agent(lab, "n2")
    lab.on("n2", f"mkdir -p {FOLDER}/inner && cd {FOLDER} && seq 100000 > a.log && seq 50000 > inner/b.log")
    yield "n2"
    lab.on("n2", f"rm -r {FOLDER}")


def fault(start_s, end_s, **program):
    return {"type": "storage", "start_s": start_s, "end_s": end_s, "node": program}


def can_write(lab, node, folder):
    """Whether a new process can create a file in a folder; fail on any error but a read-only file system."""
    answer = lab.on(node, f"touch {folder}/x 2>&1 && rm {folder}/x && echo yes", check=False)
    assert answer.strip() == "yes" or "Read-only file system" in answer
    return answer.strip() == "yes"


def assert_proved(staged, count):
    assert staged.ledger("error") == []
    assert [(e["present"], e["effective"]) for e in staged.ledger("record")] == [(True, True)] * count
    assert [(e["traces"], e["probe_passed"]) for e in staged.ledger("gone")] == [([], True)] * count


def end_of(lab, staged):
    wait_until(
        lambda: not lab.on(staged.node, f"systemctl list-units -q {staged.unit}"), "the unit has ended"
    )


def test_files_are_damaged_and_come_back_byte_for_byte(lab, node):
    """Two files are damaged at once; both come back with the same content and metadata."""
    before, facts = state_of(lab, node), lab.on(node, FACTS.format(f"{FOLDER}/a.log {FOLDER}/inner/b.log"))
    cut = fault(1, 10, action="truncate", file=f"{FOLDER}/a.log", size=1000)
    flipped = fault(2, 12, action="bit_flip", file=f"{FOLDER}/inner/*.log", bits=9, seed=5)
    staged = stage(lab, node, [cut, flipped])
    wait_until(lambda: len(staged.ledger("apply")) == 2, "both files are damaged")
    assert lab.on(node, f"stat -c %s {FOLDER}/a.log").strip() == "1000"
    differ = lab.on(node, f"seq 50000 | cmp -l - {FOLDER}/inner/b.log | wc -l", check=False)
    assert 1 <= int(differ) <= 9
    staged.finish()
    assert_proved(staged, 2)
    assert lab.on(node, FACTS.format(f"{FOLDER}/a.log {FOLDER}/inner/b.log")) == facts
    assert differences(before, state_of(lab, node)) == []


@pytest.mark.slow
def test_read_only_paths_overlap_and_end_one_by_one(lab, node):
    """The outer path becomes read-only after the inner one, and writable before it."""
    before = state_of(lab, node)
    inner = fault(1, 18, action="read_only", path=f"{FOLDER}/inner")
    staged = stage(lab, node, [inner, fault(6, 11, action="read_only", path=FOLDER)])
    staged.wait_for(2)
    assert (can_write(lab, node, FOLDER), can_write(lab, node, f"{FOLDER}/inner")) == (True, False)
    staged.wait_for(7)
    assert (can_write(lab, node, FOLDER), can_write(lab, node, f"{FOLDER}/inner")) == (False, False)
    staged.wait_for(13)
    assert (can_write(lab, node, FOLDER), can_write(lab, node, f"{FOLDER}/inner")) == (True, False)
    staged.finish()
    assert can_write(lab, node, f"{FOLDER}/inner")
    assert_proved(staged, 2)
    assert differences(before, state_of(lab, node)) == []


@pytest.mark.slow
@pytest.mark.safety
def test_the_agents_death_ends_all(lab, node):
    before, facts = state_of(lab, node), lab.on(node, FACTS.format(f"{FOLDER}/a.log"))
    cut = fault(1, 60, action="truncate", file=f"{FOLDER}/a.log", bytes=1000)
    staged = stage(lab, node, [cut, fault(1, 60, action="read_only", path=f"{FOLDER}/inner")])
    staged.wait_for(2)
    assert not can_write(lab, node, f"{FOLDER}/inner")
    assert lab.on(node, FACTS.format(f"{FOLDER}/a.log")) != facts
    lab.on(node, f"systemctl kill --signal=SIGKILL {staged.unit}")
    wait_until(lambda: can_write(lab, node, f"{FOLDER}/inner"), "the path is writable again")
    wait_until(lambda: lab.on(node, FACTS.format(f"{FOLDER}/a.log")) == facts, "the file is back")
    end_of(lab, staged)
    assert differences(before, state_of(lab, node)) == []
    lab.on(node, f"python3 {AGENT} heal {staged.run}")  # or a later test's reboot would resume its plan


@pytest.mark.slow
def test_a_member_meets_a_cut_log_and_is_well_again(lab, node):
    """etcd is stopped while its log is damaged, and again while it is restored."""
    program = {"action": "truncate", "file": "/var/lib/etcd/testbed/member/wal/*.wal", "size": 100}
    staged = stage(lab, node, [fault(1, 8, **program, unit="etcd.service")])
    size = "stat -c %s /var/lib/etcd/testbed/member/wal/*.wal"
    wait_until(lambda: int(lab.on(node, size)) <= 100, "the log is cut")
    staged.finish()
    assert_proved(staged, 1)
    wait_until(lambda: lab.on(node, HEALTHY).strip() == "1", "the member is healthy")
    lab.on(node, "rm -f /var/lib/etcd/testbed/member/wal/*.broken")


@pytest.mark.slow
def test_a_read_only_disk_keeps_a_member_down(lab, node):
    before = state_of(lab, node)
    staged = stage(lab, node, [fault(1, 8, action="read_only", path="/var/lib/etcd", unit="etcd.service")])
    wait_until(lambda: staged.ledger("apply"), "the path is read-only")
    assert lab.on(node, "systemctl is-active etcd", check=False).strip() != "active"
    staged.finish()
    assert_proved(staged, 1)
    wait_until(lambda: lab.on(node, HEALTHY).strip() == "1", "the member is healthy")
    assert differences(before, state_of(lab, node)) == []


@pytest.mark.slow
def test_what_cannot_be_done_is_said(lab, node):
    lab.on(node, f"mkdir -p {FOLDER}/m && mount -t tmpfs x {FOLDER}/m && ln -sf /etc/hosts {FOLDER}/link")
    faults = [
        fault(1, 2, action="read_only", path=FOLDER),
        fault(1, 2, action="truncate", file=f"{FOLDER}/link", size=0),
        fault(1, 2, action="truncate", file=f"{FOLDER}/none", size=0, unit="none.service"),
    ]
    staged = stage(lab, node, faults)
    staged.finish()
    lab.on(node, f"umount {FOLDER}/m; rm {FOLDER}/link; rmdir {FOLDER}/m")
    answer = {entry["fault"]: entry["reasons"] for entry in staged.ledger("check")}
    assert answer == {
        "storage-1": [f"{FOLDER}/m below {FOLDER} would stay writable: give that path instead"],
        "storage-2": [f"{FOLDER}/link is /etc/hosts, and the node itself needs /etc"],
        "storage-3": [
            f"{FOLDER}/none matches no file; allowed: exactly one",
            "there is no unit none.service",
        ],
    }
