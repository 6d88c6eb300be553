# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin of two virtual machines: its own kernels, the site's addresses, a user's image, and a power cut."""

from __future__ import annotations

import json
import sys

import pytest
import yaml
from own_project import call, cluster
from support import ROOT

sys.path.insert(0, str(ROOT / "tests" / "support"))
from host_roots import small_debian

pytestmark = [pytest.mark.lab, pytest.mark.slow]
CLUSTER = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": "vmtwin",
    "provider": "vm",
    "subnet": "10.77.134.0/24",
    "applications": ["vmtwin"],
    "partition_tolerance": 1,
    "min_operation_timeout": "5s",
    "scrape_interval": "10s",
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "users": ["admin"],
        "networks": [{"subnet": "10.77.133.0/24"}, {"subnet": "10.77.135.0/24"}],
    },
    "nodes": [
        {"name": "a", "groups": ["web"], "interfaces": {"eth1": "10.77.133.11", "eth0": "10.77.135.11"}},
        {"name": "b", "groups": ["web", "own"], "interfaces": {"eth1": "10.77.133.12"}},
    ],
}
PLAYBOOK = """
- hosts: all
  remote_user: admin
  become: true
  tasks:
    - apt: {name: webfs}
    - command: sysctl -w vm.swappiness=7
    - command: ping -c1 -W10 10.77.135.11
    - copy:
        dest: /etc/deployed
        content: "{{ ansible_default_ipv4.interface }} {{ ansible_interfaces | sort | join(',') }}"
"""
FILES = {
    "roles/vmtwin/system.yml": "title: site\nunits: [webfs.service]\nload: curl -sS -m 5 http://10.77.133.11:8000/",
    "hosts": "[web]\na ansible_host=10.77.133.11\nb ansible_host=10.77.133.12\n[own]\nb\n",
    "ansible.cfg": "[defaults]\ntimeout = 60\n[ssh_connection]\npipelining = true\n",
    "site.yml": PLAYBOOK,
    "scenarios/cut.yml": json.dumps(
        {
            "name": "cut",
            "system": "vmtwin",
            "duration": "40s",
            "recovery_wait": "300s",
            "conditions": [{"type": "power", "action": "off", "nodes": ["b"], "at": "10s", "for": "10s"}],
        }
    ),
}


def test_a_twin_of_two_machines_is_deployed_and_keeps_its_addresses_through_a_power_cut(tmp_path):
    image = {"from": f"docker-archive:{small_debian()}", "packages": ["systemd-resolved"]}
    described = CLUSTER | {"group_image": {"own": image}}
    cluster_file = {"inventories/vmtwin/cluster.yml": yaml.safe_dump(described, sort_keys=False)}
    for name, text in (FILES | cluster_file).items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    with cluster(tmp_path, "vmtwin"):
        assert call(tmp_path, "ssh", "a", "cat /etc/deployed") == "eth1 eth0,eth1,lo"
        assert call(tmp_path, "ssh", "a", "cat /proc/sys/vm/swappiness") == "7\n"
        on_image = "ls /etc/apt/sources.list.d; modprobe wireguard && grep 10.77.133 /etc/resolv.conf"
        assert "vendor.list" in call(tmp_path, "ssh", "b", on_image)
        assert "verdict PASS" in call(tmp_path, "run", "cut")
        call(tmp_path, "ssh", "a", "ping -c1 -W10 10.77.133.12")
