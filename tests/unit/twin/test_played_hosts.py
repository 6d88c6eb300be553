# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed new` proposes the hosts that the playbooks reach, in networks that close no download."""

from __future__ import annotations

from ipaddress import IPv4Network

import pytest
import yaml
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.description import parse_cluster
from ansible_collections.foundation.testbed.plugins.plugin_utils.cluster.twin import MAX_NETWORKS
from ansible_collections.foundation.testbed.plugins.plugin_utils.inputs.validation import InputError
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.files import Files
from ansible_collections.foundation.testbed.plugins.plugin_utils.twin.survey.request import host_limit
from ansible_collections.foundation.testbed.tests.support.surveys import cluster_text, inventory_of, proposed
from hypothesis import given
from hypothesis import strategies as st

GROUPS = {"web": ["w1", "w2", "w3"], "db": ["d1", "d2"], "mail": ["m1"], "eu": ["w1", "d1"]}
HOSTS = {name: {} for name in ("w1", "w2", "w3", "d1", "d2", "m1")}
EVERYONE = " ".join(HOSTS)


def propose(playbook, hosts=HOSTS, groups=GROUPS, texts=(), **options):
    return proposed(hosts, groups=groups, texts={"site.yml": playbook, **dict(texts)}, **options)


def names(proposal):
    return " ".join(host.name for host in proposal.hosts)


def checked(proposal):
    return parse_cluster(yaml.safe_load(cluster_text(proposal)), "cluster.yml", {"site"})


def visible(proposal):
    return " ".join(sorted(inventory_of(HOSTS, GROUPS).matching(checked(proposal).twin.other_hosts)))


@pytest.mark.parametrize(
    ("playbook", "expected"),
    [
        ("- {hosts: web}", "w1 w2 w3"),
        ("[{hosts: 'db[0]'}, {hosts: mail}]", "d1 m1"),
        ("- {hosts: 'web:!web[0]'}", "w2 w3"),
        ("- {hosts: '{{ groups.db | last }}'}", "d2"),
        ("- {hosts: '{{ target }}'}", EVERYONE),
        ("- {hosts: 'db:!{{ spared }}'}", "d1 d2"),
        ("[{hosts: all, gather_facts: false, tasks: [assert: {that: true}]}, {hosts: mail}]", "m1"),
        ("[{hosts: all, tasks: [assert: {that: true}]}, {hosts: mail}]", EVERYONE),
        ("[{hosts: db, gather_facts: false, tasks: [group_by: {key: x}]}, {hosts: x}]", "d1 d2"),
        ("[{hosts: localhost, tasks: [add_host: {name: d2, groups: x}]}, {hosts: mail}]", "d2 m1"),
        ("[{hosts: localhost, tasks: [{ping: , delegate_to: d2}]}, {hosts: mail}]", "d2 m1"),
        ("[{hosts: mail}, import_playbook: acme.shop.deploy]", EVERYONE),
        ("- {hosts: nothing}", EVERYONE),
    ],
)
def test_the_twin_has_the_hosts_that_the_plays_may_log_in_to(playbook, expected):
    assert names(propose(playbook)) == expected


@pytest.mark.parametrize(
    ("task", "expected"),
    [
        ("{ping: , delegate_to: d2}", "d2 m1"),
        ("{ping: , delegate_to: 10.1.0.7}", "d1 m1"),
        ("{block: [ping: ], delegate_to: '{{ groups.db[0] }}'}", "d1 m1"),
        ("{setup: , delegate_to: '{{ item }}', loop: '{{ groups.db }}'}", "d1 d2 m1"),
        ("{ping: , delegate_to: '{{ x.at }}', loop: [at: w2], loop_control: {loop_var: x}}", "w2 m1"),
        ("{ping: , delegate_to: '{{ item }}', with_items: [[w1, w2]], when: item != 'w1'}", "w2 m1"),
        ("{ping: , delegate_to: d2, when: false}", "m1"),
        ("{set_fact: {a: 1}, delegate_to: d2}", "m1"),
        ("{ping: , delegate_to: localhost}", "m1"),
    ],
)
def test_the_twin_has_the_hosts_to_which_tasks_are_delegated(task, expected):
    hosts = HOSTS | {"d1": {"ansible_host": "10.1.0.7"}}
    assert names(propose(f"- {{hosts: mail, tasks: [{task}]}}", hosts)) == expected


@pytest.mark.parametrize(
    ("target", "words"),
    [
        ("d1", "d1 (site.yml:1), which no play deploys"),
        ("elsewhere", "elsewhere (site.yml:1), which the inventory lacks"),
        ("{{ leader.stdout }}", "to which host site.yml:1 is delegated"),
        ("w1", None),
        ("{{ ansible_play_hosts[0] }}", None),
    ],
)
def test_a_delegation_that_may_fail_gets_a_warning(target, words):
    proposal = propose(f"- {{hosts: web, tasks: [{{ping: , delegate_to: '{target}'}}]}}")
    warnings = [warning for warning in proposal.warnings if "delegated" in warning]
    assert [words in warning for warning in warnings] == ([True] if words else [])


