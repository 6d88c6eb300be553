# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The addresses of a twin follow from `cluster.yml`, or the file gets one clear error."""

from __future__ import annotations

import copy
from ipaddress import IPv4Network

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.lab.node_spec import node_specs
from ansible_collections.foundation.testbed.plugins.module_utils.lab.site_node import SiteNode, site_files
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.hosts import expand
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from hypothesis import given
from hypothesis import strategies as st

TWIN = {
    "testbed_id": "site",
    "subnet": "10.81.1.0/24",
    "twin": {
        "inventories": "hosts",
        "playbooks": "site.yml",
        "networks": [{"subnet": "192.168.56.0/24"}, {"subnet": "10.0.0.0/16", "gateway": "10.0.0.254"}],
        "floating_addresses": ["192.168.56.254"],
    },
    "nodes": [
        {"name": "lb1", "interfaces": {"eth1": "192.168.56.1", "eth0": "10.0.3.1"}},
        {"name": "db.example.com", "aliases": ["postgres.example.com"]},
    ],
}


def cluster(twin=None, **changes):
    data = copy.deepcopy(TWIN) | changes
    data["twin"] |= twin or {}
    return parse_cluster(data, "cluster.yml", set())


def error_of(twin=None, **changes):
    with pytest.raises(InputError) as error:
        cluster(twin, **changes)
    return str(error.value)


def test_routers_observers_and_hosts_without_an_address_get_free_ones():
    site = cluster().site
    assert list(map(str, site.gateways)) == ["192.168.56.2/24", "10.0.0.254/16"]
    assert {name: host.address for name, host in site.hosts.items()} == {
        "lb1": "192.168.56.1",
        "db.example.com": "192.168.56.3",
        "observer1": "192.168.56.253",
    }


def test_a_host_resolves_by_its_name_its_aliases_and_their_short_forms():
    assert "192.168.56.3 db.example.com postgres.example.com db postgres" in cluster().site.host_lines()


def test_a_short_name_that_two_hosts_share_resolves_to_neither():
    lines = cluster(nodes=[{"name": "db.east.example"}, {"name": "db.west.example"}]).site.host_lines()
    assert not any("db" in line.split() for line in lines)


def test_faults_know_a_host_by_its_address_in_the_site_and_the_controller_by_that_in_the_lab():
    variables = next(host["vars"] for host in expand(cluster(), {}) if host["name"] == "lb1")
    assert (variables["testbed_address"], variables["ansible_host"]) == ("192.168.56.1", "10.81.1.11")


def test_the_default_route_lies_on_the_first_interface():
    site = SiteNode.of(cluster().site.node_request("lb1"))
    unit, _mode = site_files("lb1", site, "10.81.1.11/24", "key")[
        "etc/systemd/system/foundation-testbed-site.service"
    ]
    assert "ip route add default via 192.168.56.2 dev eth1\n" in unit


@pytest.mark.parametrize(
    ("names", "line"),
    [
        (["db.example.com", "lb"], "192.168.56.2 db.example.com db"),
        (["db.east.example", "db.west.example"], "192.168.56.2 db.east.example db"),
        (["db_1", "lb"], "192.168.56.2 db_1 db-1"),
        (["10.0.0.7", "lb"], "192.168.56.2 host-10-0-0-7"),
    ],
)
def test_a_host_resolves_its_own_host_name(names, line):
    site = SiteNode.of(cluster(nodes=[{"name": name} for name in names]).site.node_request(names[0]))
    hosts, _mode = site_files(names[0], site, "10.81.1.11/24", "key")["etc/hosts"]
    assert [own for own in hosts.splitlines() if own.startswith("192.168.56.2 ")] == [line]


def test_the_second_node_of_a_twin_of_one_host_runs_no_system():
    data = TWIN | {"applications": ["site"], "nodes": [{"name": "web"}]}
    assert parse_cluster(data, "cluster.yml", {"site"}).members("site") == ["web"]


