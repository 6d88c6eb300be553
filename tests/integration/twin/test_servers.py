# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A twin's containers pass for ordinary servers, leave this machine's kernel alone, and stay reachable."""

from __future__ import annotations

import json
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from judging import assert_judged, last_results
from own_project import call, cluster
from support import record

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NAME = "ordinary"
WEB, DATABASE = "10.77.141.11", "10.77.141.12"
SHARED = ("vm.swappiness", "net.core.rmem_max", "net.core.netdev_max_backlog")
OWN = ("kernel.shmmni", "net.core.somaxconn")
TUNED = Path("/sys/kernel/mm/transparent_hugepage/khugepaged/pages_to_scan")
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.77.142.0/24",
    "applications": [NAME],
    "resource_limits": {"memory": "384MiB", "cpus": 1},
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "users": ["deploy"],
        "networks": [{"subnet": "10.77.141.0/24"}],
    },
    "nodes": [{"name": "web", "interfaces": {"ens5": WEB}}, {"name": "db", "interfaces": {"ens5": DATABASE}}],
}
PLAYBOOK = """
- hosts: all
  become: true
  tasks:
    - assert:
        that:
          - ansible_facts.memtotal_mb == 384 and 0 < ansible_facts.memfree_mb < 384
          - ansible_facts.swaptotal_mb == 0 and ansible_facts.processor_vcpus == 1
          - ansible_facts.lsb.codename == ansible_facts.distribution_release
          - ansible_facts.ens5.ipv4.address == ansible_facts.default_ipv4.address == ansible_host
    - assert: {that: ansible_facts.processor_nproc == 1}
    - {command: "true", become_method: su}
    - user: {name: app}
    - {command: gpg --version, become_user: app}
    - cron: {name: boot, special_time: reboot, job: touch /run/cron-has-run}
    - systemd: {name: fstrim.timer, enabled: true, state: started}
    - when: inventory_hostname == "web"
      block:
        - apt: {name: [apparmor, systemd-resolved]}
        - command: apparmor_parser --replace /etc/apparmor.d/lsb_release
        - systemd: {name: systemd-resolved, enabled: true, state: started}
        - shell: grep -q 127.0.0.53 /etc/resolv.conf && getent hosts outside.example.org
    - when: inventory_hostname == "db"
      block:
        - apt: {name: [unbound, dns-root-data, bind9-host], install_recommends: false}
        - service: {name: unbound, state: started}
        - command: host -t A outside.example.org 127.0.0.1
    - hostname: {name: renamed}
    - copy:
        dest: /etc/sysctl.d/60-site.conf
        content: |
          net.ipv4.conf.ens5.arp_ignore = 1
          {% for name, value in settings.items() %}
          {{ name }} = {{ value }}
          {% endfor %}
    - command: sysctl {{ item }}
      loop: [-p /etc/sysctl.d/60-site.conf, --system, "-w vm.swappiness={{ settings['vm.swappiness'] }}"]
    - {command: sysctl -w vm.swapiness=1, register: misspelt, failed_when: misspelt.rc == 0}
    - copy:
        dest: /etc/nftables.conf
        content: |
          table inet site {
            chain input { type filter hook input priority 0; policy drop; ct state established accept
                          iif lo accept; tcp dport 80 accept; }
            chain output { type filter hook output priority 0; policy {{ outgoing }}
                           ct state established accept; oif lo accept; }
          }
    - copy:
        dest: /etc/systemd/system/pages.service
        content: |
          [Service]
          ExecStart=python3 -m http.server --directory /srv 80
          [Install]
          WantedBy=multi-user.target
    - {service: {name: "{{ item }}", enabled: true}, loop: [nftables, pages]}
    - copy: {dest: /etc/hosts, content: "127.0.0.1 localhost renamed\\n"}
    - copy: {dest: /etc/ssh/sshd_config, content: "PermitRootLogin no\\n"}
    - {copy: {dest: "{{ item }}/.ssh/authorized_keys", content: ""}, loop: [/root, /home/deploy]}
    - reboot:
    - wait_for: {path: /run/cron-has-run, timeout: 60}
    - {command: resolvectl query outside.example.org, when: inventory_hostname == "web"}
    - {command: systemctl is-active apt-daily.timer, register: timer, failed_when: timer.stdout != "inactive"}
    - shell: echo 4097 > {{ tuned_file }}
"""
SCENARIO = {
    "name": "cut",
    "system": NAME,
    "duration": "8s",
    "conditions": [{"type": "partition", "at": "3s", "for": "2s", "groups": {"a": ["web"], "b": ["db"]}}],
    "success_criteria": {"system_availability": 0.9},
}


