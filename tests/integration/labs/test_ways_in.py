# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Each way in leads from `testbed new` to a verdict: a role, a Compose file and a playbook."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.judgement import LOST_WRITES
from ansible_collections.foundation.testbed.tests.support.oci_images import debian_layers, write_image
from judging import last_campaign
from own_project import call, cluster
from support import HERE, ROOT, record

pytestmark = pytest.mark.lab
USERS_TEST = """
import socket, pytest

def test_a_killed_server_refuses_connections(lab):
    server = (lab.nodes["n1"], 7000)
    socket.create_connection(server).close()
    with lab.fault("kill", "n1"), pytest.raises(ConnectionRefusedError):
        socket.create_connection(server)
"""
# Redis, as Debian sets it up, saves its data only now and then.
PLAYBOOK = """
- hosts: db
  gather_facts: false
  tasks:
    - apt: {name: redis-server, install_recommends: false}
    - shell: |
        printf '%s\\n' 'bind 0.0.0.0' 'protected-mode no' 'repl-diskless-sync-delay 0' >> redis.conf
        {% if inventory_hostname == 'db1' %}echo 'replicaof 10.77.204.12 6379' >> redis.conf{% endif %}

        systemctl restart redis-server
      args: {chdir: /etc/redis}
"""


def edit(path, **keys):
    path.write_text(yaml.safe_dump(yaml.safe_load(path.read_text()) | keys))


def new_project(folder, name, subnet, *options):
    call(folder, "new", name, *options)
    edit(folder / f"inventories/{name}/cluster.yml", testbed_id=name, subnet=subnet)


def run(folder, *conditions, duration="8s", status=0):
    """Run the scenario that `new` has written, shortened and with these faults; return its results."""
    (scenario,) = folder.glob("scenarios/*.yml")
    edit(scenario, duration=duration, conditions=list(conditions))
    call(folder, "run", scenario.stem, status=status)
    results = record(folder / "runs/latest", "results.json")
    assert [fault["proved"] for fault in results["faults"]] == [True] * len(conditions)
    return results


def run_pytest(folder, text):
    (folder / "test_user.py").write_text(text)
    options = [
        "-c/dev/null",
        "--rootdir=.",
        "--disable-plugin-autoload",
        "-pfoundation_testbed.pytest_plugin",
    ]
    environment = {**os.environ, "PYTHONPATH": f"{ROOT}/.collections:{ROOT}/python"}
    command = [sys.executable, "-m", "pytest", *options, "test_user.py"]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def test_a_role_passes_a_restart_and_a_test_with_the_pytest_fixture(tmp_path):
    new_project(tmp_path, "wrole", "10.77.201.0/24")
    actions = {"restart": {"command": "systemctl restart wrole.service"}}
    edit(tmp_path / "roles/wrole/system.yml", actions=actions)
    restart = {"type": "action", "name": "restart", "nodes": ["n1"], "at": "1s", "for": "4s"}
    with cluster(tmp_path, "wrole"):
        assert run(tmp_path, restart)["verdict"] == "pass"
        tested = run_pytest(tmp_path, USERS_TEST)
        assert tested.returncode == 0, tested.stdout + tested.stderr


@pytest.mark.slow
def test_a_compose_application_that_loses_an_order_fails_only_that_check(tmp_path):
    write_image(tmp_path / "python.tar", debian_layers())
    shutil.copytree(HERE / "images/acknowledging", tmp_path / "app")
    server = {
        "image": "docker-archive:python.tar",
        "command": "python3 /app/server.py",
        "volumes": ["./app:/app:ro"],
        "expose": [80],
    }
    (tmp_path / "compose.yaml").write_text(yaml.safe_dump({"services": {"server": server}}))
    load = "curl -fsS -m 5 -X POST server/loses/$TESTBED_ID"
    new_project(tmp_path, "wcompose", "10.77.202.0/24", "--compose", "compose.yaml", "--load", load)
    edit(
        tmp_path / "roles/wcompose/system.yml",
        acknowledged={"none is lost": {"http": "http://server/", "within": "2s"}},
        eventually={"the file is there": {"in": "server", "command": "test -e /orders"}},
    )
    edit(tmp_path / "scenarios/wcompose_killed.yml", excuse_starvation=False)
    pause = {"type": "process", "action": "pause", "nodes": ["server"], "at": "4s", "for": "2s"}
    with cluster(tmp_path, "wcompose"):
        checks = run(tmp_path, pause, status=10)["named_checks"]
    verdicts = {check["name"]: check["verdict"] for check in checks}
    assert verdicts == {"none is lost": "fail", "the file is there": "pass"}


class TestTheTwinOfAPlaybook:
    @pytest.fixture(scope="class")
    def twin(self, tmp_path_factory):
        folder = tmp_path_factory.mktemp("wtwin")
        (folder / "hosts").write_text("[db]\ndb1 ansible_host=10.77.204.11\ndb2 ansible_host=10.77.204.12\n")
        (folder / "site.yml").write_text(PLAYBOOK)
        site = ["--inventory", "hosts", "--playbook", "site.yml", "--load", "redis://10.77.204.12"]
        new_project(folder, "wtwin", "10.77.203.0/24", *site)
        with cluster(folder, "wtwin"):
            yield folder

    def test_it_recovers_from_an_interface_that_was_down(self, twin):
        edit(twin / "roles/wtwin/system.yml", longest_outage="20s")
        down = {"type": "interface", "nodes": ["db2"], "at": "2s", "for": "2s"}
        assert run(twin, down, duration="12s")["outages"]

    def test_the_grid_finds_the_primary_and_the_writes_that_its_crash_loses(self, twin):
        # A short limit keeps the test short, as each run of a cell lasts more than twice the limit.
        edit(twin / "roles/wtwin/system.yml", longest_outage="4s")
        call(twin, "grid", "--only", "db/redis-server (active),crashed", "--labs", "1", status=10)
        summary = last_campaign(twin)
        (cell,) = [cell for cell in summary.grid.cells if cell.has_failed]
        assert (cell.row, cell.hosts) == ("db/redis-server (active)", ["db2"])
        assert cell.lost > 0
        assert [finding.kind for finding in summary.findings] == [LOST_WRITES]
