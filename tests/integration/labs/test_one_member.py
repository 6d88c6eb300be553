# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The smallest etcd, and a power cut while another process holds the disk of its node."""

from __future__ import annotations

import contextlib
import subprocess

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from own_project import call, cluster
from support import STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow]
LAB = "macone"
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": LAB, "subnet": "10.77.122.0/24", "node_count": 2,
    "partition_tolerance": 1, "nodes": [{"name": "n1", "applications": ["etcd"]}],
    "resource_limits": {"disk": "512M"},
}  # fmt: skip
CRASH = {"type": "power", "action": "crash", "lose_unsynced": True, "nodes": ["n1"], "at": "3s", "for": "6s"}
POWER_CUT = {
    "name": "cut", "system": "etcd", "duration": "12s", "workload": {"rate": 20, "minimum_operations": 10},
    "conditions": [CRASH], "success_criteria": {"data_consistency": 1.0},
}  # fmt: skip
NODE = LabPaths(STATE_DIR, LAB).node("n1")
WAIT = "echo ready; exec cat"
# A private mount namespace keeps every disk; this one lets go of all the others.
OTHERS = (
    f"findmnt -rno TARGET | grep ^{STATE_DIR}/labs/.*/nodes/ | grep -v ^{NODE.home}/ | xargs -r umount -l"
)
HOLDERS = {
    "current folder": ["sh", "-c", f"cd {NODE.root}/etc; {WAIT}"],
    "open file": ["sh", "-c", f"exec 3< {NODE.upper}/etc/hostname; {WAIT}"],
    "mount namespace": ["unshare", "--mount", "sh", "-c", f"{OTHERS}; {WAIT}"],
}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp(LAB)
    (folder / "inventories" / LAB).mkdir(parents=True)
    (folder / "inventories" / LAB / "cluster.yml").write_text(yaml.safe_dump(CLUSTER))
    (folder / "cut.yml").write_text(yaml.safe_dump(POWER_CUT))
    with cluster(folder, LAB):
        yield folder


@contextlib.contextmanager
def holding(command):
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "ready\n"
        yield process


def test_an_etcd_with_one_member_is_healthy(project):
    assert call(project, "ssh", "n1", "etcdctl member list").count("started") == 1


@pytest.mark.parametrize("way", HOLDERS)
def test_a_power_cut_names_the_process_that_keeps_the_node_off(project, way):
    with holding(HOLDERS[way]) as holder:
        output = call(project, "run", "cut.yml", status=11)
    call(project, "heal")
    assert f"cat (pid {holder.pid})" in " ".join(output.split())
    assert call(project, "ssh", "n1", "hostname") == "n1\n"
