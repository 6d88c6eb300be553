# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin has the played hosts. Templates see the others, and `up` names one that the site needs."""

from __future__ import annotations

import json
import re

import pytest
import yaml
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.exit_status import ExitStatus
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow]
INVENTORY = """
[web]
web1 ansible_host=203.0.113.10
web2 ansible_host=203.0.113.11
[services]
cache1 ansible_host=203.0.113.20
mon1 ansible_host=192.0.2.30
mail.example.com
quiet1 ansible_host=203.0.113.40
"""
CALLS = "for host in {{ hostvars.cache1.ansible_host }} {{ hostvars.mon1.ansible_host }} mail.example.com"
PLAYBOOK = f"""
- hosts: web
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/seen
        content: "{{{{ [groups.web, groups.services, hostvars.mon1.port] | to_json }}}}"
    - copy:
        dest: /usr/local/bin/caller
        content: "while sleep 1; do {CALLS}; do nc -z -w 1 $host 25; done; done"
    - copy:
        dest: /etc/systemd/system/caller.service
        content: |
          [Service]
          ExecStart=/bin/sh /usr/local/bin/caller
          [Install]
          WantedBy=multi-user.target
    - systemd: {{name: caller, state: started, enabled: true, daemon_reload: true}}
"""
DELEGATED = """
    - copy: {dest: /etc/delegated, content: "{{ inventory_hostname }}"}
      delegate_to: "{{ item }}"
      loop: [web1, quiet1]
"""
FILES = {"hosts": INVENTORY, "group_vars/services.yml": "port: 9090", "site.yml": PLAYBOOK}


def test_templates_see_the_other_hosts_and_up_names_those_that_a_service_or_a_task_needs(tmp_path):
    for name, text in FILES.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    call(tmp_path, "new", "rest", "--inventory=hosts", "--hosts-per-group=1", "--load=true")
    file = tmp_path / "inventories/rest/cluster.yml"
    described = yaml.safe_load(file.read_text()) | {"testbed_id": "otherhosts", "subnet": "10.77.193.0/24"}
    assert [node["name"] for node in described["nodes"]] == ["web1"]
    # As with public addresses, the host's network is one of many.
    described["twin"]["networks"][:0] = [{"subnet": f"10.78.{number}.0/24"} for number in range(11)]
    file.write_text(yaml.safe_dump(described))

    with cluster(tmp_path, "rest") as output:
        seen = json.loads(call(tmp_path, "ssh", "web1", "cat /etc/seen"))
        assert seen == [["web1"], ["cache1", "mon1", "mail.example.com", "quiet1"], 9090]
        calls = "\n".join(re.findall(r"^hosts  .*", output, re.MULTILINE))
        print(calls)
        assert all(name in calls for name in ("cache1", "mon1", "mail.example.com")), output
        assert "quiet1" not in calls
        assert "web2" not in calls

        (tmp_path / "site.yml").write_text(PLAYBOOK + DELEGATED)
        output = call(tmp_path, "up", status=int(ExitStatus.TESTBED_FAILED))
        print(output[-1500:])
        (node,) = yaml.safe_load(re.search(r"`(- \{name: .*?\})`", output)[1])
        assert node == {"name": "quiet1", "groups": ["services"]}

        described["nodes"].append(node | {"interfaces": {"eth0": "203.0.113.40"}})
        file.write_text(yaml.safe_dump(described))
        call(tmp_path, "up")
        assert call(tmp_path, "ssh", "quiet1", "cat /etc/delegated").strip() == "web1"
