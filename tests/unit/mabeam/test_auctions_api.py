# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Auctions through the API of Economics; every answer is checked against the API description."""

from __future__ import annotations

import asyncio

from ansible_collections.foundation.testbed.tests.support.fake_etcd import mentioned
from ansible_collections.foundation.testbed.tests.support.served import kind
from ansible_collections.foundation.testbed.tests.support.served_mabeam import (
    ECONOMICS,
    accounts,
    auction,
    balances,
    bid,
    published,
    served,
)
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from mabeam_service.economics import async_bids
from mabeam_service.economics.keys import auction_prefix
from testbed_service.etcd import Indeterminate


def test_an_auction_from_its_creation_to_its_settlement():
    """Every step of the workflow, with the events it publishes."""

    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b1=1000, b2=1000)
        created = await auction(ask, starting_price=100, reserve_price=120, increment=10)
        assert (created.status, created.body["auction"]) == (201, "a")

        async def visible():
            return (await ask("GET", f"{ECONOMICS}/market")).body["active_auctions"].get("a")

        assert (await eventually(visible))["minimum_bid"] == 100
        assert [(await bid(ask, "b1", 100)).status, (await bid(ask, "b2", 110)).status] == [201, 201]
        low = await bid(ask, "b1", 119)
        assert (low.status, kind(low), low.body["minimum"]) == (409, "bid-too-low", 120)
        assert (await bid(ask, "b1", 120)).body["bid"] == 3
        read = (await ask("GET", f"{ECONOMICS}/auctions/a")).body
        assert [each["amount"] for each in read["highest_bids"]] == [120, 110, 100]
        assert kind(await ask("POST", f"{ECONOMICS}/auctions/a/settlement")) == "auction-open"
        closed = (await ask("POST", f"{ECONOMICS}/auctions/a/close")).body
        assert closed["winner"] == {"bid": 3, "bidder": "b1", "amount": 120}
        order = {"payment": "auction:a", "from": "b1", "to": "seller", "amount": 120}
        assert closed["winning_transaction"] == order
        assert kind(await bid(ask, "b2", 500)) == "auction-closed"
        paid = await ask("POST", f"{ECONOMICS}/auctions/a/settlement")
        assert (paid.status, {**paid.body, **order}) == (201, paid.body)
        again = await ask("POST", f"{ECONOMICS}/auctions/a/settlement")
        assert (again.status, again.body) == (200, paid.body)
        assert (await ask("GET", f"{ECONOMICS}/payments/auction:a")).body == paid.body
        assert await balances(ask, "b") == {"b1": 880, "b2": 1000}
        assert await balances(ask) == {"seller": 120}

        async def reported():
            report = (await ask("GET", f"{ECONOMICS}/reports/recent_auctions?period=last_minute")).body
            return report["completed_auctions"]

        (completed,) = await eventually(reported)
        assert (completed["auction_id"], completed["winner"], completed["amount"]) == ("a", "b1", 120)
        assert (await ask("GET", f"{ECONOMICS}/market/a")).status == 404
        topics = [topic for topic, _ in published(etcd)]
        done = dict(published(etcd))["economics.transaction.completed"]
        assert (done["transaction_id"], done["auction_id"], done["amount"]) == ("auction:a", "a", 120)
        assert topics.count("telemetry.workflow.a") >= 8
        assert {"economics.auction.created", "economics.auction.closed"} <= set(topics)

    served(scenario)


def test_without_a_bid_that_meets_the_reserve_there_is_no_winner():
    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b1=1000)
        await auction(ask, reserve_price=500)
        assert (await bid(ask, "b1", 499)).status == 201
        for _ in range(2):
            closed = (await ask("POST", f"{ECONOMICS}/auctions/a/close")).body
            assert (closed["winner"], closed["winning_transaction"]) == (None, None)
        assert kind(await ask("POST", f"{ECONOMICS}/auctions/a/settlement")) == "no-winner"

    served(scenario)


