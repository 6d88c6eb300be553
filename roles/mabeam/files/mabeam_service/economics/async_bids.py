# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Asynchronous bids: answered at once, and recorded together a moment later."""

from __future__ import annotations

import asyncio
import json
import time
from typing import NamedTuple

from mabeam_service.economics import auction_rules as rules
from mabeam_service.economics.accounts import Accounts
from mabeam_service.economics.auctions import Auctions, refusal_of_bid
from mabeam_service.economics.refusals import not_found
from testbed_service.etcd import Refused, StoreError
from testbed_service.mode import admits
from testbed_service.problems import Problem
from testbed_service.store import NoMajority, Store
from testbed_service.web import Answer, Arguments

RECORD_EVERY_S = 0.25
MAX_BIDS, MAX_BEHIND_S = 500, 1.5
"""A node refuses further bids while so many wait, or while one has waited so long."""


class Queued(NamedTuple):
    """A bid that was answered, and is not recorded yet."""

    auction: str
    bid: rules.Bid
    since_s: float


class AsyncBids:
    """The bids that this node has accepted, but not yet recorded.

    They are only in memory, so a crash loses them. A bid leaves the queue once the store has recorded or
    refused it. Sending it again is safe: if the first attempt took effect, the second is too low.
    While bids wait, the store sends fewer and larger transactions, which cost etcd much less.
    """

    def __init__(self, store: Store, accounts: Accounts, auctions: Auctions) -> None:
        self._store = store
        self._accounts = accounts
        self._auctions = auctions
        self._queue: list[Queued] = []
        self._has_work = asyncio.Event()

    async def accept(self, arguments: Arguments) -> Answer:
        """Queue a bid, unless this node's copy of the auction already refuses it."""
        name = arguments.parameters["auction"]
        bid = rules.Bid(arguments.body["bidder"], int(arguments.body["amount"]))
        await self._accounts.need(bid.bidder)
        held = await self._auctions.known(name)
        if held is None:
            raise not_found("auction", name)
        result = rules.after(json.loads(held.value), bid, time.time())
        if isinstance(result, rules.Refused):
            raise refusal_of_bid(name, bid, result)
        self._require_room()
        self._queue.append(Queued(name, bid, time.monotonic()))
        self._has_work.set()
        return Answer(202, {"auction": name, "bidder": bid.bidder, "amount": bid.amount})

    def _require_room(self) -> None:
        mode = self._store.mode
        if not admits(mode, writes=True):
            raise NoMajority(mode)
        behind_s = time.monotonic() - self._queue[0].since_s if self._queue else 0.0
        if len(self._queue) >= MAX_BIDS or behind_s > MAX_BEHIND_S:
            raise Refused("overloaded")

    async def record(self) -> None:
        """Record the queued bids, forever."""
        while True:
            await self._has_work.wait()
            self._store.saves_work = True
            await asyncio.sleep(self._queue[0].since_s + RECORD_EVERY_S - time.monotonic())
            taken = list(self._queue)
            is_done = await asyncio.gather(*map(self._try, taken))
            failed = [queued for queued, done in zip(taken, is_done, strict=True) if not done]
            self._queue[: len(taken)] = failed
            if failed:
                await asyncio.sleep(RECORD_EVERY_S)
            elif not self._queue:
                self._has_work.clear()
                self._store.saves_work = False

    async def _try(self, queued: Queued) -> bool:
        """Return whether the store has recorded or refused a bid."""
        try:
            await self._auctions.place(queued.auction, queued.bid)
        except StoreError:
            return False
        except Problem:  # the store was erased, and the auction with it
            return True
        return True
