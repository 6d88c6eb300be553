# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Dead etcd members are removed and join again; a partition never creates two majorities."""

from __future__ import annotations

import contextlib
import json
import subprocess
import time

import pytest
from support import HERE, ROOT, Lab, nothing_left_of, record, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]

NODES = [f"n{number}" for number in range(1, 7)]
JOINED_S = 60
"""Seconds allowed for two members to rejoin on a busy machine."""
SILENT_S = 8
"""Seconds of a cut after which any removal would have happened; a member counts as dead after 3 s."""


@pytest.fixture(scope="module")
def six(tmp_path_factory):
    """Six nodes with etcd."""
    lab = Lab(HERE / "inventory_membership", tmp_path_factory.mktemp("runs"))
    with nothing_left_of(lab):
        for playbook in ("provision", "deploy"):
            outcome = lab.playbook(playbook)
            assert outcome.status == 0, outcome.output[-4000:]
        yield lab


def members(lab, node):
    """Return member ids by name, as a node's own member lists them; learners' names end in an L."""
    answer = lab.on(node, "etcdctl member list --write-out=json", check=False)
    result = json.loads(answer)["members"] if answer else []
    return {each.get("name", "?") + "L" * each.get("isLearner", False): each["ID"] for each in result}


def put(lab, node, key, value="x"):
    """Whether a node's member accepts a write."""
    return "OK" in lab.on(node, f"etcdctl --command-timeout=1500ms put {key} {value}", check=False)


def get(lab, node, key):
    return lab.on(node, f"etcdctl --command-timeout=5s get --print-value-only {key}", check=False).strip()


def partition(lab, **arguments):
    """Start or end a partition on all nodes."""
    words = ["-m", "foundation.testbed.partition", "-a", json.dumps(arguments)]
    command = ["ansible", "nodes", "-i", str(lab.inventory), "--forks", "6", *words]
    done = subprocess.run(command, cwd=ROOT, text=True, capture_output=True, check=False, timeout=120)
    assert done.returncode == 0, done.stdout[-3000:]


@contextlib.contextmanager
def split(lab, **groups):
    """Partition the nodes. They start one by one, so no keeper runs until the cut is complete."""
    for node in NODES:
        lab.on(node, "systemctl stop etcd-keeper.service")
    try:
        partition(lab, groups=groups, **{"for": "10m"})
        for node in NODES:
            lab.on(node, "systemctl start etcd-keeper.service")
        yield
    finally:
        partition(lab, state="absent")


def all_are_back(lab):
    """Whether every node lists all six as voting members and accepts writes."""
    return all(set(members(lab, node)) == {*NODES} and put(lab, node, "back") for node in NODES)


def test_six_observers_share_the_load_of_a_run(six):
    outcome = six.run("calm")
    results = record(six.newest(), "results.json")
    assert (outcome.status, results["verdict"]) == (0, "pass"), outcome.output[-3000:]
    assert len(record(six.newest(), "load.json")) == 6


def test_of_two_halves_neither_removes_anybody_nor_serves(six):
    before = members(six, "n1")
    assert set(before) == {*NODES}
    with split(six, one=NODES[:3], other=NODES[3:]):
        time.sleep(SILENT_S)
        assert [members(six, node) for node in ("n1", "n6")] == [before, before]
        assert not any(put(six, node, "half") for node in ("n1", "n6"))
    wait_until(lambda: all_are_back(six), "all six to serve", JOINED_S)
    assert members(six, "n1") == before


def test_a_majority_removes_who_is_cut_off_and_they_join_again(six):
    before = members(six, "n1")
    assert put(six, "n1", "kept", "before")
    with split(six, majority=NODES[:4], minority=NODES[4:]):
        wait_until(lambda: set(members(six, "n1")) == {*NODES[:4]}, "the two to be removed")
        assert put(six, "n1", "later", "during") and not put(six, "n6", "later", "minority")
        assert members(six, "n6") == before  # the minority does not know of the removal
    wait_until(lambda: all_are_back(six), "all six to serve", JOINED_S)
    after = members(six, "n1")
    assert {name for name in NODES if after[name] != before[name]} == {"n5", "n6"}
    assert (get(six, "n6", "kept"), get(six, "n6", "later")) == ("before", "during")


def test_a_deploy_after_a_member_left_brings_it_back_and_changes_nothing_else(six):
    before = members(six, "n1")
    six.on("n6", "systemctl stop etcd.service")
    wait_until(lambda: set(members(six, "n1")) == {*NODES[:5]}, "the stopped one to be removed")
    outcome = six.playbook("deploy")
    assert (outcome.status, outcome.changed()) == (0, 1), outcome.output[-3000:]
    wait_until(lambda: all_are_back(six), "all six to serve", JOINED_S)
    assert members(six, "n1")["n6"] != before["n6"]
