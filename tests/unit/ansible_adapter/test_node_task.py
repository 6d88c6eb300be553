# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tasks that a node's agent runs for Ansible, and the installation of the agent."""

from __future__ import annotations

import io
import json
import subprocess
import sys
from hashlib import sha256
from types import SimpleNamespace

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.agent import enrolment, tasks
from ansible_collections.foundation.testbed.plugins.module_utils.agent.install import install
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.node_task import run_on_node
from ansible_collections.foundation.testbed.plugins.plugin_utils.packing.agent_archive import agent_archive


@pytest.fixture
def answer(tmp_path, monkeypatch, capsys):
    """A function that runs a task on a node of the testbed `mine`, and returns its answer."""
    marker = tmp_path / "enrolment.json"
    marker.write_text('{"testbed_id": "mine"}')
    monkeypatch.setattr(tasks, "require", lambda testbed_id: enrolment.require(testbed_id, marker))

    def ask(module, check=False, **arguments):
        task = {"module": module, "check": check, "arguments": arguments}
        monkeypatch.setattr(sys, "stdin", io.StringIO(json.dumps(task)))
        tasks.main()
        return json.loads(capsys.readouterr().out)

    return ask


def test_a_task_is_done_on_a_host_of_the_testbed(answer, monkeypatch):
    monkeypatch.setattr(tasks.system, "status", lambda name: {"healthy": name == "etcd", "error": None})
    health = {"healthy": True, "error": None}
    assert answer("healthy", testbed_id="mine", system="etcd", timeout_s=1) == {
        "changed": False,
        "health": health,
    }
    failed = answer("healthy", testbed_id="mine", system="kv", timeout_s=0)
    assert failed["msg"].startswith("kv is not healthy after 0 s: it reports that it is not healthy")


@pytest.mark.parametrize("module", tasks.TASKS)
@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ({"testbed_id": "theirs"}, "enrolled in the testbed 'mine', not in 'theirs'"),
        ({"testbed_id": "../.."}, "given '../..'; allowed: at most 11 lower-case letters"),
        ({"testbed_id": "mine", "run": "../x"}, "given '../x'; allowed: the name of a run"),
    ],
)
def test_no_task_is_done_elsewhere_or_on_other_paths(answer, monkeypatch, module, arguments, words):
    monkeypatch.setitem(tasks.TASKS, module, lambda *_task, **_arguments: pytest.fail("it was done"))
    refused = answer(module, **arguments)
    assert refused["failed"] and words in refused["msg"]


def controller(module, stdout, **arguments):
    """Return the task's result if the node prints this, and the commands that were sent to the node."""
    commands = []

    def execute(command, in_data):
        commands.append((command, json.loads(in_data) if in_data.startswith(b"{") else "an agent"))
        return {"stdout": stdout, "stderr": "", "rc": 0}

    action = SimpleNamespace(
        _task=SimpleNamespace(action=f"foundation.testbed.{module}", check_mode=False, args=arguments),
        validate_argument_spec=lambda specification: (None, {**dict.fromkeys(specification), **arguments}),
        _connection=SimpleNamespace(become=None),
        _low_level_execute_command=execute,
    )
    return run_on_node(action, {"testbed_id": "inventory"}), commands


def test_only_what_is_documented_comes_back_from_a_node():
    text = {"changed": True, "stopped": ["a"], "ansible_facts": {"x": 1}, "add_host": {"host_name": "x"}}
    returned, ((command, task),) = controller("heal", json.dumps(text), testbed_id="t")
    assert returned == {"changed": True, "stopped": ["a"]}
    assert " /usr/local/lib/foundation-testbed/agent task" in command
    assert task == {"module": "heal", "check": False, "arguments": {"testbed_id": "t"}}


def test_the_testbed_is_that_of_the_inventory_by_default():
    _returned, ((_command, task),) = controller("heal", "{}")
    assert task["arguments"] == {"testbed_id": "inventory"}


@pytest.mark.parametrize("stdout", ["", "}{ \x1b[2J", "7", "[" * 100_000])
def test_an_answer_that_is_none_is_a_failure_in_one_line(stdout):
    returned, _commands = controller("heal", stdout, testbed_id="t")
    assert returned["failed"] and returned["msg"].isprintable() and "`testbed up`" in returned["msg"]


def test_an_installed_agent_is_compiled_and_replaces_the_previous_one(tmp_path):
    archive, target = tmp_path / "agent.pyz", tmp_path / "agent"
    archive.write_bytes(agent_archive({}))
    (target / "of_the_previous_one").mkdir(parents=True)
    install(archive, target)
    assert (target / "checksum").read_text() == sha256(agent_archive({})).hexdigest()
    assert list(target.rglob("agent/__pycache__/cli.*.pyc"))
    assert sorted(path.name for path in tmp_path.iterdir()) == ["agent", "agent.pyz"]
    done = subprocess.run([sys.executable, "-I", target, "x"], capture_output=True, text=True, check=False)
    assert not (target / "of_the_previous_one").exists() and "unknown verb 'x'" in done.stderr
