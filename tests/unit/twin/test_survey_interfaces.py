# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed new` puts keepalived's interfaces on the right networks, and marks what it has guessed."""

from __future__ import annotations

import pytest
from ansible_collections.foundation.testbed.tests.support.surveys import (
    interfaces_of,
    marks_of,
    proposed,
    role,
)
from hypothesis import given
from hypothesis import strategies as st

TWO_NETWORKS = {
    "a": {"ansible_host": "10.8.0.11", "internal_ip": "10.1.0.11"},
    "b": {"ansible_host": "10.8.0.12", "internal_ip": "10.1.0.12"},
}


def instance(interface, address, more=""):
    addresses = f"virtual_ipaddress {{\n    {address}\n  }}"
    return f"vrrp_instance V {{\n  interface {interface}\n  {more}\n  {addresses}\n}}\n"


@pytest.mark.parametrize(
    ("texts", "shared"),
    [
        (role(template=instance("eth1", "10.8.0.10/24 dev eth0")), {}),
        (role(template=instance("eth1", "{{ vip }} dev {{ front }}")), {"vip": "10.8.0.10", "front": "eth0"}),
        (role(template=instance("eth1", "10.1.0.10") + instance("eth0", "10.8.0.10")), {}),
        (role(template=instance("eth1", "{{ unknown }}", "unicast_src_ip {{ internal_ip }}")), {}),
        ({}, {"vips": ["10.1.0.10/24 dev eth1", "10.8.0.10/24 dev eth0"]}),
        (role(tasks="- command: pcs resource create a IPaddr2 ip=10.1.0.10 nic=eth1"), {}),
    ],
)
def test_an_interface_is_on_the_network_of_the_address_that_it_gets(texts, shared):
    assert interfaces_of(TWO_NETWORKS, texts=texts, shared=shared)["a"] == {
        "eth0": "10.8.0.11",
        "eth1": "10.1.0.11",
    }
    assert marks_of(TWO_NETWORKS, texts=texts, shared=shared) == ["", ""]


@given(st.permutations(["eth0", "eth1", "ens3", "lan", "wan", "bond0.12"]), st.booleans(), st.booleans())
def test_each_instance_has_its_interface_whatever_the_names_and_their_order(names, is_reversed, has_device):
    front, back = names[:2]
    of_front = instance(back, f"10.8.0.10 dev {front}") if has_device else instance(front, "10.8.0.10")
    instances = sorted([of_front, instance(back, "10.1.0.10")], reverse=is_reversed)
    interfaces = interfaces_of(TWO_NETWORKS, texts=role(template="".join(instances)))
    assert interfaces["b"] == {front: "10.8.0.12", back: "10.1.0.12"}


@pytest.mark.parametrize(
    ("texts", "shared"),
    [
        (role(template=instance("lan", "10.1.0.10")), {}),
        (role(template=instance('"lan" ! the inner one', "10.1.0.10").replace("\n", "\r\n")), {}),
        (role(template=instance("{{ inner }}", "10.1.0.10")), {"inner": "lan"}),
        ({}, {"keepalived_interface": "lan"}),
    ],
)
def test_keepalived_s_interface_may_have_any_name(texts, shared):
    assert interfaces_of(texts=texts, shared=shared)["a"] == {"lan": "10.1.0.5"}


@pytest.mark.parametrize(
    ("options", "mark"),
    [
        ({"hosts": TWO_NETWORKS, "texts": role(template="{{ ansible_eth1 }}")}, "guessed name: eth0, eth1"),
        ({"texts": role(template="-i ens3 -o ens4")}, "guessed name: ens3"),
        ({"texts": role(template=instance("{{ lookup('env', 'A') }}", "10.1.0.10"))}, "guessed name: eth0"),
        ({"shared": {"cluster_interface": "lan"}}, "guessed name: eth0"),
        (
            {
                "hosts": TWO_NETWORKS,
                "shared": {"vips": ["10.8.0.10", "10.1.0.10"], "keepalived_interface": "eth1"},
            },
            "guessed name: eth1",
        ),
        (
            {"hosts": {"a": {"backend_ip": "10.1.0.5"}, "b": {"backend_ip": "10.1.0.6"}}},
            "guessed address: eth0",
        ),
        ({"hosts": {"a": {}}, "texts": role(template="10.1.0.5 a\n10.2.0.5 a")}, "guessed address: eth0"),
        ({"hosts": {"a": {}}, "texts": role(template="10.1.0.5 a\n10.1.0.5 a.example.com a")}, ""),
        ({"hosts": {"a": {}}}, "made up: eth0"),
        ({"hosts": TWO_NETWORKS}, ""),
        ({"shared": {"bind_interface": "all"}, "texts": role(template="{{ ansible_eth1 }}")}, ""),
        (
            {
                "texts": role(template=instance("{{ nic }}", "10.1.0.10")),
                "shared": {"nic": "{{ ansible_default_ipv4.interface }}"},
            },
            "",
        ),
    ],
)
def test_what_the_repository_leaves_open_is_marked_and_nothing_else(options, mark):
    assert marks_of(**options)[0] == mark


@pytest.mark.parametrize(
    "options",
    [
        {"texts": role(template=instance("eth0", "fd84::20/64"))},
        {"shared": {"api_vip6": "FD84:0::20"}},
        {"texts": role(tasks="- command: pcs resource create a IPaddr2 ip=fd84::20")},
        {"hosts": {"a": {"ansible_host": "fd84::20"}}},
    ],
)
def test_an_ipv6_address_gets_a_warning(options):
    (warning,) = proposed(**options).warnings
    assert "no IPv6" in warning and "fd84::20" in warning


def test_a_second_address_in_one_network_is_not_dropped_silently():
    hosts = {"a": {"ansible_host": "10.1.0.5"}, "b": {"ansible_host": "10.1.0.6", "private_ip": "10.1.0.7"}}
    assert "10.1.0.7" in "".join(proposed(hosts).warnings)