def test_the_identity_of_a_node_outside_a_twin_is_that_of_earlier_releases():
    node = {"name": "n1", "address": "10.0.0.2", "memory_bytes": 1, "cpus": 1, "pids": 1, "images": ["/a"]}
    (spec,) = node_specs({"subnet": "10.0.0.0/24", "gateway": "10.0.0.1", "nodes": [node]})
    assert list(spec.identity()) == ["name", "address", "prefix_length", "gateway", "images", "disk_bytes"]


def test_arguments_may_be_one_line():
    assert cluster({"arguments": "-b -e 'a=b c'"}).twin.arguments == ["-b", "-e", "a=b c"]


def test_joined_options_are_split_so_that_those_for_a_password_can_be_left_out():
    assert cluster({"arguments": "-bK -vvv -ekb=1"}).twin.arguments == ["-b", "-K", "-vvv", "-ekb=1"]


@pytest.mark.parametrize(
    ("twin", "changes", "expected"),
    [
        ({}, {"nodes": []}, "nodes: is required but missing"),
        ({"arguments": "-DC"}, {}, "twin.arguments: given '-C'"),
        ({}, {"subnet": "10.0.5.0/24"}, "subnet: given 10.0.5.0/24; allowed: a network of the lab's own"),
        ({}, {"topology": "star"}, "topology: given for a twin"),
        ({}, {"provider": "baremetal"}, "provider: given baremetal for a twin"),
        (
            {"floating_addresses": ["192.168.56.1"]},
            {},
            "as for nodes[0].interfaces.eth1; allowed: each address once",
        ),
        ({"floating_addresses": ["192.168.57.1"]}, {}, "twin.floating_addresses[0]: given 192.168.57.1"),
        ({"floating_addresses": ["10.0.255.255"]}, {}, "twin.floating_addresses[0]: given 10.0.255.255"),
        ({"arguments": ["--check"]}, {}, "twin.arguments: given '--check'"),
        ({"arguments": "-i production"}, {}, "list inventories under twin.inventories"),
        ({"arguments": "-e 'a"}, {}, "allowed: closed quotes"),
        ({"downloads": ["https://pypi.org/"]}, {}, "a host without scheme and path"),
        ({"users": ["a b;"]}, {}, "the name of a user"),
        ({"networks": [{"subnet": "10.0.0.0/8"}] * 2}, {}, "twin.networks[1]: given 10.0.0.0/8"),
        ({}, {"nodes": [{"name": "a", "interfaces": {"lo": "10.0.0.3"}}]}, "an interface other than lo"),
        (
            {"networks": [{"subnet": "10.0.0.0/30"}], "floating_addresses": []},
            {"nodes": [{"name": "a"}]},
            "a network with room for the hosts",
        ),
    ],
)
def test_a_mistake_names_its_key(twin, changes, expected):
    assert expected in error_of(twin, **changes)


def test_interfaces_need_a_twin():
    data = {"testbed_id": "a", "subnet": "10.1.0.0/24", "node_count": 2, "nodes": TWIN["nodes"][:1]}
    with pytest.raises(InputError, match=r"nodes\[0\].interfaces: given without twin"):
        parse_cluster(data, "cluster.yml", set())


@given(st.lists(st.none() | st.integers(1, 30), min_size=1, max_size=12))
def test_no_two_members_of_a_site_share_an_address(numbers):
    network = IPv4Network("172.20.0.0/27")
    nodes = [{"name": f"host{place}"} for place in range(len(numbers))]
    for node, number in zip(nodes, dict.fromkeys(numbers), strict=False):
        if number:
            node["interfaces"] = {"eth0": str(network[number])}
    site = cluster({"networks": [{"subnet": str(network)}], "floating_addresses": []}, nodes=nodes).site
    addresses = [str(site.gateways[0].ip), *(host.address for host in site.hosts.values())]
    assert len(set(addresses)) == len(addresses)
    assert set(addresses) <= set(map(str, network.hosts()))
