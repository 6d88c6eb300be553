# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""AuctionManager: create auctions, accept bids, close auctions.

Every act on an auction compares the revision of the auction's key, so acts from all nodes are serialized. A
node starts from its local copy; if that is outdated, the comparison fails.
"""

from __future__ import annotations

import asyncio
import json
import time
import uuid
from typing import Any, NamedTuple

from mabeam_service.economics import auction_rules as rules
from mabeam_service.economics.accounts import Accounts
from mabeam_service.economics.keys import auction_key, auction_prefix, bid_key, settlement_of
from mabeam_service.economics.lines import Lines, Waiting
from mabeam_service.economics.refusals import not_found, refusal
from testbed_service.assembly import Base
from testbed_service.batch import absent, get, put, unchanged, when
from testbed_service.etcd import Refused, StoreError, after_prefix, compact_json, encoded
from testbed_service.feed import Held, held_of
from testbed_service.problems import Problem
from testbed_service.store import Outdated
from testbed_service.web import Answer, Arguments

MOST_BIDS = 100
Json = dict[str, Any]


class Outcome(NamedTuple):
    """The result of an act: the auction after it, or why it was refused, and the auction's revision."""

    result: rules.Taken | rules.Refused
    revision: int


class Auctions:
    """The operations on auctions."""

    def __init__(self, base: Base, accounts: Accounts) -> None:
        self._store, self._view, self._publisher = base.store, base.feed, base.publisher
        self._accounts = accounts
        self._lines: Lines[rules.Act, Outcome] = Lines(self._act, base.store.timeout_s)

    async def create(self, arguments: Arguments) -> Answer:
        """Open an auction."""
        asked = arguments.body
        name = asked.get("id") or str(uuid.uuid4())
        await self._accounts.need(asked["seller"])
        auction = rules.opened(name, asked, time.time())
        about = {"auction_id": name, "seller": auction["seller"], "title": auction["title"]}
        operation = when(
            [absent(auction_key(name))],
            [
                put(auction_key(name), compact_json(auction)),
                self._publisher.event("economics.auction.created", about),
                self._publisher.telemetry(
                    name, "auction.created", {"starting_price": auction["starting_price"]}
                ),
            ],
            [],
        )
        step = await self._store.do(operation)
        if not step.succeeded:
            raise refusal("already-exists", f"the auction {name} already exists")
        return Answer(201, {**auction, "revision": step.revision})

    async def read(self, arguments: Arguments) -> Answer:
        """Return an auction with its highest bids."""
        name = arguments.parameters["auction"]
        prefix = auction_prefix(name)
        body = {
            "key": encoded(prefix), "range_end": encoded(after_prefix(prefix)), "limit": str(MOST_BIDS + 1),
            "sort_order": "DESCEND", "sort_target": "KEY",
        }  # fmt: skip
        answer = await self._store.ask("/v3/kv/range", body, writes=False)
        documents = [json.loads(held_of(kv).value) for kv in answer.get("kvs", [])]
        auction = next((each for each in documents if "status" in each), None)
        if auction is None:
            raise not_found("auction", name)
        bids = {bid["bid"]: bid for bid in (*documents, auction["highest"] or {}) if "bid" in bid}
        placed = [bids[number] for number in sorted(bids, reverse=True)]
        revision = int(answer["header"]["revision"])
        return Answer(200, {**auction, "highest_bids": placed[:MOST_BIDS], "revision": revision})

    async def bid(self, arguments: Arguments) -> Answer:
        """Accept a bid that is higher than all earlier ones."""
        name, asked = arguments.parameters["auction"], arguments.body
        await self._accounts.need(asked["bidder"])
        bid = rules.Bid(asked["bidder"], int(asked["amount"]))
        outcome = await self.place(name, bid)
        if isinstance(outcome.result, rules.Refused):
            raise refusal_of_bid(name, bid, outcome.result)
        placed = outcome.result.auction["highest"]
        return Answer(201, {"auction": name, **placed, "revision": outcome.revision})

    async def place(self, name: str, bid: rules.Bid) -> Outcome:
        """Apply a bid to an auction."""
        return await self._lines.act(name, bid)

    async def known(self, name: str) -> Held | None:
        """Return this node's copy of an auction, or else that of the store."""
        return self._view.view.get(auction_key(name)) or await self._read(name)

    async def close(self, arguments: Arguments) -> Answer:
        """Close an auction and return the winner; if it was already closed, return the same result again."""
        outcome = await self.close_named(arguments.parameters["auction"])
        assert isinstance(outcome.result, rules.Taken)
        auction = outcome.result.auction
        winner = auction["winner"]
        order = winner and {
            "payment": settlement_of(auction["auction"]),
            "from": winner["bidder"], "to": auction["seller"], "amount": winner["amount"],
        }  # fmt: skip
        return Answer(200, {**auction, "winning_transaction": order, "revision": outcome.revision})

    async def close_named(self, name: str) -> Outcome:
        """Close an auction by name."""
        return await self._lines.act(name, rules.Close())

    async def _act(self, name: str, line: list[Waiting[rules.Act, Outcome]]) -> None:
        """Apply acts on one auction in one transaction; retry as long as another node is faster."""
        held = self._view.view.get(auction_key(name))
        while line:
            now_s = asyncio.get_running_loop().time()
            for late in [one for one in line if one.until_s <= now_s]:
                line.remove(late)
                late.fail(Refused("waited-too-long"))
            held = held or await self._read(name)
            if held is None:
                for one in line:
                    one.fail(not_found("auction", name))
                return
            held = await self._try(name, held, line)

    async def _read(self, name: str) -> Held | None:
        step = await self._store.do(get(auction_key(name)))
        return held_of(step.kvs[0]) if step.kvs else None

    async def _try(self, name: str, held: Held, line: list[Waiting[rules.Act, Outcome]]) -> Held | None:
        """Try one transaction; if another node was faster, keep `line` and return the current auction."""
        before, now_s = json.loads(held.value), time.time()
        auction, results, requests = before, [], []  # type: Json, list[rules.Taken|rules.Refused], list[Json]
        for one in line:
            result = rules.after(auction, one.act, now_s)
            results.append(result)
            if isinstance(result, rules.Taken) and result.auction is not auction:
                if isinstance(one.act, rules.Bid) and (outbid := auction["highest"]):
                    requests.append(put(bid_key(name, outbid["bid"]), compact_json(outbid)))
                auction = result.auction
                requests += self._events(name, one.act, auction)
        if auction is before:
            _answer(line, results, held.revision)
            return held
        key = auction_key(name)
        change = [put(key, compact_json(auction)), *requests]
        try:
            step = await self._store.do(
                when([unchanged(key, held.revision)], change, [get(key).step]),
                lambda: self._view.view.get(key, held).revision > held.revision,
            )
        except Outdated:
            return self._view.view.get(key)
        except StoreError as error:
            for one, result in zip(
                line, results, strict=True
            ):  # a refusal may depend on a bid in this transaction
                changes = isinstance(result, rules.Taken) and result.auction is not before
                one.fail(error if changes else Refused(str(error)))
            line.clear()
            return None
        if step.succeeded:
            _answer(line, results, step.revision)
            return None
        return held_of(step.kvs[0])

    def _events(self, name: str, act: rules.Act, auction: Json) -> list[Json]:
        """Return the events that are written together with the auction."""
        if isinstance(act, rules.Bid):
            placed = auction["highest"]
            measured = {"amount": placed["amount"], "number": placed["bid"]}
            return [self._publisher.telemetry(name, "bid.placed", measured, {"bidder": placed["bidder"]})]
        winner = auction["winner"]
        closed = {"auction_id": name, "bids": auction["bids"], "winner": winner}
        amount = winner["amount"] if winner else 0
        return [
            self._publisher.event("economics.auction.closed", closed),
            self._publisher.telemetry(name, "auction.closed", {"bids": auction["bids"]}),
            self._publisher.telemetry(
                name, "winner.determined", {"amount": amount}, {"bidder": winner and winner["bidder"]}
            ),
        ]


def refusal_of_bid(name: str, bid: rules.Bid, refused: rules.Refused) -> Problem:
    """Return the problem for a bid that an auction refuses."""
    return refusal(refused.kind, f"{name} does not accept {bid.amount} from {bid.bidder}", **refused.more)


def _answer(
    line: list[Waiting[rules.Act, Outcome]], results: list[rules.Taken | rules.Refused], revision: int
) -> None:
    for one, result in zip(line, results, strict=True):
        one.succeed(Outcome(result, revision))
    line.clear()