def test_bids_from_several_nodes_at_once_have_one_order():
    """However many bids arrive at once, each accepted bid is higher than the one before."""

    async def scenario(one, two, etcd):
        await accounts(one, seller=0, b=10**6)
        await auction(one)
        etcd.delay_s = 0.001
        asked = [bid((one, two)[number % 2], "b", 1 + number * 7 % 60) for number in range(60)]
        answers = await asyncio.gather(*asked)
        stood = [each.body["amount"] for each in answers if each.status == 201]
        refused = [each for each in answers if each.status != 201]
        # on a slow machine, a node may lose the store for a moment, but then the bid was certainly not made
        assert {kind(each) for each in refused} <= {"bid-too-low", "unavailable", "no-majority"}
        read = (await one("GET", f"{ECONOMICS}/auctions/a")).body
        amounts = [each["amount"] for each in read["highest_bids"]]
        assert amounts == sorted(set(stood), reverse=True) and amounts
        assert [each["bid"] for each in read["highest_bids"]] == list(range(len(stood), 0, -1))

    served(scenario, nodes=2)


def test_bids_on_one_auction_wait_for_each_other_and_go_together():
    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b=10**6)
        await auction(ask)
        await bid(ask, "b", 1)
        before, etcd.delay_s = len(etcd.asked), 0.02
        await asyncio.gather(*(bid(ask, "b", 2 + number) for number in range(40)))
        return len(etcd.asked) - before

    assert served(scenario) < 15


def test_a_refusal_that_rests_on_a_bid_in_doubt_is_no_answer():
    """Both bids are sent together; if the outcome of the higher one is unknown, the lower was not tried."""

    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b=100)
        await auction(ask)
        asked, etcd.delay_s = len(etcd.asked), 0.3  # long enough for both bids to arrive
        first = asyncio.ensure_future(bid(ask, "b", 1))

        async def under_way():
            return any(auction_prefix("a") in mentioned(*each) for each in etcd.asked[asked:])

        await eventually(under_way)
        later = [asyncio.ensure_future(bid(ask, "b", amount)) for amount in (9, 5)]
        await first
        etcd.fail(Indeterminate("timeout"), auction_prefix("a"))
        return [(answer.status, kind(answer)) for answer in await asyncio.gather(*later)]

    assert served(scenario) == [(504, "indeterminate"), (503, "unavailable")]


def test_an_auction_whose_time_is_up_is_closed_once():
    async def scenario(one, two, etcd):
        await accounts(one, seller=0, b1=10)
        await auction(one, duration_s=0.2)
        await bid(two, "b1", 5)

        async def closed():
            return (await two("GET", f"{ECONOMICS}/auctions/a")).body["status"] == "closed"

        await eventually(closed)
        await asyncio.sleep(1.2)
        assert [topic for topic, _ in published(etcd)].count("economics.auction.closed") == 1

    served(scenario, nodes=2)


async def bid_async(ask, bidder, amount):
    return await ask("POST", f"{ECONOMICS}/auctions/a/async-bids", {"bidder": bidder, "amount": amount})


def test_a_queued_bid_is_recorded_once_although_the_store_fails_at_first():
    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b1=1000)
        await auction(ask, starting_price=100)
        assert kind(await bid_async(ask, "b1", 99)) == "bid-too-low"
        assert kind(await bid_async(ask, "seller", 200)) == "own-auction"
        etcd.fail(Indeterminate("timeout"), "/auctions/a/state")
        assert (await bid_async(ask, "b1", 150)).status == 202

        async def recorded():
            return (await ask("GET", f"{ECONOMICS}/auctions/a")).body["highest_bids"]

        assert [placed["amount"] for placed in await eventually(recorded)] == [150]

    served(scenario)


def test_a_node_that_is_behind_with_its_queued_bids_refuses_more(monkeypatch):
    monkeypatch.setattr(async_bids, "RECORD_EVERY_S", 3600)
    monkeypatch.setattr(async_bids, "MAX_BEHIND_S", 0)

    async def scenario(ask, _etcd):
        await accounts(ask, seller=0, b1=1000)
        await auction(ask)
        assert [(await bid_async(ask, "b1", amount)).status for amount in (150, 160)] == [202, 503]

    served(scenario)
