# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The looks of all hosts become one map, whatever the hosts report."""

from __future__ import annotations

import random
import socket

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.linux.sockets import Socket, parse_socket
from ansible_collections.foundation.testbed.plugins.module_utils.packets.flow_counters import (
    MAX_FLOWS,
    Count,
    counts_in,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.records.site_map import End
from ansible_collections.foundation.testbed.plugins.plugin_utils.report.map_drawing import (
    BOX_HEIGHT,
    BOX_WIDTH,
    draw_map,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.building import (
    Addresses,
    join_looks,
    under_load,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.looks import Look
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.reach import tiers_left_out
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.words import (
    REQUEST_PATH,
    flow_lines,
)
from ansible_collections.foundation.testbed.tests.support.site_maps import end, link, request, site_map
from pydantic import ValidationError

ADDRESSES = Addresses(
    {"10.0.0.1": "a", "10.0.0.2": "b", "10.0.0.9": "observer1"}, ["10.0.0.100"], ["observer1"]
)
USERS = 'users:(("a b",pid=12,fd=7),("x",pid=3,fd=4))'


@pytest.mark.parametrize(
    ("line", "parsed"),
    [
        (
            f"tcp LISTEN 0 5 0.0.0.0:80 0.0.0.0:* {USERS}",
            Socket("tcp", True, "0.0.0.0", 80, "0.0.0.0", 0, (3, 12)),
        ),
        (
            "udp UNCONN 0 0 127.0.0.53%lo:53 0.0.0.0:*",
            Socket("udp", True, "127.0.0.53", 53, "0.0.0.0", 0, ()),
        ),
        (
            "tcp ESTAB 0 0 [::ffff:10.0.0.1]:80 [::1]:4000 ",
            Socket("tcp", False, "10.0.0.1", 80, "::1", 4000, ()),
        ),
        (
            f"u_str ESTAB 0 0 /run/a b 71   * 72 {USERS}  ",
            Socket("unix", False, "/run/a b", 71, "", 72, (3, 12)),
        ),
        ("u_str ESTAB 0 0      * 72   * 71", Socket("unix", False, "", 72, "", 71, ())),
        ("tcp CLOSE-WAIT 0 0 10.0.0.1:80 10.0.0.2:4000", None),
        ("u_dgr ESTAB 0 0 * 72 * 71", None),
        ("", None),
    ],
)
def test_a_line_of_ss_is_a_listener_a_connection_or_nothing(line, parsed):
    assert parse_socket(line) == parsed


def test_the_counters_of_the_table_are_read_by_their_hook():
    def counters(name, *key):
        return {
            "set": {"name": name, "elem": [{"elem": {"val": {"concat": key}, "counter": {"packets": 2}}}]}
        }

    listing = [
        counters("input_ip", "10.0.0.2", "10.0.0.1", socket.IPPROTO_TCP, 80),
        counters("output_ip6", 33, "::1", socket.IPPROTO_UDP, 53),
        counters("postrouting_ip", "10.0.0.9", "10.0.0.2", socket.IPPROTO_TCP, 81),
        {"set": {"name": "input_ip6"}},
    ]
    assert counts_in(listing) == (
        [Count("10.0.0.2", "10.0.0.1", "tcp", 80, 2)],
        [Count("33", "::1", "udp", 53, 2)],
        [Count("10.0.0.9", "10.0.0.2", "tcp", 81, 2)],
    )


def program(unit, **keys):
    return {"unit": f"{unit}.service", "program": unit, **keys}


def joined(requests, checks=6, wakeups=0, dials=True, accepts=True):
    """Return the map of a proxy on a, which holds the floating address and calls a store on b."""
    to_store = {"address": "10.0.0.2", "port": "5432"}
    proxy = Look(
        seconds=3,
        addresses=["10.0.0.1", "10.0.0.100"],
        listeners=[
            program("proxy", port="80"),
            program("proxy", port="/run/admin"),
            program("app", port="@app"),
        ],
        received=[{"source": "10.0.0.9", "address": "10.0.0.100", "port": "80", "count": requests}],
        sent=[program("proxy", **to_store, count=requests + checks)],
        dialed=[program("proxy", **to_store)] if dials else [],
        local_calls=[{"port": path, "count": wakeups} for path in ("/run/admin", "@app")],
    )
    store = Look(
        seconds=3,
        listeners=[program("store", port="5432")],
        received=[{"source": "10.0.0.1", **to_store, "count": requests + checks}],
        accepted=[{"source": "10.0.0.1", **to_store}] if accepts else [],
    )
    return join_looks({"a": proxy, "b": store}, ADDRESSES, {})


def growing(idle, loaded, requests):
    return [flow.port for flow in under_load(idle, loaded, requests, 3).flows if flow.grows]


def test_a_flow_has_both_programs_and_the_load_comes_by_the_floating_address():
    first, second = under_load(joined(0), joined(60), 60, 3).flows
    assert (first.is_load, first.via, first.callee) == (True, "10.0.0.100", end("a/proxy"))
    assert (second.caller, second.callee, second.idle, second.loaded) == (
        end("a/proxy"),
        end("b/store"),
        2,
        22,
    )


def test_a_few_more_health_checks_or_too_few_requests_show_no_way():
    assert growing(joined(0), joined(0, checks=12), 60) == []
    assert growing(joined(0, checks=900), joined(0, checks=1000), 60) == []
    assert growing(joined(0), joined(60), 5) == []


def test_wakeups_stand_for_calls_only_in_a_unit_that_nothing_else_has_woken():
    assert growing(joined(0), joined(60, wakeups=60), 60) == ["80", "@app", "5432"]


@pytest.mark.parametrize(("dials", "accepts"), [(True, True), (True, False), (False, True)])
def test_a_connection_lasts_only_if_both_ends_have_it(dials, accepts):
    assert joined(0, dials=dials, accepts=accepts).flows[-1].lasts == (dials and accepts)


def test_the_wakeups_of_a_replica_are_explained_by_its_calls_to_the_primary():
    replica = site_map([], [request("b/store", "a/store"), request("b/", "b/store", "/run/store")])
    for flow in replica.flows:
        flow.idle = 50
    assert growing(site_map([]), replica, 60) == ["80"]


def test_an_application_behind_short_unix_connections_leads_on_to_what_it_calls():
    wakeups = [request("a/", "a/app", "/run/app"), request("b/", "b/store", "/run/store")]
    loaded = site_map([], [request("load", "a/proxy"), *wakeups, request("a/app", "b/store", "5432")])
    for flow in loaded.flows:
        flow.idle = 50
    assert growing(site_map([]), loaded, 60) == ["80", "/run/app", "5432"]


def test_a_burst_that_no_request_leads_to_is_not_on_the_way():
    flows = [request("load", "a/proxy"), request("a/", "b/store", "81"), request("c/worker", "b/store", "82")]
    loaded = site_map([], [*flows, request("b/quorum", "c/quorum", "83")])
    for flow in loaded.flows:
        flow.idle = 50
    assert growing(site_map([]), loaded, 60) == ["80", "81", "82"]


def test_two_programs_on_one_port_are_told_apart_by_their_addresses():
    listeners = [
        program("proxy", port="80", address="10.0.0.100"),
        program("app", port="80", address="10.0.0.1"),
    ]
    received = [{"source": "10.0.0.9", "address": "10.0.0.100", "port": "80", "count": 9}]
    (flow,) = join_looks({"a": Look(listeners=listeners, received=received)}, ADDRESSES, {}).flows
    assert flow.callee == end("a/proxy")


def behind_a_kernel(requests, address, /, **changed):
    """Return the map of a server on b that gets the load at an address, while a forwards some call."""
    call = {"source": "10.0.0.9", "address": address, "port": "80", "count": requests}
    balancer = Look(addresses=["10.0.0.100"], announced=["10.0.0.100"], forwarded=[call | changed])
    server = Look(addresses=["10.0.0.100"], listeners=[program("app", port="80")], received=[call])
    return join_looks({"a": balancer, "b": server}, ADDRESSES, {})


@pytest.mark.parametrize("address", ["10.0.0.100", "10.0.0.2"], ids=["direct routing", "NAT"])
def test_a_host_that_forwards_the_load_without_a_socket_is_reached_and_drawn(address):
    loaded = under_load(behind_a_kernel(0, address), behind_a_kernel(60, address), 60, 3)
    assert tiers_left_out(loaded, {"a": "lb", "b": "web"}, ()) == []
    assert loaded.holders == {"10.0.0.100": ["a"]}
    assert flow_lines(loaded, {})[REQUEST_PATH][0].text.endswith(" through a")
    assert [arrow.port for arrow in draw_map(loaded).arrows] == ["", "80"]


@pytest.mark.parametrize("changed", [{"source": "10.0.0.8"}, {"address": "10.0.0.3"}, {"port": "81"}])
def test_a_host_that_forwards_only_other_calls_is_not_reached(changed):
    loaded = under_load(site_map([]), behind_a_kernel(60, "10.0.0.2", **changed), 60, 3)
    assert tiers_left_out(loaded, {"a": "lb", "b": "web"}, ()) == ["lb"]


def test_a_look_is_bounded_and_its_names_are_printable():
    with pytest.raises(ValidationError):
        Look(listeners=[program("a", port="1")] * (MAX_FLOWS + 1))
    with pytest.raises(ValidationError):
        Look(seconds=float("nan"))
    assert "\x1b" not in Look(running=["\x1b[2J"]).running[0]


def test_hosts_with_the_same_calls_share_a_line_in_the_order_of_a_request():
    flows = [request("lb/proxy", "w2/app"), request("lb/proxy", "w1/app"), request("load", "lb/proxy")]
    lines = flow_lines(site_map([], flows), {})[REQUEST_PATH]
    assert [line.text for line in lines] == ["load → lb/proxy:80", "lb/proxy → w1, w2/app:80"]


@pytest.mark.parametrize("seed", range(25))
def test_any_map_is_drawn_with_boxes_that_fit_and_do_not_overlap(seed):
    dice = random.Random(seed)
    places = [f"h{host}/{unit}" for host in range(4) for unit in ("proxy", "app", "container", "")]
    flows = [dice.choice([request, link])(*dice.sample(places, 2)) for _ in range(dice.randint(1, 25))]
    flows.append(request("load", places[0]).model_copy(update={"is_load": False, "caller": End()}))
    drawing = draw_map(site_map([], flows))
    corners = [(box.x, box.y) for box in drawing.boxes]
    for place, (x, y) in enumerate(corners):
        assert 0 <= x <= drawing.width - BOX_WIDTH
        assert 0 <= y <= drawing.height - BOX_HEIGHT
        assert all(
            abs(x - other[0]) >= BOX_WIDTH or abs(y - other[1]) >= BOX_HEIGHT for other in corners[:place]
        )
