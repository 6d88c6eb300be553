# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The map follows a request through a published port and an engine's network."""

from __future__ import annotations

from ansible_collections.foundation.testbed.plugins.module_utils.agent.container_look import (
    addresses_of,
    join,
)
from ansible_collections.foundation.testbed.plugins.module_utils.linux.engine_containers import (
    Container,
    Network,
    Published,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.building import (
    Addresses,
    join_looks,
)
from ansible_collections.foundation.testbed.plugins.plugin_utils.site_map.looks import Look

HOSTS = {"10.0.0.1": "lb", "10.0.0.2": "app1", "10.0.0.3": "app2"}
API = Container(
    "docker", "a", "api", networks=[Network("172.18.0.2", 16, "")], published=[Published("tcp", "", 8080, 80)]
)
QUEUE = Container("docker", "b", "queue", networks=[Network("172.18.0.3", 16, "")])


def lists(**given):
    names = ("listeners", "dialed", "accepted", "received", "forwarded", "sent", "local_calls")
    return {name: given.get(name, []) for name in names}


def listener(unit, port, program="server", address=""):
    return {"unit": unit, "program": program, "port": port, "address": address, "is_local": bool(address)}


def incoming(source, address, port):
    return {"source": source, "address": address, "port": port, "count": 10}


def outgoing(unit, address, port):
    return {"unit": unit, "program": "server", "address": address, "port": port, "count": 10}


def app(address, api_listens=True):
    host = lists(
        listeners=[
            listener("docker.service", "8080", "docker-proxy"),
            listener("docker.service", "/run/docker.sock"),
        ],
        received=[incoming("10.0.0.1", address, "8080")],
        forwarded=[incoming("172.18.0.2", "172.18.0.3", "6379")],
    )
    api = lists(
        listeners=[
            listener("docker.service", "4567", address="127.0.0.11"),
            *[listener(API.unit, "80")] * api_listens,
        ],
        received=[incoming("10.0.0.1", "172.18.0.2", "80")],
        accepted=[incoming("10.0.0.1", "172.18.0.2", "80")],
        sent=[outgoing(API.unit, "172.18.0.3", "6379")],
    )
    queue = lists(
        listeners=[listener(QUEUE.unit, "6379")], received=[incoming("172.18.0.2", "172.18.0.3", "6379")]
    )
    joined = join(host, [([API], api), ([QUEUE], queue)], [address])
    return Look(addresses=[address, *addresses_of([API, QUEUE])], **joined)


def site(**options):
    calls = [outgoing("haproxy.service", address, "8080") for address in ("10.0.0.2", "10.0.0.3")]
    looks = {
        "lb": Look(sent=calls, dialed=calls[:1]),
        "app1": app("10.0.0.2", **options),
        "app2": app("10.0.0.3"),
    }
    return join_looks(looks, Addresses(HOSTS), {})


def test_each_call_is_one_flow_between_its_true_ends_although_hosts_have_the_same_inner_addresses():
    flows = [
        (one.caller.host, one.caller.unit, one.callee.host, one.callee.unit, one.port) for one in site().flows
    ]
    assert sorted(flows) == [
        ("app1", API.unit, "app1", QUEUE.unit, "6379"),
        ("app2", API.unit, "app2", QUEUE.unit, "6379"),
        ("lb", "haproxy.service", "app1", API.unit, "8080"),
        ("lb", "haproxy.service", "app2", API.unit, "8080"),
    ]
    assert not any(flow.through for flow in site().flows)


def test_a_lasting_connection_is_found_by_its_published_port():
    assert [(flow.callee.host, flow.port) for flow in site().flows if flow.lasts] == [("app1", "8080")]


def test_only_a_published_port_is_open_to_other_hosts_and_none_is_the_engine_s():
    own = {(one.end.unit, one.port, one.is_local) for one in site().listeners if one.end.host == "app1"}
    assert own == {(API.unit, "8080", False), (API.unit, "80", True), (QUEUE.unit, "6379", True)}


def test_a_published_port_is_missing_while_nothing_listens_behind_it():
    assert [one.port for one in site(api_listens=False).listeners if one.end.host == "app1"] == ["6379"]
