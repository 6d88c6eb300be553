# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A real firewall that is not saved is a finding, and `up` proposes the outer port of a redirect."""

from __future__ import annotations

import re

import pytest
import yaml
from own_project import call, cluster

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(1800)]
NAME = "walled"
HOSTS = "[web]\nsaved ansible_host=10.110.0.11\nunsaved ansible_host=10.110.0.12\n"
PLAYBOOK = """
- hosts: web
  gather_facts: false
  tasks:
    - apt: {name: [nginx, nftables], install_recommends: false}
    - copy:
        dest: /etc/nginx/sites-available/default
        content: server { listen 8080; listen 9100; return 200 "Welcome to the shop"; }
    - systemd: {name: nginx, state: restarted}
    - copy:
        dest: /etc/nftables.conf
        content: |
          table ip outer {
            chain entry { type nat hook prerouting priority -100; tcp dport 80 redirect to :8080; }
          }
    - systemd: {name: nftables, state: restarted, enabled: true}
    - copy:
        dest: /etc/wall.nft
        content: |
          table ip wall {
            chain entry { type filter hook input priority 0; iif != lo tcp dport 9100 drop; }
          }
    - command: nft -f /etc/wall.nft
    - lineinfile: {path: /etc/nftables.conf, line: include "/etc/wall.nft"}
      when: inventory_hostname == 'saved'
"""


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp(NAME)
    (folder / "hosts").write_text(HOSTS)
    (folder / "site.yml").write_text(PLAYBOOK)
    call(folder, "new", NAME, "-i", "hosts", "--playbook", "site.yml")
    file = folder / "inventories" / NAME / "cluster.yml"
    own = {"testbed_id": NAME, "subnet": "10.77.173.0/24"}
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | own))
    with cluster(folder, NAME):
        yield folder


def test_the_proposed_load_uses_the_outer_port(site):
    system = (site / f"roles/{NAME}/system.yml").read_text()
    assert yaml.safe_load(system)["load"]["url"] == "http://10.110.0.11/"
    assert ":8080" not in system


def test_only_the_rule_that_is_not_saved_is_a_finding_with_its_task(site):
    output = " ".join(call(site, "grid", "--labs", "1", "--only", "cold start", status=10).split())
    assert set(re.findall(r"firewall of (.*?) no longer filters ports? (\d+)", output)) == {
        ("unsaved", "9100")
    }
    line = PLAYBOOK.splitlines().index("    - command: nft -f /etc/wall.nft") + 1
    assert f"site.yml:{line} " in output
