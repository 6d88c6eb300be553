# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compromised nodes may answer anything to any module without affecting the controller."""

from __future__ import annotations

import json
import os
import resource
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.engine.session import GREET
from ansible_collections.foundation.testbed.tests.support.small_run import plan

ROOT = Path(__file__).resolve().parents[3]
# The callback `live` derives such a limit from the machine's memory, which would take too long to fill.
ENOUGH_BYTES = 500_000_000
OF_A_RUN, OF_A_NODE = {"folder": "{{ home }}/r"}, {"testbed_id": "t"}
MODULES = {
    "collect": OF_A_RUN,
    **dict.fromkeys(("fault_info", "lock", "heal"), OF_A_NODE),
    "partition": {**OF_A_NODE, "peers": "template", "for": "9s"},
}
PLAYBOOK = [{
    "hosts": "nodes",
    "gather_facts": False,
    "tasks": [
        *(
            task
            for module, arguments in MODULES.items()
            for task in (
                {
                    f"foundation.testbed.{module}": arguments,
                    "register": "answer", "ignore_errors": True,
                },
                {"ansible.builtin.debug": {"var": "answer"}},
            )
        ),
        {"ansible.builtin.debug": {
            "msg": "{{ inventory_hostname }} has {{ testbed_address }}, one of {{ groups['nodes'] | length }}"
        }},
    ],
}]  # fmt: skip


def answers(home):
    """Return the answer that each node gives to every request."""
    evil = f"touch {home}/owned"
    return {
        "path": {"changed": True, "archive": f"/x\n!{evil}\n", "folder": "/etc", "dest": "/etc"},
        "template": {"changed": True, "msg": f"{{{{ lookup('pipe', '{evil}') }}}}"},
        "escape": {"failed": True, "msg": "\x1b[2J\x1b]0;owned\x07", "warnings": ["\x1b[2J\x9b2J"]},
        "facts": {"ansible_facts": {"testbed_address": "owned", "ansible_sftp_executable": f"{home}/facts"}},
        "host": {"add_host": {"host_name": "more", "groups": ["nodes"], "host_vars": {}}},
        "garbage": "}{ \x1b[2J",
        "nothing": "",
        "endless": "",
    }


def play(playbook, tmp_path, reads="cat"):
    """Return what Ansible prints for a playbook on such nodes; a node answers when `reads` has ended."""
    hosts = {}
    for name, answer in answers(tmp_path).items():
        text = answer if isinstance(answer, str) else json.dumps(answer)
        (tmp_path / f"{name}.answer").write_text(text)
        shell = tmp_path / name
        answered = "yes" if name == "endless" else f"cat {shell}.answer"
        shell.write_text(f"#!/bin/sh\n{reads} > /dev/null\n{answered}\n")
        shell.chmod(0o755)
        hosts[name] = {
            "ansible_connection": "local", "ansible_shell_executable": str(shell),
            "testbed_address": "10.0.0.1", "home": str(tmp_path), "testbed_id": "t", "testbed_provider": "vm",
            "testbed_applications": [], "testbed_units": [], "testbed_log_paths": [],
        }  # fmt: skip
    *nodes, observer = ({"name": name} for name in hosts)
    planned = plan(nodes=nodes, observers=[observer])
    (tmp_path / "r").mkdir()
    (tmp_path / "r/plan.json").write_text(planned.model_dump_json(by_alias=True))
    (tmp_path / "r/run.json").write_text(json.dumps({"start_wall_ns": 0, "began_wall_ns": 0}))
    (tmp_path / "hosts.yml").write_text(json.dumps({"nodes": {"hosts": hosts}}))
    (tmp_path / "playbook.yml").write_text(json.dumps(playbook))
    command = [Path(sys.executable).with_name("ansible-playbook"), "-i", tmp_path / "hosts.yml"]
    done = subprocess.run(
        [*command, tmp_path / "playbook.yml"],
        capture_output=True,
        text=True,
        check=False,
        timeout=900,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, (ENOUGH_BYTES, ENOUGH_BYTES)),
        env={**os.environ, "ANSIBLE_CONFIG": str(ROOT / "ansible.cfg"), "ANSIBLE_LOCAL_TEMP": str(tmp_path)},
        cwd=ROOT,
    )
    return done.stdout + done.stderr


@pytest.mark.slow
def test_hostile_nodes_leave_the_controller_as_it_is(tmp_path):
    output, names = play(PLAYBOOK, tmp_path), list(answers(tmp_path))
    for name in names:
        assert f"{name} has 10.0.0.1, one of {len(names)}" in output, output
    assert "lookup(" in output
    assert not (tmp_path / "owned").exists()
    assert not [character for character in output if character < " " and character not in "\n\t"]
    assert "\x9b" not in output


def test_the_engine_refuses_each_hostile_node_and_stays_as_it_is(tmp_path):
    task = {"foundation.testbed.carry_out": {"folder": str(tmp_path / "r")}}
    output = play(
        [{"hosts": "localhost", "gather_facts": False, "tasks": [task]}], tmp_path, f"{GREET}; head -1"
    )
    reasons = json.loads((tmp_path / "r/results.json").read_text())["reasons"]
    assert [reason.partition(" cannot run: ")[0] for reason in reasons] == list(answers(tmp_path)), output
    assert not (tmp_path / "owned").exists()
    assert not [character for character in output if character < " " and character not in "\n\t"]
    assert "\x9b" not in output
