# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Events through the API: whatever is published reaches every subscriber once and in order."""

from __future__ import annotations

import asyncio
import json
from urllib.parse import quote

import pytest
from ansible_collections.foundation.testbed.tests.support.effort import examples
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.served import ask_while, kind, wait_for_status
from ansible_collections.foundation.testbed.tests.support.served_foundation import served
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from foundation_service import ids
from foundation_service.events import SUBSCRIPTIONS as SUBSCRIPTIONS_KEPT
from hypothesis import given, settings
from hypothesis import strategies as st
from testbed_service.batch import request
from testbed_service.etcd import Indeterminate, LeaseNotFound, Refused
from testbed_service.events import PREFIX as RING
from testbed_service.events import Publisher
from testbed_service.feed import Feed

EVENTS, SUBSCRIPTIONS = "/v1/events", "/v1/events/subscriptions/"
NAMES = "/v1/registry/names/"


async def read_on(ask, name, count, limit=100):
    """Read this many events of a subscription, continuing from answer to answer."""
    result, after = [], ""

    async def has_enough():
        nonlocal after
        answer = await ask("GET", f"{SUBSCRIPTIONS}{name}/events?limit={limit}&wait_s=5{after}")
        assert answer.status == 200
        result.extend(answer.body["events"])
        after = f"&after={answer.body['revision']}"
        return len(result) >= count

    await eventually(has_enough, f"{count} events")
    return result


def test_the_contract_of_events():
    """Publishing is acknowledged, and subscribers get the event; subscribing is acknowledged and recorded."""

    async def scenario(ask, etcd):
        wanted = {"subscriber": "market", "pattern": "auction.*.closed"}
        made = await ask("PUT", SUBSCRIPTIONS + "s", wanted)
        assert (made.status, made.body["pattern"]) == (201, "auction.*.closed")
        assert (await ask("PUT", SUBSCRIPTIONS + "s", wanted)).body == made.body
        assert (await ask("GET", SUBSCRIPTIONS + "s")).body == made.body
        for other in ({**wanted, "subscriber": "bank"}, {**wanted, "pattern": "#"}):
            refused = await ask("PUT", SUBSCRIPTIONS + "s", other)
            assert (refused.status, kind(refused)) == (409, "already-subscribed")
            assert refused.body["subscriber"] == "market"
        done = await ask("POST", EVENTS, {"topic": "auction.7.closed", "payload": {"price": 5}})
        assert done.status == 201
        await ask("POST", EVENTS, {"topic": "auction.7.opened"})
        (event,) = await read_on(ask, "s", 1)
        assert (event["topic"], event["payload"]) == ("auction.7.closed", {"price": 5})
        assert (event["revision"], event["source"]) == (done.body["revision"], "foundation@n1")
        nothing = await ask("GET", f"{SUBSCRIPTIONS}s/events?after={etcd.revision}")
        assert nothing.body == {"events": [], "revision": etcd.revision}
        assert (await ask("DELETE", SUBSCRIPTIONS + "s")).body == made.body
        for method, path in (("DELETE", ""), ("GET", ""), ("GET", "/events")):
            gone = await ask_while(200, ask, method, f"{SUBSCRIPTIONS}s{path}")  # the view lags behind
            assert (gone.status, kind(gone)) == (404, "not-found")

    served(scenario)


def test_registering_and_unregistering_publish_an_event():
    """Only the registry can publish such events."""

    async def scenario(ask, etcd):
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "registry.*"})
        lease = (await ask("POST", "/v1/registry/leases", {"ttl_s": 5})).body["lease"]
        await ask("PUT", NAMES + "a", {"owner": "one"})
        await ask("PUT", NAMES + "b", {"owner": "two", "lease": lease})
        await ask("DELETE", NAMES + "a")
        await ask("DELETE", f"/v1/registry/leases/{lease}")
        answer = [(one["topic"], one["payload"]) for one in await read_on(ask, "s", 4)]
        one, two = {"name": "a", "owner": "one"}, {"name": "b", "owner": "two"}
        assert answer == [
            ("registry.registered", one), ("registry.registered", two),
            ("registry.unregistered", one), ("registry.unregistered", two),
        ]  # fmt: skip
        refused = await ask("POST", EVENTS, {"topic": "registry.registered", "payload": one})
        assert (refused.status, kind(refused)) == (403, "reserved-topic")

    served(scenario)


def test_the_registrys_changes_know_nothing_of_events_and_are_not_pushed_out_by_them(monkeypatch):
    monkeypatch.setattr(Feed.__init__, "__defaults__", (20, None))

    async def scenario(ask, etcd):
        start = etcd.revision
        await ask("PUT", NAMES + "a", {"owner": "one"})
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "#"})
        for number in range(40):
            await ask("POST", EVENTS, {"topic": "t", "payload": {"n": number}})
        answer = await ask("GET", f"/v1/registry/changes?after={start}&wait_s=5")
        assert [each["name"] for each in answer.body["changes"]] == ["a"]
        await wait_for_status(ask, lambda status: status["revision"] >= etcd.revision, "the latest revision")
        gone = await ask("GET", f"{SUBSCRIPTIONS}s/events")
        assert (gone.status, kind(gone)) == (410, "gone")
        return (await ask("GET", f"{SUBSCRIPTIONS}s/events?after={gone.body['oldest']}&wait_s=5")).body

    last = served(scenario)
    assert [one["payload"]["n"] for one in last["events"]] == list(range(20, 40))


