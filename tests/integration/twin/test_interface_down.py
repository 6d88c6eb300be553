# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Interfaces that go down in a twin: two hosts with two networks, and keepalived's floating address."""

from __future__ import annotations

import json

import pytest
import yaml
from fault_lab import stage
from own_project import call, cluster
from support import Lab, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]
NAME = "ifdown"
FLOATING = "10.106.1.10"
HOSTS = {
    "lb1": {"eth1": "10.106.1.11", "eth2": "10.106.2.11"},
    "lb2": {"eth1": "10.106.1.12", "eth2": "10.106.2.12"},
}
TWIN = {
    "plugin": "foundation.testbed.cluster",
    "testbed_id": NAME,
    "subnet": "10.106.0.0/24",
    "applications": [NAME],
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "10.106.1.0/24"}, {"subnet": "10.106.2.0/24"}],
        "floating_addresses": [FLOATING],
    },
    "nodes": [{"name": name, "interfaces": interfaces} for name, interfaces in HOSTS.items()],
}
SYSTEM = {"title": NAME, "units": ["keepalived", "pages"], "load": f"curl -fsS -m 1 http://{FLOATING}/"}
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - apt: {name: keepalived, install_recommends: false}
    - copy:
        dest: /etc/keepalived/keepalived.conf
        content: |
          global_defs {
            vrrp_version 3
          }
          vrrp_instance site {
            state BACKUP
            nopreempt
            interface eth1
            virtual_router_id 51
            advert_int 0.5
            virtual_ipaddress {
              10.106.1.10/24
            }
            virtual_routes {
              10.106.8.0/24 via 10.106.1.1 dev eth1
            }
          }
    - copy:
        dest: /etc/systemd/system/pages.service
        content: |
          [Service]
          ExecStart=python3 -m http.server --directory /srv 80
    - {service: {name: "{{ item }}", state: restarted}, loop: [keepalived, pages]}
    - command: ip route replace 10.106.9.0/24 via 10.106.2.1 table 7 mtu 1400
"""
SETTINGS = "ip -oneline -4 address; ip -4 route show table all; ip -brief link"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    files = {
        "hosts": "".join(f"{name} ansible_host={own['eth1']}\n" for name, own in HOSTS.items()),
        "site.yml": PLAYBOOK,
        f"inventories/{NAME}/cluster.yml": yaml.safe_dump(TWIN),
        f"roles/{NAME}/system.yml": yaml.safe_dump(SYSTEM),
    }
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    with cluster(folder, NAME):
        yield Site(folder)


class Site(Lab):
    """The twin, with the commands that a user runs in its folder."""

    def __init__(self, folder):
        super().__init__(folder / "inventories" / NAME, folder / "runs")
        self.folder = folder

    def on(self, node, command, check=True, stdin=None, timeout_s=60):
        if stdin:
            command = f"echo {stdin} | ({command})"
        return call(self.folder, "ssh", node, command if check else f"{command}; true")

    def run_faults(self, *conditions, status=0):
        scenario = {
            "name": "down",
            "system": NAME,
            "duration": "14s",
            "conditions": [{"type": "interface", **condition} for condition in conditions],
            "success_criteria": {"system_availability": 0.5},
        }
        (self.folder / "down.yml").write_text(yaml.safe_dump(scenario))
        return call(self.folder, "run", "down.yml", status=status)

    def holders(self):
        return [name for name in HOSTS if f"{FLOATING}/" in self.on(name, "ip -brief address")]

    def holder_and_standby(self):
        wait_until(lambda: len(self.holders()) == 1, "one holder of the floating address")
        (holder,) = self.holders()
        (standby,) = HOSTS.keys() - {holder}
        return holder, standby

    def interfaces_up(self, node):
        return [
            link["ifname"] for link in json.loads(self.on(node, "ip -json link")) if "UP" in link["flags"]
        ]


def without_keepalived(settings):
    own = (f" {FLOATING} ", f" {FLOATING}/", "10.106.8.0/24")
    return [line for line in settings.splitlines() if not any(word in line for word in own)]


def test_the_holder_sees_its_link_fail_and_gets_back_all_but_the_floating_address(site):
    holder, standby = site.holder_and_standby()
    before = site.on(holder, SETTINGS)
    site.run_faults(
        {"nodes": [holder], "at": "3s", "for": "6s"},
        {"nodes": [holder], "name": "eth2", "at": "5s", "for": "6s"},
    )
    faults = json.loads((site.newest() / "results.json").read_text())["faults"]
    assert [fault["proved"] for fault in faults] == [True, True]
    assert "Entering FAULT STATE" in site.on(holder, "journalctl --unit keepalived")
    assert site.holders() == [standby]
    assert site.on(holder, SETTINGS).splitlines() == without_keepalived(before)


def test_an_interface_that_a_host_lacks_is_refused(site):
    output = site.run_faults({"nodes": ["lb1"], "name": "eth3", "at": "3s", "for": "6s"}, status=12)
    assert "'eth3'" in output and "eth1, eth2" in output


@pytest.mark.safety
@pytest.mark.parametrize("ending", ["killed agent", "heal"])
def test_it_ends_early_and_leaves_nothing(site, ending):
    holder, standby = site.holder_and_standby()
    before = site.on(standby, SETTINGS)
    fault = {"type": "interface", "start_s": 1, "end_s": 600, "node": {"names": ["eth1", "eth2"]}}
    staged = stage(site, standby, [fault])
    wait_until(lambda: site.interfaces_up(standby) == ["lo"], "both interfaces down")
    reach = "; ".join(
        f"curl -fsS -m 1 -o /dev/null http://{one}/ && echo yes" for one in HOSTS[standby].values()
    )
    assert "yes" not in site.on(holder, reach, check=False)
    if ending == "heal":
        call(site.folder, "heal")
    else:
        staged.kill()
    wait_until(lambda: staged.traces() == [], "no trace of the fault")
    wait_until(lambda: site.on(standby, SETTINGS) == before, "the host as it was")
    wait_until(lambda: site.on(holder, reach, check=False).count("yes") == 2, "answers on both networks")
