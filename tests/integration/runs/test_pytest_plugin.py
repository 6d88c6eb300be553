# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`Lab` and the pytest plugin on real nodes. Here, `lab` is this suite's own fixture."""

from __future__ import annotations

import http.client
import json
import os
import signal
import subprocess
import sys
import time

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.waiting import wait_until
from ansible_collections.foundation.testbed.plugins.plugin_utils.project.node_access import hosts_of
from foundation_testbed import BadInput, Lab, LabError, NotProved
from support import ROOT

pytestmark = [pytest.mark.lab, pytest.mark.slow]

SUITE = """
import pytest

def test_fails(lab, host):
    lab.fault("kill", "n1")
    assert host.service("etcd").is_running

def test_finds_a_healed_lab(lab, host):
    assert host.service("etcd").is_running
    with lab.fault("kill", "n1"):
        assert not host.service("etcd").is_running
"""
HANGS = """
import pathlib, time

def test_hangs(lab):
    lab.fault("kill", "n1", lease="%s")
    pathlib.Path("holder").write_text(str(lab._connection._process.pid))
    time.sleep(120)
"""


@pytest.fixture(scope="module")
def connected(lab):
    with Lab(lab.inventory) as opened:
        yield opened


@pytest.fixture
def own(connected):
    yield connected
    connected.heal()


def answers(own, node):
    server = http.client.HTTPConnection(own.nodes[node], 2379, timeout=1)
    try:
        server.request("GET", "/health")
        return server.getresponse().status == 200
    except OSError:
        return False
    finally:
        server.close()


def start_pytest(own, folder, text, *options):
    (folder / "test_user.py").write_text(text)
    plugins = ["-pfoundation_testbed.pytest_plugin", "-ptestinfra.plugin", "-pxdist.plugin"]
    return subprocess.Popen(
        [sys.executable, "-m", "pytest", "-c/dev/null", "--rootdir=.", "--disable-plugin-autoload", *plugins,
         f"--ansible-inventory={own.inventory}", *options],
        cwd=folder, env={**os.environ, "PYTHONPATH": f"{ROOT}/.collections:{ROOT}/python"},
        stdout=subprocess.PIPE, text=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
    )  # fmt: skip


@pytest.mark.parametrize(
    ("kind", "parameters"),
    [("kill", {}), ("terminate", {}), ("pause", {}), ("partition", {}), ("power", {"action": "off"})],
)
def test_a_node_is_out_of_service_only_within_the_block(own, kind, parameters):
    with own.fault(kind, "n1", **parameters) as fault:
        assert not answers(own, "n1")
    own.heal()
    assert answers(own, "n1") and fault.evidence["n1"]["effective"]


@pytest.mark.parametrize(
    ("arguments", "parameters"),
    [
        (["restart", "n1"], {}),
        (["link", "n1"], {"peers": "n2", "delay": "50ms"}),
        (["partition"], {"shape": "bridge"}),
        (["partition"], {"shape": "one_way", "groups": {"from": ["n1"], "to": ["n2"]}}),
        (["pressure", "n1"], {"resource": "memory", "target": 70}),
        (["disk_fill", "n1"], {"target": 80}),
        (["power", "n1"], {"action": "crash"}),
    ],
    ids=str,
)
def test_other_faults_are_proved_in_an_empty_block(own, arguments, parameters):
    with own.fault(*arguments, **parameters) as fault:
        assert fault.evidence


@pytest.mark.safety
def test_max_down_counts_all_active_faults_and_those_of_others_are_refused(own):
    with own.fault("pause", "n1"):
        with pytest.raises(BadInput, match="2 nodes down at once"):
            own.fault("pause", "n2")
        with Lab(own.inventory) as other, pytest.raises(LabError, match="another process fault is active"):
            other.fault("pause", "n2")
        own.fault("pause", "n2", max_down=2).end()


@pytest.mark.safety
def test_a_lock_ends_a_fault_unproved_and_refuses_the_next(own, lab):
    try:
        with pytest.raises(NotProved, match="ended early"), own.fault("pause", "n1"):
            lab.playbook("lock")
        for kind, action in (("process", "kill"), ("power", "off")):
            with pytest.raises(LabError, match=r"refused.*locked"):
                own.fault(kind, "n1", action=action)
    finally:
        lab.playbook("unlock")


@pytest.mark.safety
def test_a_plain_inventory_works_only_with_the_id_of_the_enrolment(lab, tmp_path):
    variables = hosts_of(lab.inventory)["n1"]
    hosts = {"n1": {name: value for name, value in variables.items() if name.startswith("ansible_")}}
    for name in (lab.testbed_id, "other"):
        (tmp_path / f"{name}.json").write_text(
            json.dumps({"all": {"hosts": hosts, "vars": {"testbed_id": name}}})
        )
    with Lab(tmp_path / "other.json") as other, pytest.raises(LabError, match=r"refused.*enrolled"):
        other.fault("pause", "n1", unit="etcd.service")
    with Lab(tmp_path / f"{lab.testbed_id}.json") as plain:
        assert plain.fault("pause", "n1", unit="etcd.service").evidence["n1"]["effective"]


def test_a_block_that_outlasts_its_lease_is_not_proved(own):
    with pytest.raises(NotProved, match="lease ran out"), own.fault("partition", "n1", lease="3s"):
        time.sleep(3)


def test_a_crash_point_that_the_test_does_not_reach_is_not_proved(own):
    fault = own.fault("crash_point", "n1", action="kill_before", point="write nothing")
    with pytest.raises(NotProved):
        fault.end()


@pytest.mark.parametrize("workers", ["-n0", "-n2"])
def test_a_failed_test_is_healed_and_testinfra_sees_the_faults(own, tmp_path, workers):
    output, _ = start_pytest(own, tmp_path, SUITE, "--hosts=ansible://n1", workers).communicate()
    assert "1 failed, 1 passed in" in output and "assert False" in output, output


@pytest.mark.safety
@pytest.mark.parametrize(
    ("number", "with_holder"), [(signal.SIGINT, False), (signal.SIGKILL, False), (signal.SIGKILL, True)]
)
def test_a_fault_ends_however_pytest_does(own, tmp_path, number, with_holder):
    with start_pytest(own, tmp_path, HANGS % ("10s" if with_holder else "5m")) as process:
        holder = wait_until(lambda: (tmp_path / "holder").exists() and (tmp_path / "holder").read_text(), 60)
        assert holder and not answers(own, "n1")
        if with_holder:
            workers = subprocess.check_output(["pgrep", "--parent", holder]).split()
            for pid in (holder, *workers):
                os.kill(int(pid), signal.SIGKILL)
        process.send_signal(number)
        process.communicate()
    assert wait_until(lambda: answers(own, "n1"), 30)
