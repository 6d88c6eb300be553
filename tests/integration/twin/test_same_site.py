# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Inside the seal, the playbooks see the user's own site, and still log in only with the lab's key."""

from __future__ import annotations

import json

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.module_utils.lab.paths import LabPaths
from own_project import call, cluster
from support import STATE_DIR

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "samesite",
    "subnet": "10.77.214.0/24",
    "applications": ["samesite"],
    "twin": {
        "folder": "../../deploy",
        "inventories": ["staging.yml", "more"],
        "playbooks": ["site.yml"],
        "users": ["admin"],
        "networks": [{"subnet": "10.77.215.0/24"}],
    },
    "nodes": [{"name": "node1", "groups": ["db"]}, {"name": "node2", "groups": ["db"]}],
}
STAGING = """
all:
  hosts: {node1: {}}
  vars:
    backends: {primary: a, fallback: b}
    ports: {80: http}
    ansible_user: admin
    ansible_password: sesame
    ansible_become_password: "{{ ansible_password }}"
    ansible_ssh_private_key_file: ~/.ssh/not_on_this_machine
"""
PLAYBOOK = """
- hosts: all
  become: true
  gather_facts: false
  tasks:
    - shell: "echo admin:{{ ansible_password }} | chpasswd; echo 'admin ALL=(ALL) ALL' > /etc/sudoers.d/zz"
    - copy: {dest: /etc/seen, content: "{{ seen | to_json }}"} # sudo now asks for the password
      run_once: true
      vars:
        seen:
          groups: "{{ [groups.all, groups.db] }}"
          variables: "{{ (backends | list) + [ports[80]] }}"
          sources: "{{ groups.all | map('extract', hostvars, 'inventory_file') | map('basename') | list }}"
          key: "{{ lookup('file', ansible_ssh_private_key_file + '.pub') }}"
"""
FILES = {
    "inventories/samesite/cluster.yml": yaml.safe_dump(CLUSTER, sort_keys=False),
    "roles/samesite/system.yml": "title: site\nunits: [ssh.service]\nload: 'true'",
    "deploy/ansible.cfg": "[defaults]\nvault_identity_list = dev@$PWD/pass.txt, prod@~/not_on_this_machine",
    "deploy/pass.txt": "key",
    "deploy/staging.yml": STAGING,
    "deploy/more/db": "[db]\nnode2\nnode1",
    "deploy/more/broken": "node3 ansible_host = 10.77.215.13",
    "deploy/site.yml": PLAYBOOK,
}


def test_the_playbooks_get_the_order_sources_and_password_of_home_and_the_labs_key(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    with cluster(tmp_path, "samesite") as output:
        assert "Ansible cannot parse more/broken" in output
        assert "The vault id prod has no password" in output
        assert json.loads(call(tmp_path, "ssh", "node1", "cat /etc/seen")) == {
            "groups": [["node1", "node2"], ["node2", "node1"]],
            "variables": ["primary", "fallback", "http"],
            "sources": ["staging.yml", "db"],
            "key": (LabPaths(STATE_DIR, "samesite").ssh / "id_ed25519.pub").read_text().strip(),
        }
