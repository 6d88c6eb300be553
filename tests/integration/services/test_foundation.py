# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The system foundation on four real nodes: its registry, its events, and what survives a crash."""

from __future__ import annotations

import json
import time
from functools import partial

import pytest
from services_lab import NODES, fresh
from support import ROOT, wait_until

pytestmark = [pytest.mark.lab, pytest.mark.slow]

AGENT = "/usr/local/lib/foundation-testbed/agent"
NAMES = "/v1/registry/names/"


@pytest.fixture
def nodes(nodes):
    """Functions that send requests to foundation, one for each node."""
    return [partial(node.ask, service="foundation") for node in nodes]


def fresh_path():
    return NAMES + fresh("test")


def test_a_second_deploy_changes_nothing(services):
    outcome = services.playbook("deploy")
    assert (outcome.status, outcome.changed()) == (0, 0), outcome.output[-3000:]


def test_what_one_node_registers_the_others_know_and_refuse(nodes):
    """A name registered on one node is found on the others, which refuse to register it again."""
    first, second, third, _fourth = nodes
    path = fresh_path()
    assert first("PUT", path, {"owner": "one"}).status == 201
    assert [node("GET", path).body["owner"] for node in (second, third)] == ["one", "one"]
    refused = second("PUT", path, {"owner": "two"})
    assert (refused.status, refused.kind) == (409, "already-registered")
    assert third("DELETE", path).body["owner"] == "one"
    gone = [first("GET", path), second("DELETE", path)]
    assert [(answer.status, answer.kind) for answer in gone] == [(404, "not-found")] * 2


def test_changes_go_on_from_another_node(nodes):
    first, second, third, _fourth = nodes
    start = first("GET", "/v1/status").body["revision"]
    paths = [fresh_path() for _ in range(3)]
    for path in paths:
        second("PUT", path, {"owner": "one"})
    seen, after = [], start
    readers = [first, third, second]
    end = time.monotonic() + 20
    while len(seen) < 3 and time.monotonic() < end:
        answer = readers[len(seen) % 3]("GET", f"/v1/registry/changes?after={after}&limit=1&wait_s=5").body
        seen += [change["name"] for change in answer["changes"]]
        after = answer["revision"]
    assert [NAMES + name for name in seen] == paths


def test_a_name_vanishes_with_its_lease(nodes):
    first, second, *_others = nodes
    path = fresh_path()
    lease = first("POST", "/v1/registry/leases", {"ttl_s": 6}).body["lease"]
    assert first("PUT", path, {"owner": "one", "lease": lease}).status == 201
    assert second("POST", f"/v1/registry/leases/{lease}/keepalive").status == 200
    wait_until(lambda: second("GET", path).status == 404, "the name to vanish")
    assert first("PUT", path, {"owner": "one", "lease": lease}).kind == "lease-not-found"
    assert first("GET", path).status == 404


def test_a_service_that_is_killed_comes_back_and_knows_everything(services, nodes):
    first, second, *_others = nodes
    path, start = fresh_path(), first("GET", "/v1/status").body["revision"]
    assert first("PUT", path, {"owner": "one"}).status == 201
    services.on("n1", "systemctl kill -s KILL foundation.service")

    def back():
        health = json.loads(services.on("n1", f"python3 {AGENT} health foundation"))
        return health["healthy"]

    wait_until(back, "the service to be back")
    assert first("GET", path).body["owner"] == "one"
    (change,) = first("GET", f"/v1/registry/changes?after={start}&wait_s=10").body["changes"]
    assert NAMES + change["name"] == path
    services.on("n1", "systemctl stop foundation.service")
    result = services.on("n1", "systemctl show foundation.service --property=Result --value").strip()
    services.on("n1", "systemctl start foundation.service")
    assert result == "success"
    wait_until(back, "the service to be back")
    assert second("DELETE", path).status == 200


def test_an_event_published_on_one_node_reaches_a_subscriber_on_another(services):
    here, there = (services.variables(node)["testbed_address"] for node in ("n1", "n2"))
    script = (ROOT / "tests/support/foundation_latency.py").read_text()
    result = json.loads(services.on("n3", f"python3 - {here} {there} 10", stdin=script))
    assert len(result["event_ms"]) == 10
    assert min(result["event_ms"]) < 5000, "a reader is woken, and does not sit out its 10 s"


def test_a_subscriber_goes_on_from_another_node_and_in_a_workflow_nothing_is_missing(nodes):
    first, second, third, _fourth = nodes
    topic = fresh("test")
    path = f"/v1/events/subscriptions/{topic}"
    asked = {"subscriber": "one", "pattern": f"{topic}.#"}
    assert first("PUT", path, asked).status == 201
    assert second("PUT", path, {**asked, "subscriber": "two"}).status == 409
    for number in range(3):
        body = {"topic": f"{topic}.{number}", "payload": {"n": number}, "id": f"{topic}-{number}"}
        assert [node("POST", "/v1/events", body).status for node in (second, third)] == [201, 200]
    seen, after, readers = [], "", [first, third, second]
    end = time.monotonic() + 20
    while len(seen) < 3 and time.monotonic() < end:
        answer = readers[len(seen) % 3]("GET", f"{path}/events?limit=1&wait_s=5{after}").body
        seen += [event["payload"]["n"] for event in answer["events"]]
        after = f"&after={answer['revision']}"
    assert seen == [0, 1, 2]
    steps = f"/v1/telemetry/workflows/{topic}/events"
    for name, node in zip(NODES, nodes, strict=True):
        assert node("POST", steps, {"step": name}).status == 201
    assert [one["step"] for one in first("GET", steps).body["events"]] == [*NODES]


def test_a_run_passes_although_a_client_could_not_subscribe_during_the_load(services):
    outcome = services.run("late_subscriber")
    assert outcome.status == 0, outcome.output[-3000:]
