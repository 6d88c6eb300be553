# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The example system in docs/adding-a-system.md is complete: it can be described, deployed and queried."""

from __future__ import annotations

import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import load_client
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.systems import read_system
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.source_file import read_source
from ansible_collections.foundation.testbed.plugins.plugin_utils.scenario.scenario import load_scenario

PAGE = Path(__file__).parents[3] / "docs" / "adding-a-system.md"
FILE = re.compile(r"`((?:roles|inventories|scenarios)/kv[^`]+)`[^\n]*\n\n```\w+\n(.*?)^```$", re.M | re.S)
COPY, SERVICE = "ansible.builtin.copy", "ansible.builtin.systemd_service"
START_S = 10.0


@pytest.fixture
def project(project, tmp_path):
    """A folder with every file shown on the page."""
    for name, text in FILE.findall(PAGE.read_text(encoding="utf-8")):
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    return tmp_path


@pytest.fixture
def roles(project):
    return project / "roles"


@pytest.fixture
def adapter(roles, monkeypatch):
    """The page's client module, pointed at a free port."""
    module = load_client(roles / "kv/files/client.py")
    with socket.create_server(("127.0.0.1", 0)) as free:
        monkeypatch.setattr(module, "PORT", free.getsockname()[1])
    return module


@pytest.fixture
def client(adapter):
    return adapter.Client({"n1": "127.0.0.1", "n2": "127.0.0.1"}, 5.0, {})


@pytest.fixture
def server(roles, adapter):
    """The page's server, once the page's client reports it as healthy."""
    process = subprocess.Popen([sys.executable, str(roles / "kv/files/kv.py"), str(adapter.PORT)])
    try:
        deadline = time.monotonic() + START_S
        while not (status := adapter.status())["healthy"]:
            assert process.poll() is None, "the server ended"
            assert time.monotonic() < deadline, f"not healthy after {START_S:g} s: {status['error']}"
            time.sleep(0.02)
        yield process
    finally:
        process.kill()
        process.wait()


def outcome(completion):
    return completion.type, completion.value, completion.error


def test_its_description_is_valid(roles):
    system = read_system("kv")
    assert (system.units, system.workloads) == (["kv.service"], ["register"])


def test_its_tasks_install_the_files_and_units_that_it_describes(roles, adapter):
    system = read_system("kv")
    tasks = yaml.safe_load((roles / "kv/tasks/main.yml").read_text(encoding="utf-8"))
    copies = [task[COPY] for task in tasks if COPY in task]
    assert [copy["dest"] for copy in copies] == system.config_paths
    assert all((roles / "kv/files" / copy["src"]).is_file() for copy in copies if "src" in copy)
    (unit,) = (copy["content"] for copy in copies if "content" in copy)
    assert f"ExecStart=/usr/bin/python3 /opt/kv.py {system.ports['client']}\n" in unit
    assert [task[SERVICE]["name"] for task in tasks if SERVICE in task] == system.units


def test_its_cluster_and_its_scenario_are_valid(project):
    source = read_source(project / "inventories/kv/cluster.yml")
    assert parse_cluster(*source, {"kv"}).system_names() == ["kv"]
    assert load_scenario(project / "scenarios/kv_killed.yml").system == "kv"


def test_its_client_reads_writes_and_compares(server, client):
    key = "20261219T220000Z-my scenario/r0-4"
    assert outcome(client.invoke("read", key, None)) == ("ok", None, None)
    assert outcome(client.invoke("write", key, 1)) == ("ok", 1, None)
    assert outcome(client.invoke("read", key, None)) == ("ok", 1, None)
    assert outcome(client.invoke("cas", key, [1, 2])) == ("ok", [1, 2], None)
    assert outcome(client.invoke("cas", key, [1, 3])) == ("fail", [1, 3], "mismatch")
    assert outcome(client.invoke("read", key, None)) == ("ok", 2, None)


def test_a_dead_server_certainly_did_nothing(server, adapter, client):
    server.kill()
    server.wait()
    for f, value in (("read", None), ("write", 1), ("cas", [1, 2])):
        assert outcome(client.invoke(f, "key", value)) == ("fail", value, "ConnectionRefusedError")
    assert adapter.status() == {"healthy": False, "error": "ConnectionRefusedError"}


@pytest.mark.parametrize(("f", "value", "kind"), [("read", None, "fail"), ("write", 1, "info")])
def test_a_write_without_an_answer_may_have_happened(adapter, client, f, value, kind):
    def hang_up():
        connection, _ = listening.accept()
        connection.recv(1)
        connection.close()

    with socket.create_server(("127.0.0.1", adapter.PORT)) as listening:
        dying = threading.Thread(target=hang_up)
        dying.start()
        completion = client.invoke(f, "key", value)
        dying.join()
    assert (completion.type, completion.node, client.node) == (kind, "n1", "n2")
    assert completion.error
