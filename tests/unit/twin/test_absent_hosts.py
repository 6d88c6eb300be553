# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a twin says about the hosts of the inventory that it lacks."""

from __future__ import annotations

import socket
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.read_files import Controller
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin_hosts import TwinLab
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin import (
    call_watch,
    inputs,
    logins,
    way_out,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.absent_hosts import AbsentHosts
from ansible_collections.foundation.testbed.tests.support.surveys import inventory_of
from hypothesis import given
from hypothesis import strategies as st

HOSTS = {
    "w1": {"ansible_host": "10.0.0.5"},
    "w2": {"ansible_host": "10.0.0.6"},
    "db1": {"ansible_host": "{{ private_ip }}", "private_ip": "10.0.0.7"},
    "mail.example.com": {},
    "n1": {},
    "guest": {"ansible_host": "10.0.0.5", "ansible_port": 2222},
    "same": {"ansible_host": "10.0.0.5"},
}
GROUPS = {"web": ["w1", "w2"], "rest": list(HOSTS)[2:]}


def absent_of(other_hosts=("all", "!web")):
    twin = {"inventories": ["hosts"], "playbooks": ["site.yml"], "networks": [{"subnet": "10.0.0.0/24"}]}
    data = {
        "testbed_id": "a",
        "subnet": "10.1.0.0/24",
        "twin": twin | {"other_hosts": list(other_hosts)},
        "nodes": [{"name": "w1", "groups": ["web"], "interfaces": {"eth0": "10.0.0.5"}}],
    }
    cluster = parse_cluster(data, "cluster.yml", set())
    lab = TwinLab(cluster, cluster.site, "cluster.yml", Path(), "", "a", Controller(Path(), {}))
    return AbsentHosts(lab, inventory_of(HOSTS, GROUPS))


def test_a_removed_node_stays_invisible_and_without_the_key_every_absent_host_does():
    assert absent_of().visible == GROUPS["rest"]
    assert absent_of([]).visible == []


def test_up_names_a_pattern_that_matches_nothing():
    absent = absent_of(["rest", "!gone"])
    assert ["'!gone'" in line for line in inputs.differences(absent.lab, absent.inventory)] == [0, 0, 1]


def test_a_task_for_another_machine_never_runs_on_a_node():
    absent = absent_of()
    assert list(logins.diversions(absent.lab.site, absent.inventory, absent.visible)) == ["n1", "guest"]


@pytest.mark.parametrize(
    ("hosts", "message", "expected"),
    [
        (["w2"], "", ["w2"]),
        (["10.0.0.7"], "", ["db1"]),
        (["w1"], "Timeout when waiting for 10.0.0.7:5432", ["db1"]),
        (["w1"], "Cannot reach https://Mail.example.com/api.", ["mail.example.com"]),
        (["w1"], "No package mail; nothing at 10.0.0.5, 10.0.0.70 or db12", []),
    ],
)
def test_a_failed_task_needs_the_hosts_that_it_runs_on_or_names(hosts, message, expected):
    assert absent_of().needed_by(hosts, message) == expected


def test_the_advice_has_the_line_for_nodes_but_no_address():
    (sentence,) = absent_of().explain_task(["db1"], "")
    assert "`- {name: db1, groups: [rest]}`" in sentence
    assert "10.0.0.7" not in sentence


@pytest.mark.parametrize(
    "message",
    [
        "object of type 'HostVarsVars' has no attribute 'ansible_default_ipv4'",
        "'ansible.vars.hostvars.HostVarsVars object' has no attribute 'ansible_eth0'",
    ],
)
def test_a_missing_fact_is_put_down_to_the_other_hosts_only_if_there_are_some(message):
    assert "db1" in "".join(absent_of().explain_task(["w1"], message))
    assert not list(absent_of([]).explain_task(["w1"], message))


def test_calls_are_named_by_host_and_a_site_without_any_gets_no_line():
    lines = list(absent_of().explain_calls({"w1": {"10.0.0.7", "10.0.0.6", "mail", "10.0.0.5"}}))
    assert lines[:2] == [
        "w1 called db1 and w2, which the twin lacks.",
        "w1 looked up mail.example.com, which the twin lacks.",
    ]
    assert not list(absent_of().explain_calls({"w1": {"10.0.0.5"}}))


def test_a_query_gives_its_name_and_any_other_packet_its_target():
    header = b"\x45" + bytes(8) + b"\x11\0\0" + socket.inet_aton("10.0.0.5") + socket.inet_aton("10.0.0.9")
    query = b"\xff\xff\0\x35" + bytes(16) + b"\4Mail\3com\0\0\1\0\1"
    assert call_watch.parse_call(call_watch.IPV4, header + query) == ("10.0.0.5", "mail.com")
    assert call_watch.parse_call(call_watch.IPV4, header + bytes(8)) == ("10.0.0.5", "10.0.0.9")


@given(st.sampled_from([call_watch.ARP, call_watch.IPV4, 0]), st.binary(max_size=80))
def test_no_packet_of_a_node_raises(protocol, packet):
    call_watch.parse_call(protocol, packet)


def test_no_download_reaches_the_address_that_a_template_gives_an_absent_host():
    absent = absent_of()
    absent.inventory.variables["db1"]["private_ip"] = "192.0.2.7"
    rules = way_out.rules_of(absent.lab, absent.inventory)
    assert (rules.is_in_site("192.0.2.7"), rules.is_in_site("192.0.2.8")) == (True, False)