def test_a_limit_narrows_the_plays_but_not_their_delegations():
    hosts = HOSTS | {"m1": {"ansible_user": "postman"}}
    proposal = propose("- {hosts: web, tasks: [{ping: , delegate_to: m1}]}", hosts, limit="eu")
    assert names(proposal) == "w1 m1"
    assert visible(proposal) == "d1 d2 w2 w3"
    assert proposal.users == ["postman"]


def test_the_last_limit_counts_and_may_name_a_file(tmp_path):
    (tmp_path / "some").write_text("w1\nw2\n")
    assert host_limit(["-l", "db", "--limit=@some,m1"], Files(tmp_path)) == "w1,w2,m1"
    assert host_limit(["--become"], Files(tmp_path)) == ""


def test_hosts_that_were_cut_from_a_group_stay_invisible_and_a_named_delegate_stays():
    tasks = "[{ping: , delegate_to: w3}, {setup: , delegate_to: '{{ item }}', loop: '{{ groups.web }}'}]"
    proposal = propose(f"- {{hosts: web, tasks: {tasks}}}", per_group=1)
    assert names(proposal) == "w1 w3"
    assert visible(proposal) == "d1 d2 m1"
    assert proposal.other_hosts == ["all", "!web"]


def test_a_twin_of_the_whole_inventory_needs_no_other_hosts():
    assert "other_hosts" not in cluster_text(propose("- {hosts: all}"))


def test_a_managed_service_is_no_node_and_the_warning_has_the_limit_that_skips_it():
    managed = ["pg.abc.us-east-1.rds.amazonaws.com", "lb-1.elb.us-east-1.amazonaws.com"]
    server = "ec2-1-2-3-4.compute-1.amazonaws.com"
    groups = {"web": [server], "skipped": managed}
    proposal = propose("- {hosts: all}", {}, groups)
    assert names(proposal) == server
    assert any("--limit '!skipped'" in warning for warning in proposal.warnings)
    limited = propose("- {hosts: all}", {}, groups, limit="!skipped")
    assert not any("managed" in warning for warning in limited.warnings)


def test_an_option_that_was_given_is_not_advised_again():
    groups = {f"g{number}": [f"h{number}"] for number in range(251)}
    with pytest.raises(InputError, match="try `-- --limit HOSTS`"):
        propose("- {hosts: all}", {}, groups, per_group=2)


@pytest.mark.parametrize("hosts", [["observer1"], ["nodes"], ["web1", "Web1"]])
def test_a_name_that_no_node_can_have_is_a_mistake_in_the_inventory(hosts):
    with pytest.raises(InputError, match=f"--inventory: given the host '{hosts[-1]}'"):
        propose("- {hosts: all}", {}, {"web": hosts})


TERMS = st.builds(
    "{}{}".format,
    st.sampled_from(["", "", "!", "&"]),
    st.sampled_from(
        [*GROUPS, "all", "w2", "w*", "?1", "~[dm]", "web[0]", "web[-1]", "web[1:]", "db[0:1]", "x"]
    ),
)


@given(st.lists(TERMS, min_size=1, max_size=4), st.sampled_from([",", ", "]))
def test_a_pattern_selects_the_same_hosts_as_in_ansible(terms, separator):
    ansibles = InventoryManager(DataLoader(), parse=False)
    for group, members in GROUPS.items():
        ansibles.add_group(group)
        for name in members:
            ansibles.add_host(name, group)
    ansibles.reconcile_inventory()
    pattern = separator.join(terms)
    expected = {host.name for host in ansibles.get_hosts(pattern)}
    assert inventory_of(HOSTS, GROUPS).matching([pattern]) == expected


def networks_for(addresses, **options):
    hosts = {f"h{number}": {"ansible_host": address} for number, address in enumerate(addresses)}
    proposal = proposed(hosts, **options)
    return checked(proposal).site.networks, proposal


def test_each_public_address_keeps_a_network_of_its_own():
    addresses = [f"{first}.1.2.3" for first in range(20, 40)]
    networks, _proposal = networks_for(addresses)
    assert networks == [IPv4Network(f"{first}.1.2.0/24") for first in range(20, 40)]


def test_beyond_the_limit_private_networks_are_joined_and_public_addresses_are_made_up():
    private = [f"10.1.{third}.5" for third in range(4)]
    public = [f"{first}.1.2.3" for first in range(20, 20 + MAX_NETWORKS + 1)]
    networks, proposal = networks_for([*private, *public])
    assert [str(network) for network in networks if network.prefixlen < 24] == ["10.1.0.0/22"]
    assert list(map(str, proposal.layout.moved)) == public[-2:]
    assert len(proposal.layout.invented) == 2
    assert any(public[-1] in warning for warning in proposal.warnings)


@pytest.mark.parametrize(("mentioned", "expected"), [("95.216.0.0/16", 24), ("95.216.1.9/22", 22)])
def test_a_public_network_is_wider_only_if_an_interface_says_so(mentioned, expected):
    networks, _proposal = networks_for(["95.216.1.5"], texts={"notes": mentioned})
    assert [network.prefixlen for network in networks] == [expected]


@given(st.lists(st.ip_addresses(v=4).map(str) | st.just("192.88.99.7"), min_size=1, max_size=12))
def test_any_addresses_give_a_valid_cluster(addresses):
    networks, _proposal = networks_for(addresses)
    assert len(networks) <= len(addresses)