def test_events_of_one_transaction_keep_their_order_and_are_never_parted():
    async def scenario(ask, etcd):
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "#"})
        other = Publisher("mabeam", "n2")
        batch = [other.publishing("t", {"n": number}) for number in range(7)]
        await etcd.ask("/v3/kv/txn", request(batch)[0], 1.0, True)
        answer = await ask("GET", f"{SUBSCRIPTIONS}s/events?limit=2&wait_s=5")
        return [one["payload"]["n"] for one in answer.body["events"]]

    assert served(scenario) == list(range(7))


def test_a_reader_goes_on_where_it_was_when_the_service_was_started_anew():
    etcd = FakeEtcd()

    async def before(ask, _etcd):
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "t"})
        for number in range(3):
            await ask("POST", EVENTS, {"topic": "t", "payload": {"n": number}})
        (first, *_) = await read_on(ask, "s", 1, limit=1)
        return first["revision"]

    async def after(ask, _etcd):
        for number in (3, 4):
            await ask("POST", EVENTS, {"topic": "t", "payload": {"n": number}})
        await wait_for_status(ask, lambda status: status["revision"] >= etcd.revision, "the latest revision")
        answer = await ask("GET", f"{SUBSCRIPTIONS}s/events?after={revision}")
        return [one["payload"]["n"] for one in answer.body["events"]]

    revision = served(before, etcd)
    assert served(after, etcd) == [1, 2, 3, 4]


def test_a_retry_with_an_id_has_no_second_effect():
    async def scenario(ask, etcd):
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "#"})
        answer = {"topic": "t", "payload": {}, "id": "one"}
        first = await ask_while(503, ask, "POST", EVENTS, answer)  # it has no lease at first
        again = await ask("POST", EVENTS, answer)
        assert (first.status, again.status, again.body) == (201, 200, first.body)
        await ask("POST", EVENTS, {"topic": "u"})
        assert [one["topic"] for one in await read_on(ask, "s", 2)] == ["t", "u"]
        etcd.fail(LeaseNotFound("lease-not-found"), RING)
        lost = await ask("POST", EVENTS, {**answer, "id": "two"})
        assert (lost.status, kind(lost)) == (503, "unavailable")

    served(scenario)


def test_an_id_that_would_not_be_remembered_long_enough_is_refused(monkeypatch):
    monkeypatch.setattr(ids, "REMEMBERED_S", ids.SLACK_S)

    async def scenario(ask, etcd):
        return [(await ask("POST", EVENTS, {"topic": "t", **more})).status for more in ({"id": "one"}, {})]

    assert served(scenario) == [503, 201]


def test_each_operation_says_what_became_of_it():
    async def scenario(ask, etcd):
        subscribing = {"subscriber": "a", "pattern": "#"}
        for error, expected in ((Indeterminate("timeout"), 504), (Refused("no-leader"), 503)):
            for method, path, body, kept in (
                ("POST", EVENTS, {"topic": "t"}, RING),
                ("PUT", SUBSCRIPTIONS + "s", subscribing, SUBSCRIPTIONS_KEPT),
                ("DELETE", SUBSCRIPTIONS + "s", None, SUBSCRIPTIONS_KEPT),
            ):
                etcd.fail(error, kept)
                assert (await ask(method, path, body)).status == expected
        assert (await ask("PUT", SUBSCRIPTIONS + "s", subscribing)).status == 201
        await ask("POST", EVENTS, {"topic": "t"})
        await read_on(ask, "s", 1)
        etcd.ask = unreachable
        await wait_for_status(ask, lambda status: status["mode"] == "safe_mode", "safe mode")
        assert kind(await ask("POST", EVENTS, {"topic": "t"})) == "no-majority"
        assert kind(await ask("GET", SUBSCRIPTIONS + "unknown/events")) == "no-majority"
        return (await ask("GET", SUBSCRIPTIONS + "s/events")).status

    async def unreachable(*_arguments, **_more):
        raise Refused("timeout")

    assert served(scenario, detect_s=0.8, safe_s=0.9) == 200


