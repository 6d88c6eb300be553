# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Network faults know a peer by all its addresses, spare the controller, and name what stays open."""

from __future__ import annotations

import dataclasses
import json
import random

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.cluster_view import ClusterView
from ansible_collections.foundation.testbed.plugins.module_utils.fault import Targets
from ansible_collections.foundation.testbed.plugins.module_utils.faults import _cut_frames
from ansible_collections.foundation.testbed.plugins.module_utils.faults._cut_frames import CutFrames
from ansible_collections.foundation.testbed.plugins.module_utils.faults._reach import Reach, reach_of
from ansible_collections.foundation.testbed.plugins.module_utils.faults.link import Link
from ansible_collections.foundation.testbed.plugins.module_utils.faults.partition import Partition
from ansible_collections.foundation.testbed.plugins.module_utils.packets import (
    follower,
    impairment,
    surroundings,
)
from ansible_collections.foundation.testbed.plugins.module_utils.packets.neighbours import (
    Neighbour,
    link_local_address,
)
from ansible_collections.foundation.testbed.plugins.module_utils.packets.queue_rules import Rules
from ansible_collections.foundation.testbed.plugins.module_utils.packets.surroundings import (
    Route,
    Surroundings,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.plan.cut_scope import CutScope
from hypothesis import given
from hypothesis import strategies as st

ROUTER, PEER, SECOND, ROUTED, FLOATING = "10.0.0.1", "10.0.0.2", "10.0.1.2", "10.0.2.3", "10.0.2.10"
ROUTER_MAC, PEER_MAC, SECOND_MAC = (f"52:54:00:00:00:0{number}" for number in (1, 2, 3))
AROUND = Surroundings(
    routes={
        PEER: Route("eth0", "10.0.0.9", True),
        SECOND: Route("eth1", "10.0.1.9", True),
        ROUTED: Route("eth0", "10.0.0.9", False),
        FLOATING: Route("eth0", "10.0.0.9", False),
    },
    neighbours=[Neighbour(ROUTER, "eth0", ROUTER_MAC), Neighbour(PEER, "eth0", PEER_MAC)],
    gateways=[ROUTER],
    controller=ROUTER,
)


def having(*neighbours, **changes):
    return dataclasses.replace(AROUND, neighbours=[*AROUND.neighbours, *neighbours], **changes)


TWO_NETWORKS = having(Neighbour(SECOND, "eth1", SECOND_MAC))


def test_a_host_is_known_by_its_mac_address_on_each_shared_network():
    reach = reach_of({"n2": PEER}, {"further_addresses": {"n2": [SECOND]}}, TWO_NETWORKS, is_twin=True)
    assert (reach.addresses, reach.macs) == ([PEER, SECOND], [PEER_MAC, SECOND_MAC])
    assert (reach.devices, reach.own, reach.stays_open) == (["eth0", "eth1"], ["10.0.0.9", "10.0.1.9"], [])


def test_an_address_as_a_peer_is_only_that_address_unless_it_names_a_host():
    reach = reach_of({PEER: PEER}, {}, AROUND, is_twin=False)
    assert (reach.addresses, reach.macs, reach.stays_open) == ([PEER], [], [])
    assert reach_of({PEER: PEER}, {"further_addresses": {PEER: []}}, AROUND, is_twin=False).macs == [PEER_MAC]


@pytest.mark.parametrize(
    ("peer", "program", "around", "reason"),
    [
        (ROUTED, {}, AROUND, "a router lies between"),
        (SECOND, {}, AROUND, "no answer to ARP"),
        (PEER, {}, Surroundings(), "no answer to ARP"),
        (PEER, {}, having(gateways=[ROUTER, PEER]), "same MAC address"),
        (PEER, {}, having(Neighbour("fd00::2", "eth0", PEER_MAC), controller="fd00::2"), "same MAC address"),
        (PEER, {"open": {"n3": "10.0.0.3"}}, having(Neighbour("10.0.0.3", "eth0", PEER_MAC)), "same MAC"),
    ],
)
def test_a_peer_without_a_mac_address_of_its_own_is_named_as_open(peer, program, around, reason):
    reach = reach_of({"n2": peer}, program, around, is_twin=False)
    (line,) = reach.stays_open
    assert (reach.addresses, reach.macs) == ([peer], [])
    assert line.startswith("other addresses of n2") and reason in line


def test_a_network_that_the_inventory_lacks_is_named_as_open():
    assert reach_of({"n2": PEER}, {}, AROUND, is_twin=False).evidence([]) == {}
    (line,) = reach_of({"n2": PEER}, {}, TWO_NETWORKS, is_twin=False).stays_open
    assert "through eth1" in line


def test_a_floating_address_behind_a_router_stays_open_only_if_its_holder_applies_no_rules():
    program = {"floating_addresses": [FLOATING]}
    assert reach_of({"n3": ROUTED}, program, AROUND, is_twin=True).stays_open == []
    alone = {**program, "multicast": False}
    assert reach_of({"n2": PEER}, alone, AROUND, is_twin=True).stays_open == []
    assert reach_of({"n3": ROUTED}, {**alone, "unplugged": True}, AROUND, is_twin=True).stays_open == []
    (line,) = reach_of({"n3": ROUTED}, alone, AROUND, is_twin=True).stays_open
    assert line == f"{FLOATING}, if held by n3 (a router lies between)"


def test_only_a_lab_s_own_network_loses_multicast_and_only_a_twin_is_unplugged():
    program = {"multicast": True, "unplugged": True}
    in_lab = reach_of({"n2": PEER}, program, AROUND, is_twin=False)
    assert in_lab.multicast and not in_lab.unplugged
    for controller in ("10.9.9.9", ""):
        assert not reach_of({"n2": PEER}, program, having(controller=controller), is_twin=False).multicast
    assert reach_of({"n2": PEER}, program, having(controller=""), is_twin=True).unplugged


@given(st.lists(st.sampled_from([ROUTER_MAC, PEER_MAC, SECOND_MAC]), min_size=4, max_size=4))
def test_the_mac_addresses_of_the_controller_and_the_routers_are_never_cut(macs):
    places = [(ROUTER, "eth0"), ("10.0.0.7", "eth0"), (PEER, "eth0"), (SECOND, "eth1")]
    neighbours = [Neighbour(*place, mac) for place, mac in zip(places, macs, strict=True)]
    around = dataclasses.replace(AROUND, neighbours=neighbours, controller="10.0.0.7")
    reach = reach_of({"n2": PEER, "n3": SECOND}, {}, around, is_twin=False)
    assert set(reach.macs) == set(macs[2:]) - set(macs[:2])
    assert bool(reach.stays_open) == bool(set(macs[2:]) & set(macs[:2]))


def plan(kind, params, **view):
    cluster = ClusterView("t", {"n1": "10.0.0.9", "n2": PEER}, {"o1": "10.0.0.8"}, {}, {}, **view)
    return kind.plan(params, Targets(["n1"], cluster, random.Random(1)))["n1"]


@pytest.mark.parametrize(
    ("kind", "params"), [(Link, {"loss": 1}), (Partition, {"shape": "alone", "clients": "stay"})]
)
def test_only_a_plan_of_a_twin_gets_further_keys(kind, params):
    ordinary = plan(kind, params, further_addresses={"n1": [], "n2": []})
    assert set(ordinary) <= {"affected", "loss", "seed", "blocked", "open", "direction"}
    twin = plan(
        kind, params, further_addresses={"n1": ["10.0.1.9"], "n2": [SECOND]}, floating_addresses=[FLOATING]
    )
    added = {"further_addresses": {"n2": [SECOND]}, "own_addresses": ["10.0.1.9"]}
    assert twin == ordinary | added | {"floating_addresses": [FLOATING]}


SCOPE = CutScope({"lb1": ["keepalived"], "lb2": ["keepalived"], "web": ["nginx"]}, ["o1"])


@pytest.mark.parametrize(
    ("host", "peers", "is_impaired"),
    [
        ("lb1", ["lb2"], True),
        ("lb1", ["web", "o1"], False),
        ("web", ["lb1"], False),
        ("web", ["lb1", "lb2"], True),
    ],
)
def test_multicast_is_impaired_if_all_likely_listeners_are_peers(host, peers, is_impaired):
    assert SCOPE.complete({"affected": peers}, host, False)["multicast"] is is_impaired
    assert SCOPE.complete({"blocked": peers}, host, True)["multicast"] is is_impaired
    assert "multicast" not in SCOPE.complete({"blocked": peers}, host, False)
    with_agent = CutScope({node: [*units, "rsyslog"] for node, units in SCOPE.units.items()}, ["o1"])
    assert with_agent.complete({"affected": peers}, host, False)["multicast"] is is_impaired


@pytest.mark.parametrize(
    ("change", "is_unplugged"),
    [
        ({}, True),
        ({"blocked": ["lb2", "web"]}, False),
        ({"protocol": "tcp"}, False),
        ({"direction": "in"}, False),
    ],
)
def test_a_host_is_unplugged_only_if_it_loses_everything(change, is_unplugged):
    program = {"blocked": ["lb2", "web", "o1"], "direction": "both", **change}
    assert ("unplugged" in SCOPE.complete(program, "lb1", False)) is is_unplugged


REACH = Reach([PEER], ["10.0.0.9"], [PEER_MAC], ["eth0"], controller=ROUTER, multicast=True)


@pytest.mark.parametrize("unplugged", [False, True])
def test_every_rule_on_frames_expires_and_comes_after_that_for_the_controller(unplugged):
    frames = CutFrames("t", dataclasses.replace(REACH, unplugged=unplugged), "both", [""], True)
    script = frames.ruleset(["eth0"], 1500)
    assert f"{PEER_MAC} timeout 1500ms" in script and '"eth0" timeout 1500ms' in script
    drops = [line for line in script.splitlines() if line.endswith(" drop")]
    assert len(drops) == 3 and all("@macs" in line or "@cables" in line for line in drops)
    for chain in script.split("chain cut_")[1:]:
        assert chain.index(f"addr {ROUTER} return") < chain.index(" drop")


@pytest.mark.parametrize(
    ("refused", "ways"), [("egress", "packets to "), ("ingress", "packets from and to ")]
)
def test_what_an_old_kernel_refuses_is_named_as_open(monkeypatch, refused, ways):
    def load(script):
        if refused in script:
            raise RuntimeError("nft: no such hook")

    jumps = {}
    monkeypatch.setattr(_cut_frames.nft, "load", load)
    monkeypatch.setattr(_cut_frames.time_window, "add_jumps", lambda _table, added, *_: jumps.update(added))
    frames = CutFrames("t", REACH, "both", [""], False)
    frames.load(None, 1000)
    items = [{"chain": {"name": hook, "hook": hook}} for hook in jumps]
    items += [{"rule": {"chain": chain}} for jump in jumps.items() for chain in jump]
    evidence = frames.evidence_of(items)
    assert evidence["present"] and evidence["stays_open"][0].startswith(ways)


def test_a_table_of_frames_that_has_gone_is_not_present():
    assert not CutFrames("t", REACH, "both", [""], False).evidence_of([])["present"]
    assert CutFrames("t", Reach([PEER]), "both", [""], False).evidence_of([])["present"]


@pytest.mark.parametrize("family", ["ip", "ip6"])
def test_both_backends_of_a_link_get_the_same_packets(family):
    rules = Rules("t", [PEER], devices=["eth0"], multicast=True)
    queued = dataclasses.replace(rules, queue=0x8000).chains(family)
    classed = dataclasses.replace(rules, netem_class="7abc:2").chains(family)
    for chain, (_copies, *lines) in queued.items():
        assert [line.replace("jump hold", "meta priority set 7abc:2 return") for line in lines] == classed[
            chain
        ]
    passing = dataclasses.replace(rules, multicast=False).chains(family)
    assert passing["to_all"][-1].endswith("counter name multicast")


def test_a_link_follows_the_addresses_at_its_peers_and_asks_for_doubtful_ones():
    neighbours = [
        Neighbour("10.0.0.5", "eth0", PEER_MAC, True),
        Neighbour("10.0.0.6", "eth0", SECOND_MAC, True),
    ]
    assert link_local_address(PEER_MAC) == "fe80::5054:ff:fe00:2"
    assert follower.addresses_of([PEER_MAC], neighbours) == {"10.0.0.5", "fe80::5054:ff:fe00:2"}
    floating = {"10.0.0.6": "eth0", "10.0.0.7": "eth0"}
    assert set(follower.doubtful([PEER_MAC], floating, neighbours)) == {"10.0.0.5", "10.0.0.7"}


@given(st.binary(min_size=1, max_size=200), st.floats(0, 1))
def test_an_ipv6_packet_has_its_length_and_keeps_its_header(content, where):
    packet = b"\x60\0\0\0" + len(content).to_bytes(2, "big") + bytes(34) + content
    changed = impairment.flipped(packet, where)
    assert impairment.length_of(packet[:20]) == len(packet)
    assert changed[:40] == packet[:40] and changed != packet


def test_a_run_keeps_its_survey_for_peers_that_are_off_later(tmp_path, monkeypatch):
    answers = {
        f"route get {PEER}": [{"dst": PEER, "dev": "eth0", "prefsrc": "10.0.0.9"}],
        f"route get {FLOATING}": [{"type": "local", "dst": FLOATING, "dev": "lo"}],
        f"route get {ROUTED}": [{"dst": ROUTED, "dev": "eth0", "gateway": ROUTER, "prefsrc": "10.0.0.9"}],
        "route show table all": [
            {"dst": "default", "nexthops": [{"gateway": ROUTER}, {"via": {"host": "fe80::1"}}]},
            {"type": "local", "dst": FLOATING, "dev": "eth1"},
        ],
    }
    neighbours = []
    (tmp_path / "controller.json").write_text(json.dumps(ROUTER))
    monkeypatch.setattr(surroundings, "ip", lambda lines: [one for line in lines for one in answers[line]])
    monkeypatch.setattr(surroundings, "read_neighbours", lambda: list(neighbours))
    monkeypatch.setattr(
        surroundings,
        "solicit",
        lambda asked: neighbours.extend(Neighbour(*one, PEER_MAC) for one in asked.items()),
    )
    first = surroundings.surroundings(tmp_path, [PEER], [FLOATING])
    assert (first.mac_of(PEER), first.route(FLOATING).device) == (PEER_MAC, "eth1")
    assert (first.gateways, first.controller) == ([ROUTER, "fe80::1"], ROUTER)
    neighbours.clear()
    assert surroundings.surroundings(tmp_path, [PEER]) == first
    later = surroundings.surroundings(tmp_path, [PEER, ROUTED])
    assert (later.mac_of(PEER), later.route(ROUTED).is_direct) == (PEER_MAC, False)
