# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's playbooks run on a twin as they do at home, also after a failure or Ctrl-C."""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import textwrap

import pytest
import yaml
from ansible.parsing.vault import VaultLib, VaultSecret
from own_project import call, cluster, command
from support import ROOT, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "athome",
    "subnet": "10.77.137.0/24",
    "applications": ["athome"],
    "twin": {
        "folder": "../../deploy",
        "inventories": ["staging", "more/hosts.yml"],
        "playbooks": ["first.yml", "second.yml"],
        "arguments": "--become -K -e 'given=\"{{ 1 + 1 }}\"' --skip-tags never_here --vault-id a@pass.txt",
        "users": ["admin"],
        "networks": [{"subnet": "10.77.136.0/24"}, {"subnet": "10.77.138.0/24"}],
    },
    "nodes": [
        {"name": "web2", "groups": ["nodes"], "interfaces": {"eth1": "10.77.136.12", "eth0": "10.77.138.12"}},
        {"name": "vagrant", "groups": ["nodes"]},
    ],
}
SECRET = VaultLib([("a", VaultSecret(b"key"))]).encrypt("inline", vault_id="a").decode()
FIRST = """
- hosts: all
  tasks:
    - fail: {msg: the tag has no effect}
      tags: never_here
    - copy:
        dest: /etc/seen
        content: "{{ seen | to_json }}"
      vars:
        seen:
          all: "{{ groups.all }}"
          variables: "{{ [by_inventory, by_playbook, second, inline | string, given | int] }}"
          login: "{{ ansible_env.SUDO_USER }}"
          addresses: "{{ ansible_all_ipv4_addresses | sort }}"
          password: "{{ lookup('password', 'generated.txt') }}"
          note: "{{ lookup('file', 'note.txt') }}"
    - command: ping -c1 -W5 10.77.138.12
    - name: Be as slow as a host on a busy machine
      ping:
      vars: {ansible_become_exe: sleep 13 && sudo}
      run_once: true
      when: lookup('file', 'note.txt') == 'first'
    - command: ssh admin@{{ inventory_hostname }} true
      delegate_to: localhost
      become: false
    - copy: {dest: note.txt, content: by a task}
      delegate_to: localhost
      run_once: true
"""
FILES = {
    "inventories/athome/cluster.yml": yaml.safe_dump(CLUSTER, sort_keys=False),
    "roles/athome/system.yml": "title: site\nunits: [ssh.service]\nload: bash -c 'echo >/dev/udp/web2/7000'",
    "scenarios/calm.yml": "{name: calm, system: athome, duration: 2s}",
    "deploy/ansible.cfg": "[defaults]\nremote_user = admin\nprivate_key_file = missing\nask_pass = true",
    "deploy/pass.txt": "key",
    "deploy/note.txt": "first",
    "deploy/staging/hosts": "[nodes]\nweb2 ansible_host=10.77.136.12 ansible_port=2200\nweb3\n"
    "vagrant ansible_host=127.0.0.1 ansible_port=2222 ansible_password=vagrant",
    "deploy/staging/group_vars/nodes.yml": "by_inventory: 1",
    "deploy/group_vars/nodes.yml": "by_playbook: 2",
    "deploy/more/hosts.yml": "all:\n  vars:\n    inline: !vault |\n" + textwrap.indent(SECRET, " " * 6),
    "deploy/more/group_vars/all.yml": "second: 3",
    "deploy/first.yml": FIRST,
    "deploy/second.yml": "- {hosts: web2, gather_facts: false, tasks: []}",
}


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    folder = tmp_path_factory.mktemp("athome")
    for name, text in FILES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    with cluster(folder, "athome") as output:
        assert "The twin leaves out web3" in output
        assert "the ansible_host of vagrant is 10.77.136.2" in output
        yield folder


def seen(project):
    return json.loads(call(project, "ssh", "web2", "cat /etc/seen"))


def end_with(project, task):
    (project / "deploy/second.yml").write_text(f"- {{hosts: web2, gather_facts: false, tasks: [{task}]}}")


def test_the_playbooks_get_their_hosts_variables_arguments_and_user(project):
    assert seen(project) | {"password": ""} == {
        "all": ["web2", "vagrant"],
        "variables": [1, 2, 3, "inline", 2],
        "login": "admin",
        "addresses": ["10.77.136.12", "10.77.138.12"],
        "password": "",
        "note": "first",
    }


def test_any_name_server_knows_the_sites_hosts_and_the_outside_refuses_at_once(project):
    script = (
        "cp /etc/hosts /etc/resolv.conf /root; echo > /etc/hosts;"
        "echo nameserver 198.51.100.53 > /etc/resolv.conf;"
        "getent hosts vagrant; cp /root/hosts /root/resolv.conf /etc;"
        "curl -sm 20 http://198.51.100.1:5432; echo $?; ping -c1 198.51.100.1 > /dev/null; echo $?"
    )
    assert call(project, "ssh", "web2", script).split() == ["10.77.136.2", "vagrant", "7", "1"]


def test_a_failed_task_is_shown_with_its_reason_and_the_lab_stays_up_for_the_next_try(project):
    before = seen(project)
    end_with(project, "{name: Fetch, get_url: {url: 'https://vendor.invalid/a', dest: /tmp/a}}")
    (project / "deploy/note.txt").write_text("second")
    output = call(project, "up", status=2)
    assert "| Request failed" in output and "PLAY RECAP" not in output
    assert "'Fetch' (second.yml:1)" in output
    assert "inventories/athome/cluster.yml: vendor.invalid" in output
    assert seen(project) == before | {"note": "second"}  # with the same password
    assert not (project / "deploy/generated.txt").exists()


def test_tasks_of_the_systems_role_are_refused_as_they_would_run_outside_the_seal(project):
    (project / "roles/athome/tasks").mkdir()
    try:
        assert "roles/athome/tasks:" in call(project, "up", status=12)
    finally:
        (project / "roles/athome/tasks").rmdir()


def sleepers():
    lines = subprocess.check_output(["ps", "-eo", "args"], text=True).splitlines()
    return [line for line in lines if line == "sleep 4711"]


@pytest.mark.parametrize("ending", [signal.SIGINT, signal.SIGKILL])
def test_nothing_in_the_seal_outlives_the_command(project, ending):
    end_with(project, "{command: sleep 4711, delegate_to: localhost}")
    with subprocess.Popen(
        [sys.executable, "-m", command.__name__, "up"],
        cwd=project,
        env={**os.environ, "PYTHONPATH": str(ROOT / ".collections")},
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
    ) as child:
        try:
            wait_until(sleepers, "the task on the controller", 300)
        finally:
            child.send_signal(ending)
    wait_until(lambda: not sleepers(), "the end of the task")


def test_a_run_deploys_a_changed_repository_first_but_not_an_unchanged_one(project):
    end_with(project, "{shell: echo >> /etc/deployments}")
    for _time in range(2):
        call(project, "run", "calm")
        assert call(project, "ssh", "web2", "cat /etc/deployments") == "\n"