@pytest.mark.parametrize("faulty", [[], ["events_dropped_at_reconnect"]])
def test_the_planted_bug_leaves_out_what_came_during_a_cut(faulty):
    """The view gets the events that were missed, but readers' positions skip them."""

    async def scenario(ask, etcd):
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "#"})
        await ask("POST", EVENTS, {"topic": "before"})
        await read_on(ask, "s", 1)
        asks = etcd.ask

        async def unreachable(*_arguments, **_more):
            raise Refused("timeout")

        etcd.ask = unreachable
        await wait_for_status(ask, lambda status: status["mode"] != "normal", "the cut to be noticed")
        await asyncio.sleep(0.1)
        await asks(
            "/v3/kv/txn", request([Publisher("foundation", "n2").publishing("during", {})])[0], 1, True
        )
        etcd.ask = asks
        assert (await ask_while(503, ask, "POST", EVENTS, {"topic": "after"})).status == 201
        await asyncio.sleep(0.2)
        await ask("POST", EVENTS, {"topic": "last"})

        async def read_to_the_last():
            topics = [one["topic"] for one in (await ask("GET", f"{SUBSCRIPTIONS}s/events")).body["events"]]
            return "last" in topics and topics

        return await eventually(read_to_the_last)

    result = served(scenario, detect_s=0.7, safe_s=1.5, faulty=faulty)
    assert result[0] == "before" and result[-1] == "last"
    assert ("during" in result) == (not faulty)


PART = st.text(min_size=1, max_size=20) | st.sampled_from(["s", "*", "#", "a.b", "a..b", "a.#"])
JSON = st.none() | st.booleans() | st.floats() | st.text() | st.lists(st.text(), max_size=2)


@settings(max_examples=examples(8, 200))
@given(
    st.lists(
        st.tuples(
            st.sampled_from(
                [
                    ("POST", EVENTS),
                    ("PUT", SUBSCRIPTIONS + "{}"),
                    ("GET", SUBSCRIPTIONS + "{}"),
                    ("DELETE", SUBSCRIPTIONS + "{}"),
                    ("GET", SUBSCRIPTIONS + "{}/events"),
                    ("GET", SUBSCRIPTIONS + "s/events?after={}"),
                    ("GET", "/v1/telemetry/workflows/{}/events"),
                    ("POST", "/v1/telemetry/workflows/{}/events"),
                ]
            ),
            PART,
            st.none()
            | JSON
            | st.fixed_dictionaries({"topic": PART | JSON}, optional={"payload": JSON, "id": PART})
            | st.fixed_dictionaries({"subscriber": PART, "pattern": PART})
            | st.fixed_dictionaries({"step": PART}, optional={"measurements": JSON, "metadata": JSON}),
        ),
        max_size=8,
    )
)
def test_nothing_that_is_asked_is_a_defect(requests):
    """Any request gets an answer as described; bad topics and patterns are refused with a 4xx."""

    async def scenario(ask, etcd):
        for (method, path), part, body in requests:
            answer = await ask(method, path.format(quote(part, safe="", errors="surrogatepass")), body)
            assert answer.status < 500 or kind(answer) == "unavailable"

    served(scenario)


@pytest.mark.parametrize("pattern", ["", ".", "a.", "a..b", "a b", "**", "a.*b", "#\n", "x" * 201])
def test_a_bad_pattern_is_refused(pattern):
    async def scenario(ask, etcd):
        refused = await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": pattern})
        assert (refused.status, kind(refused)) == (400, "invalid-request")
        assert (await ask("GET", SUBSCRIPTIONS + "s")).status == 404

    served(scenario)


def test_metrics_are_told_as_values_and_workflows_in_order():
    """Metrics have the same counters as Prometheus; a workflow may include steps of another service."""

    async def scenario(ask, etcd):
        path = "/v1/telemetry/workflows/auction-7/events"
        assert (await ask("GET", path)).body == {"workflow": "auction-7", "events": []}
        await ask("PUT", SUBSCRIPTIONS + "s", {"subscriber": "a", "pattern": "telemetry.workflow.auction-7"})
        mabeam = Publisher("mabeam", "n2")
        steps = [mabeam.recording("auction-7", f"bid-{number}", {"amount": number}) for number in range(6)]
        await etcd.ask("/v3/kv/txn", request(steps)[0], 1.0, True)
        await ask("POST", "/v1/telemetry/workflows/other/events", {"step": "made"})
        done = await ask("POST", path, {"step": "closed", "metadata": {"winner": "b"}})
        assert done.status == 201
        result = (await ask("GET", path)).body["events"]
        assert [one["step"] for one in result] == [*(f"bid-{number}" for number in range(6)), "closed"]
        assert (result[1]["measurements"], result[1]["source"]) == ({"amount": 1}, "mabeam@n2")
        assert (result[-1]["metadata"], result[-1]["revision"]) == ({"winner": "b"}, done.body["revision"])
        assert (await ask("GET", path + "?consistency=local")).body["events"] == result
        assert [one["payload"]["step"] for one in await read_on(ask, "s", 7)] == [
            one["step"] for one in result
        ]
        return (await ask("GET", "/v1/telemetry/metrics")).body

    answer = served(scenario)
    requests = next(one for one in answer["metrics"] if one["name"] == "foundation_requests")
    (posted,) = [
        one["value"]
        for one in requests["samples"]
        if one["name"].endswith("_total")
        and one["labels"] == {"operation": "recordWorkflowEvent", "status": "201"}
    ]
    assert (answer["node"], requests["type"], posted) == ("n1", "counter", 2)
    json.dumps(answer, allow_nan=False)
