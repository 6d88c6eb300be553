# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A playbook of the user's runs with a real Ansible, here against this machine."""

import json
import random
import subprocess
import sys
import time
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.launchers import (
    choose_launcher,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.ansible_adapter.loaded_cluster import (
    LoadedCluster,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.playbooks import without_task_selection
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible import guard
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.outcome import (
    Playbook,
    parse_tasks,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.users_ansible.playbooks import UsersPlaybooks

PLAY = """
- hosts: all
  gather_facts: false
  vars: {secret: hunter2}
  tasks:
    - {name: "Use {{ secret }}", debug: {}, changed_when: true}
    - {name: Shrug, fail: {}, ignore_errors: true}
    - {name: Break, fail: {msg: "{{ secret }}"}, when: inventory_hostname == 'n2'}
"""


def test_a_playbook_reports_the_tasks_of_each_node_without_secrets(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("hosts").write_text("n3\n[nodes]\nn1\nn2\nother\n[all:vars]\nansible_connection=local\n")
    Path("play.yml").write_text(PLAY)
    launcher = choose_launcher(LoadedCluster(), {"ansible_inventory_sources": ["hosts"]})
    playbooks = UsersPlaybooks(lambda: launcher)
    outcome = playbooks.run(Playbook(["play.yml"], ["-l", "n?"]), 300, show=print)
    assert outcome.status == "failed"
    assert set(outcome.by_host("changed")) == {"n1", "n2"}
    [[failed]] = outcome.by_host("failed", "unfinished").values()
    assert (failed.host, failed.name, failed.place, failed.message) == (
        "n2",
        "Break",
        "play.yml:8",
        "hunter2",
    )
    assert not any("hunter2" in task.model_dump_json() for task in outcome.tasks)
    assert playbooks.run(Playbook(["play.yml"]), 300, lambda: True).status == "interrupted"
    assert playbooks.run(Playbook(["play.yml"]), 0.05).status == "timed out"
    assert "given other.yml; allowed: a file" in playbooks.run(Playbook(["other.yml"]), 300).problem


@pytest.mark.parametrize("ending", ["limit", "death of the parent"])
def test_the_guard_also_kills_a_worker_in_a_session_of_its_own(ending):
    terms = f'{{"parent": \'$$\', "limit_s": {0.3 if ending == "limit" else 60}, "identity": {{}}}}'
    worker = "setsid sh -c 'echo started; exec sleep 60' & wait"
    command = [
        "sh",
        "-c",
        f'"$0" -I "$1" \'{terms}\' sh -c "$2"; true',
        sys.executable,
        guard.__file__,
        worker,
    ]
    began_s = time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.PIPE) as parent:
        if ending != "limit":
            assert parent.stdout.readline() == b"started\n"
            parent.kill()
        parent.stdout.read()
    assert time.monotonic() - began_s < 30


def test_damaged_lines_among_the_tasks_lose_no_other_task():
    rng = random.Random(1)
    task = {
        "host": "n1",
        "name": "a\x1b[2J\u2028",
        "place": "/site/a.yml:1",
        "action": "copy",
        "status": "ok",
    }
    lines = []
    for number in range(200):
        line = json.dumps({**task, "began_wall_s": number, "ended_wall_s": number}, ensure_ascii=False)
        lines += [line, rng.choice([line[: rng.randrange(len(line))], "[]", "null", '{"host": 1}'])]
    tasks = parse_tasks("\n".join(lines), Path("/site"))
    assert len(tasks) == 200
    assert all(task.name.isprintable() and task.place == "a.yml:1" for task in tasks)


def test_the_tags_of_a_twins_deployment_do_not_select_the_tasks_of_another_playbook():
    given = ["-b", "--tags", "web", "-tdb", "--tags=lb", "--skip-tags", "swap", "--timeout=5"]
    assert without_task_selection(given) == ["-b", "--skip-tags", "swap", "--timeout=5"]