@dataclass
class Site:
    folder: Path
    machine_before: dict
    settings: dict
    output: str

    def on_web(self, command):
        return call(self.folder, "ssh", "-i", NAME, "web", command).split()


def machine_values():
    paths = {name: Path("/proc/sys", *name.split(".")) for name in (*SHARED, *OWN)} | {"tuned": TUNED}
    return {name: int(path.read_text()) for name, path in paths.items() if path.exists()}


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    before = machine_values()
    settings = {name: before.get(name, 1000) + 1 for name in (*SHARED, *OWN)}  # harmless, should they leak
    hosts = {
        "web": {"ansible_host": WEB, "outgoing": "accept"},
        "db": {"ansible_host": DATABASE, "outgoing": "drop"},
    }
    variables = {"ansible_user": "deploy", "settings": settings, "tuned_file": str(TUNED)}
    system = {"title": NAME, "units": ["pages"], "load": f"curl -fsS -m 2 http://{WEB}/"}
    write(folder / "hosts", yaml.safe_dump({"all": {"hosts": hosts, "vars": variables}}))
    write(folder / "site.yml", PLAYBOOK)
    write(folder / "cut.yml", yaml.safe_dump(SCENARIO))
    write(folder / f"inventories/{NAME}/cluster.yml", yaml.safe_dump(TWIN))
    write(folder / f"roles/{NAME}/system.yml", yaml.safe_dump(system))
    with cluster(folder, NAME) as output:
        yield Site(folder, before, settings, output)


def test_a_server_has_the_usual_groups_locale_and_modules(site):
    assert {"adm", "sudo"} <= set(site.on_web("id -Gn deploy"))
    assert site.on_web("su - deploy -c 'locale charmap'") == ["UTF-8"]
    assert site.on_web("ls /sys/module")
    assert site.on_web("nproc; getconf _NPROCESSORS_ONLN") == ["1", "1"]


def test_this_machines_settings_are_untouched_and_the_nodes_own_hold_after_a_reboot(site):
    assert machine_values() == site.machine_before
    files = " ".join(name.replace(".", "/") for name in (*OWN, "net.ipv4.conf.ens5.arp_ignore"))
    assert site.on_web(f"cd /proc/sys && cat {files}") == [*(str(site.settings[name]) for name in OWN), "1"]
    assert site.on_web(f"sysctl -n {' '.join(SHARED)}") == [str(site.settings[name]) for name in SHARED]


def test_a_partition_is_proved_behind_firewalls_and_the_settings_without_effect_are_listed(site):
    names = [*sorted(SHARED), str(TUNED)]
    assert ", ".join(names) in site.output
    call(site.folder, "run", "-i", NAME, "cut.yml")
    (run,) = site.folder.glob("runs/*-cut")
    assert {host: set(own) for host, own in record(run)["without_effect"].items()} == {
        "web": {*names, "AppArmor"},
        "db": set(names),
    }
    assert_judged(last_results(site.folder), "kernel_settings", "pass")
    metrics = json.loads((run / "metrics.json").read_text())
    assert metrics["problems"] == []
    assert {"web", "db"} <= {line["labels"]["node"] for line in metrics["series"][0]["lines"]}


def test_facts_follow_new_limits_and_a_task_that_needs_a_kernel_is_named(site):
    larger = {**TWIN, "resource_limits": {"memory": "640MiB", "cpus": 2}}
    tasks = [
        {"assert": {"that": "ansible_facts.memtotal_mb == 640 and ansible_facts.processor_nproc == 2"}},
        {"name": "Load a module", "command": "modprobe no_such_module", "become": True},
    ]
    write(site.folder / f"inventories/{NAME}/cluster.yml", yaml.safe_dump(larger))
    write(site.folder / "site.yml", yaml.safe_dump([{"hosts": "all", "tasks": tasks}]))
    output = call(site.folder, "up", "-i", NAME, status=2)
    assert "`provider: vm`" in output.rpartition("'Load a module'")[2]
