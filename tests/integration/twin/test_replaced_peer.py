# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The first of three hosts gets an empty disk: it rejoins, founds a second cluster, or stays out."""

from __future__ import annotations

import contextlib

import pytest
import yaml
from ansible_collections.foundation.testbed.tests.support.one_host_site import change_system
from own_project import call, cluster
from rehearsing import kinds, rehearse

pytestmark = [pytest.mark.lab, pytest.mark.slow, pytest.mark.timeout(3600)]
ADDRESSES = [f"10.106.0.1{number}" for number in (1, 2, 3)]
# Galera stalls for about six seconds before it drops a silent node, and the default allows five.
LONGEST_OUTAGE = "15s"
GALERA = """
- hosts: db
  gather_facts: false
  vars:
    addresses: "{{ groups.db | map('extract', hostvars, 'ansible_host') }}"
  tasks:
    - apt: {name: mariadb-server, install_recommends: false}
    - copy:
        dest: /etc/mysql/mariadb.conf.d/99-cluster.cnf
        content: |
          [mysqld]
          bind-address = 0.0.0.0
          binlog_format = row
          wsrep_on = ON
          wsrep_provider = /usr/lib/galera/libgalera_smm.so
          wsrep_provider_options = gcache.size=16M
          wsrep_cluster_address = gcomm://{{ addresses | join(',') }}
          wsrep_node_address = {{ ansible_host }}
      register: settings
    - shell: |
        systemctl stop mariadb && galera_new_cluster
        mariadb -e "CREATE DATABASE app; GRANT ALL ON app.* TO app IDENTIFIED BY 'secret'"
      when: >-
        settings.changed and inventory_hostname == groups.db[0]
        and (always_founds | default(false) or hostvars[groups.db[1]].settings.changed)
      register: founded
    - systemd: {name: mariadb, state: restarted}
      when: settings.changed and founded is skipped
      throttle: 1
"""
ETCD = """
- hosts: db
  gather_facts: false
  tasks:
    - copy:
        dest: /etc/default/etcd
        content: |
          ETCD_NAME={{ inventory_hostname }}
          ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
          ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
          ETCD_INITIAL_ADVERTISE_PEER_URLS=http://{{ ansible_host }}:2380
          ETCD_ADVERTISE_CLIENT_URLS=http://{{ ansible_host }}:2379
          ETCD_INITIAL_CLUSTER=db1=http://10.106.0.11:2380,db2=http://10.106.0.12:2380,db3=http://10.106.0.13:2380
    - apt: {name: [etcd-server, etcd-client], install_recommends: false, policy_rc_d: 101}
    - systemd: {name: etcd, state: started, enabled: true}
"""
ONLY_AT_FIRST = "shell: test -e /etc/default/etcd || ! curl -fsm 2 10.106.0.12:2379/version"
KEY = """printf '{"key": "%s"}' $(printf $TESTBED_ID | base64 -w0)"""
PUT = f"{KEY} | curl -fsSm 2 10.106.0.12:2379/v3/kv/put -d @-"


@contextlib.contextmanager
def twin(folder, name, subnet, playbook, **keys):
    hosts = [f"db{number} ansible_host={address}" for number, address in enumerate(ADDRESSES, 1)]
    (folder / "hosts").write_text("\n".join(["[db]", *hosts, ""]))
    (folder / "site.yml").write_text(playbook)
    call(folder, "new", name, "-i", "hosts", "--playbook", "site.yml", "--load", "true")
    file = folder / "inventories" / name / "cluster.yml"
    file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | {"testbed_id": name, "subnet": subnet}))
    with cluster(folder, name):
        change_system(folder, name, **keys)
        call(folder, "up")
        yield folder


def replace(site, name, status, **how):
    change_system(site, name, rehearse={"replacement": {"db": how}})
    return rehearse(site, name, "replacement", status, LONGEST_OUTAGE, nodes=["db1"])


def test_a_galera_node_rejoins_unless_its_playbook_founds_a_cluster_on_the_first_host(tmp_path):
    load = f"mysql://app:secret@{','.join(ADDRESSES[::-1])}/app"
    with twin(tmp_path, "founder", "10.77.244.0/24", GALERA, load=load) as site:
        undeployed = replace(site, "founder", 10, deploy="false")
        call(site, "reset")
        correct = replace(site, "founder", 0)
        mistaken = replace(
            site,
            "founder",
            10,
            deploy={"playbook": "site.yml", "arguments": "-e '{\"always_founds\": true}'"},
        )
    assert undeployed.rehearsal.left_out == ["db1"]
    assert kinds(undeployed) == {"host not replaced"}
    assert [one.verdict for one in undeployed.judgements if one.rule == "lost_writes"] == ["pass"]
    assert [item.status for item in correct.rehearsal.items] == ["passed"]
    assert "second cluster" in kinds(mistaken)
    assert "site.yml:" in mistaken.rehearsal.items[-1].where[0]


def test_a_member_of_etcd_that_its_peers_refuse_is_not_checked_but_a_broken_playbook_is_a_finding(tmp_path):
    ids = {"shell": "etcdctl get --prefix --keys-only ''", "in": ["db"], "within": "5s"}
    with twin(tmp_path, "member", "10.77.245.0/24", ETCD, load=PUT, acknowledged=ids) as site:
        shown = replace(site, "member", 0)
        call(site, "reset")
        promised = replace(site, "member", 10, deploy="site.yml")
        call(site, "reset")
        (site / "site.yml").write_text(ETCD.replace("  tasks:\n", f"  tasks:\n    - {ONLY_AT_FIRST}\n"))
        broken = replace(site, "member", 10)
    assert kinds(broken) == {"host not replaced"}
    assert shown.rehearsal.left_out == ["db1"]
    assert [item.status for item in shown.rehearsal.items] == ["not checked"]
    assert [check.verdict for check in shown.named_checks] == ["pass"]
    assert "host not replaced" in kinds(promised)
