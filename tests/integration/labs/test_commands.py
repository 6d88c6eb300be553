# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""On real nodes: commands do what they look like, every system must come back, and a killed `Lab` heals."""

from __future__ import annotations

import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import time

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from judging import assert_judged, last_campaign, last_results
from own_project import call, cluster
from support import ROOT
from witnessing import SYSTEM, run_fault, write_yaml

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster", "testbed_id": "icommands", "subnet": "10.102.0.0/24",
    "node_count": 2, "partition_tolerance": 1, "allow_outages": True,
    "nodes": [{"name": "n1", "applications": ["kv", "side"]}, {"name": "n2", "applications": ["side"]}],
}  # fmt: skip
KEYS = {
    "kv": {
        "actions": {
            "plain": "echo a | tee /srv/plain",
            "piped": {"shell": "echo a | tee /srv/piped", "undo": {"shell": "echo $TESTBED_NODE >/srv/undo"}},
        }
    },
    "side": {
        "reset": [
            "rm -rf /srv/kept/*",
            {"shell": "HOME=/srv/erased; rm -rf $HOME/*", "in": "n2"},
            "touch /srv/{{ inventory_hostname }}.first",
            {"shell": "mv /srv/*.first /srv/second"},
            "systemctl restart side.service",
        ],
        "recovery_step": {"shell": "systemctl is-active side.service | tee /srv/state"},
    },
}  # fmt: skip
FORKS = """
import multiprocessing, time
from foundation_testbed import Lab

lab = Lab()
lab.fault("kill", "n2")
child = multiprocessing.get_context("fork").Process(target=time.sleep, args=[600])
child.start()
print(child.pid, flush=True)
time.sleep(600)
"""
REBOOT = {"type": "power", "action": "crash", "nodes": ["n2"], "at": "1s", "for": "2s"}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A project with the example's server twice: `kv` gets the load, and `side` is a second system."""
    folder = tmp_path_factory.mktemp("commands")
    for name, port in (("kv", "7000"), ("side", "7001")):
        role = shutil.copytree(ROOT / "examples/roles/kv", folder / "roles" / name)
        for path in role.rglob("*.yml"):
            path.write_text(path.read_text().replace("kv", name).replace("7000", port))
        write_yaml(role / "system.yml", yaml.safe_load((role / "system.yml").read_text()) | KEYS[name])
    write_yaml(folder / "inventories/icommands/cluster.yml", CLUSTER)
    with cluster(folder, "icommands") as output:
        assert "reset[0]:" in output
        yield folder


def on(folder, node, script):
    """Return the words that a script prints on a node, without the warnings before them."""
    return call(folder, "ssh", node, f"echo BEGIN; {script}").partition("BEGIN")[2].split()


def run(folder, *faults, status=0):
    scenario = {
        "name": "s", "system": "kv", "duration": "8s", "recovery_wait": "8s", "excuse_starvation": False,
        "workload": {"type": "register", "rate": 30}, "conditions": list(faults),
        "success_criteria": {"data_consistency": 1.0},
    }  # fmt: skip
    write_yaml(folder / "s.yml", scenario)
    call(folder, "run", "s.yml", status=status)
    return last_results(folder)


def recovery_events(folder):
    entries = map(json.loads, (folder / "runs/latest/ledger.jsonl").read_text().splitlines())
    return [
        (e["event"], e["node"], e["system"]) for e in entries if e["event"] in ("recovery_step", "unhealthy")
    ]


def test_a_reset_expands_a_pattern_only_with_a_shell_and_only_on_its_nodes(folder):
    for node in ("n1", "n2"):
        on(folder, node, "mkdir -p /srv/kept /srv/erased && touch /srv/kept/a /srv/erased/a")
    assert "reset[0]:" in call(folder / "roles", "reset")
    assert on(folder, "n1", "ls /srv/*/a") == ["/srv/erased/a", "/srv/kept/a"]
    assert on(folder, "n2", "ls /srv/*/a") == ["/srv/kept/a"]


def test_a_pipe_acts_only_with_a_shell_and_the_run_keeps_the_warnings(folder):
    action = {"type": "action", "nodes": ["n1"], "for": "2s"}
    run(folder, action | {"name": "plain", "at": "1s"}, action | {"name": "piped", "at": "4s"})
    assert on(folder, "n1", "test ! -e /srv/plain && cat /srv/piped /srv/undo") == ["a", "n1"]
    of_action, of_reset = json.loads((folder / "runs/latest/run.json").read_text())["warnings"]
    assert "actions.plain:" in of_action and "reset[0]:" in of_reset


def test_a_second_system_must_come_back_after_a_reboot(folder):
    run(folder, REBOOT)
    assert recovery_events(folder) == []
    on(folder, "n2", "systemctl disable side.service")
    try:
        results = run(folder, REBOOT, status=10)
        assert recovery_events(folder) == [("recovery_step", "n2", "side"), ("unhealthy", "n2", "side")]
        assert_judged(results, "comeback", "fail", subject="side", nodes=["n2"])
    finally:
        on(folder, "n2", "systemctl enable --now side.service")


def test_a_lab_keeps_its_fault_while_it_lives_and_not_for_the_sake_of_a_forked_child(folder):
    def answers():
        with socket.socket() as client:
            return client.connect_ex(("10.102.0.12", 7001)) == 0

    environment = {**os.environ, "PYTHONPATH": f"{ROOT}/.collections:{ROOT}/python"}
    line = [sys.executable, "-c", FORKS]
    with subprocess.Popen(line, cwd=folder / "roles", env=environment, stdout=subprocess.PIPE) as owner:
        child = int(owner.stdout.readline())
        try:
            time.sleep(3)
            assert not answers()
            owner.kill()
            assert wait_until(answers, 30)
        finally:
            owner.kill()
            os.kill(child, signal.SIGKILL)


def test_a_search_takes_the_same_steps_and_keeps_the_warnings(folder):
    for node in ("n1", "n2"):
        on(folder, node, "mkdir -p /srv/erased && touch /srv/erased/a")
    search = {"faults": [{"type": "action", "name": "piped"}], "crash_points": False}
    write_yaml(folder / "s.yml", {"name": "s", "system": "kv", "workload": {"rate": 30}, "search": search})
    call(folder, "search", "s.yml", "--budget=30s", "--min-episodes=1", "--labs=1")
    assert [on(folder, node, "ls /srv/erased") for node in ("n1", "n2")] == [["a"], []]
    assert any("reset[0]:" in note for note in last_campaign(folder).notes)


def test_with_in_a_command_runs_inside_the_container_of_its_node(witness):
    keys = {
        "reset": [{"shell": "ls /witness.py >/tmp/reset", "in": "n1"}, "touch /srv/on-the-node"],
        "actions": {"look": {"shell": "cat /tmp/reset | grep witness", "in": "n1"}},
    }
    write_yaml(witness / "roles/witness/system.yml", SYSTEM | keys)
    call(witness, "reset")
    run_fault(witness, {"type": "action", "name": "look"}, seconds=2)
    assert on(witness, "n1", "test ! -e /tmp/reset && ls /srv") == ["on-the-node"]
