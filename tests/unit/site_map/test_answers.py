# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The map says who is active, what the load reaches and what a site lacks, and knows no product."""

from __future__ import annotations

import random
import re
from pathlib import Path

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.services import Layout, PeerGroup, Service
from ansible_collections.foundation.testbed.plugins.plugin_utils import site_map as package
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.reach import (
    tiers_left_out,
    unreached,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.roles import (
    Kind,
    has_lost_role,
    roles_of,
    successor,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.wholeness import Part, differences
from ansible_collections.foundation.testbed.tests.support.site_maps import link, listener, request, site_map

DB = PeerGroup("db/store", "store.service", ["a", "b", "c"])
MOVING = PeerGroup("db/store", "store.service", ["a", "b", "c"], is_managed=True)
FRONT = PeerGroup("front/proxy", "proxy.service", ["f"])
TIERS = {"f": "front", "a": "db", "b": "db", "c": "db"}


def star(center, hosts=DB.nodes):
    return [link(f"{host}/store", f"{center}/store") for host in hosts if host != center]


def load_on(*hosts):
    return [request("f/proxy", f"{host}/store") for host in hosts]


MESH = [link("b/store", "a/store"), link("c/store", "a/store"), link("c/store", "b/store")]


@pytest.mark.parametrize(
    ("flows", "kind", "active"),
    [
        ([*star("b"), *load_on("b")], Kind.SPLIT, ("b",)),
        (star("b"), Kind.SPLIT, ("b",)),
        ([*star("b"), *load_on("a", "b", "c")], Kind.SPLIT, ("b",)),
        (load_on("c"), Kind.SPLIT, ("c",)),
        ([*load_on("c"), request("f/proxy", "a/store", rate=5)], Kind.SPLIT, ("c",)),
        ([*load_on("c"), request("c/store", "a/store")], Kind.SPLIT, ("c",)),
        ([*star("b"), *load_on("a")], Kind.HIDDEN, ("a",)),
        ([*MESH, *load_on("a")], Kind.HIDDEN, ("a",)),
        ([link("a/", "b/store", "5405/udp")], Kind.HIDDEN, ()),
        ([request("c/", "c/store", port="/run/store.sock")], Kind.HIDDEN, ("c",)),
        ([request("c/app", "c/store", port="/run/store.sock")], Kind.SPLIT, ("c",)),
        (load_on("a", "b", "c"), Kind.ALIKE, ()),
        ([], Kind.ALIKE, ()),
    ],
)
def test_a_host_is_active_only_if_the_load_and_the_peers_do_not_disagree(flows, kind, active):
    assert roles_of(site_map([DB], flows), DB)[:2] == (kind, active)


def test_a_leader_may_be_hidden_if_a_host_or_the_load_is_missing():
    assert roles_of(site_map([DB], star("a"), running={"a": [], "b": []}), DB).kind == Kind.HIDDEN
    assert (
        roles_of(site_map([DB], listeners=[listener("a/store", "80")], has_load=False), DB).kind
        == Kind.HIDDEN
    )


def test_a_managed_unit_is_active_where_it_runs():
    running = {"a": [], "b": ["store.service"], "c": []}
    assert roles_of(site_map([], running=running), MOVING).active == ("b",)


def test_only_a_map_that_names_another_host_shows_that_a_role_has_moved():
    assert has_lost_role(site_map([DB], star("b")), DB, "active", "a")
    assert has_lost_role(site_map([DB], star("b")), DB, "standby", "b")
    assert not has_lost_role(site_map([DB], star("a")), DB, "active", "a")
    assert not has_lost_role(site_map([DB], has_load=False), DB, "active", "a")


def test_a_host_has_taken_over_once_its_peers_or_the_load_call_it():
    before = site_map([DB], [*star("a"), *load_on("a")])
    assert successor(before, before, DB, ["a"]) == ""
    assert successor(before, site_map([DB], [*star("a"), link("c/store", "b/store")]), DB, ["a"]) == "b"
    assert successor(before, site_map([DB], load_on("a", "c")), DB, ["a"]) == "c"


def test_a_replica_that_got_reads_before_the_cut_has_not_taken_over():
    reading = site_map([DB], [*star("a"), *load_on("a", "b")])
    assert successor(reading, reading, DB, ["a"]) == ""


def test_a_load_that_stops_at_the_first_tier_leaves_the_others_out():
    shallow = site_map([FRONT, DB], [request("load", "f/proxy"), *star("a")])
    assert unreached(shallow, [FRONT, DB]) == [DB]
    assert tiers_left_out(shallow, TIERS, ()) == ["db"]
    assert tiers_left_out(shallow, TIERS, DB.nodes) == []
    deep = site_map([FRONT, DB], [request("load", "f/proxy"), *load_on("a")])
    assert (unreached(deep, [FRONT, DB]), tiers_left_out(deep, TIERS, ())) == ([], [])


def test_a_worker_that_only_fetches_jobs_is_reached():
    assert unreached(site_map([FRONT, DB], [request("a/store", "f/proxy")]), [FRONT, DB]) == []


def test_a_map_without_load_claims_nothing_about_its_reach():
    blind = site_map([FRONT, DB], has_load=False)
    assert (unreached(blind, [FRONT, DB]), tiers_left_out(blind, TIERS, ())) == ([], [])


def store(center, hosts=DB.nodes, ports=("5432",), **keys):
    listeners = [listener(f"{host}/store", port, **keys) for host in DB.nodes for port in ports]
    return site_map([DB], star(center, hosts), listeners)


def lacks(baseline, now, group=DB):
    return [(found.part, found.port, found.nodes) for found in differences(baseline, now, [group])]


def test_a_peer_that_has_not_rejoined_is_named():
    assert lacks(store("a"), store("b", ["b", "c"])) == [(Part.LINK, "5432", ["a"])]


def test_a_port_that_is_gone_or_only_on_loopback_is_one_difference():
    assert lacks(store("a", ports=("5432", "8008")), store("a")) == [(Part.PORT, "8008", DB.nodes)]
    assert lacks(store("a"), store("a", is_local=True)) == [(Part.PORT_FOR_OTHERS, "5432", DB.nodes)]
    assert lacks(store("a", is_local=True), store("a")) == []


def test_random_ports_sockets_and_the_connections_of_clients_are_not_demanded():
    baseline = store("a", ports=("5432", "40123", "777/udp", "/run/store.123"))
    baseline.flows.append(link("f/proxy", "a/store"))
    assert lacks(baseline, store("a")) == []


def test_a_managed_unit_may_move_but_must_run_somewhere():
    def on(*hosts):
        running = {host: ["store.service"] if host in hosts else [] for host in DB.nodes}
        return site_map([], listeners=[listener(f"{host}/store", "80") for host in hosts], running=running)

    assert lacks(on("a"), on("c"), MOVING) == []
    assert lacks(on("a"), on(), MOVING) == [(Part.PROCESS, "", ["a"])]


@pytest.mark.parametrize("seed", range(30))
def test_any_exchange_of_roles_is_whole_and_any_host_without_its_links_is_not(seed):
    dice = random.Random(seed)
    hosts = [f"n{number}" for number in range(dice.randint(2, 6))]
    group = PeerGroup("db/store", "store.service", hosts)

    def connected():
        order = dice.sample(hosts, len(hosts))
        pairs = [
            dice.sample([host, dice.choice(order[:place])], 2) for place, host in enumerate(order) if place
        ]
        return site_map([group], [link(f"{one}/store", f"{other}/store") for one, other in pairs])

    baseline = connected()
    now = connected()
    assert lacks(baseline, now, group) == []
    lost = dice.choice(hosts)
    now.flows = [flow for flow in now.flows if lost not in (flow.caller.host, flow.callee.host)]
    ((_part, _port, nodes),) = lacks(baseline, now, group)
    assert lost in nodes


def test_tiers_are_peers_if_they_overlap_or_have_the_same_units():
    tiers = [
        Service("master", ["a"], ["store.service"]),
        Service("replica", ["b", "c"], ["store.service"]),
        Service("lb", ["f"], ["nginx.service", "vrrp.service"]),
        Service("web", ["w"], ["nginx.service"]),
    ]
    groups = Layout(["a", "b", "c", "f", "w"], tiers=tiers).peer_groups
    assert {group.name: group.nodes for group in groups} == {
        "master+replica/store": ["a", "b", "c"],
        "lb/nginx": ["f"],
        "web/nginx": ["w"],
        "lb/vrrp": ["f"],
    }


def test_the_code_of_the_map_names_no_product():
    code = "".join(path.read_text() for path in Path(package.__file__).parent.glob("*.py"))
    assert not re.findall(
        r"(?i)redis|postgres|patroni|haproxy|nginx|etcd|galera|mysql|pacemaker|keepalived", code
    )
