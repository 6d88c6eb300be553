# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Auctions: each key is an account that sells one auction after the other; accounts also pay each other.

The steps of an auction are create, bids from other accounts, close and settle. If the mix schedules an
operation too early or too late, the generator sends the next sensible step instead. A payment with an unknown
outcome is retried with the same name. At the end, all accounts are read in one snapshot, then every payment
whose outcome is still unknown, and every auction.
"""

from __future__ import annotations

import zlib
from itertools import islice
from typing import Any, Optional

from ansible_collections.foundation.testbed.plugins.module_utils.workload import Workload
from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import seller

READ_ONLY = frozenset({"auction", "accounts", "payment", "settlement", "market", "report"})
BIDS = 3
"""Minimum number of bids before an auction is closed."""
ALL = "all"


def drawn(what: str, least: int, most: int) -> int:
    """Return a number that looks random but is always the same for `what`."""
    return least + zlib.crc32(what.encode()) % (most - least + 1)


def deposit(key: str) -> int:
    """Return the opening deposit of a key's account, in minor units."""
    return drawn(key, 20_000, 100_000)


def terms(auction: str) -> list[int]:
    """Return starting price, reserve and duration in seconds of an auction."""
    return [
        drawn(f"{auction} price", 100, 1100),
        drawn(f"{auction} reserve", 500, 2500),
        drawn(f"{auction} duration", 300, 3600),
    ]


class Auction:
    """The state of one auction, as far as this generator knows."""

    def __init__(self) -> None:
        self.closed = self.done = False
        self.bids, self.highest = 0, 0


class Auctions(Workload):
    """Each key is an account. Each `create` starts its next auction; other operations go to its latest one.

    - `open`: takes the deposit; `create`: takes `[starting price, reserve, duration in seconds]`; both can
      `fail` with `already_exists` as error and value
    - `bid`: takes `[bidder, amount]`; can `fail` with `closed`, or with `too_low` and the minimum bid as
      value
    - `close`: takes null; returns the winner as `[bidder, amount]`, or null
    - `settle`: takes null; `pay`: takes `[name, from, to, amount]`; both return
      `[name, from, to, amount, revision]`, or `fail` with `no_winner`, `not_closed` or `insufficient_funds`
    - `auction`: takes null; returns `{status, bids, highest, winner}`
    - `accounts`: takes null; returns a snapshot, `{revision, accounts: {name: [balance, deposit]}}`
    - `payment`, `settlement`: take null; return the same as `pay`, or `{absent_at: revision}`
    - `market`, `report`: take null; return any value

    Revisions are numbers from the system that order payments and reads of the accounts.

    An account is opened before its first auction, and an auction is closed after at least three bids. Without
    `close` in the mix, auctions stay open until their time is up.
    """

    mix = {
        "create": 0.1, "bid": 0.4, "close": 0.06, "settle": 0.06,
        "pay": 0.2, "auction": 0.07, "accounts": 0.02, "market": 0.08, "report": 0.01,
    }  # fmt: skip
    read_only = READ_ONLY
    returns_value = READ_ONLY | {"open", "create", "bid", "close", "settle", "pay"}
    refusals = frozenset(
        {"already_exists", "closed", "too_low", "not_closed", "no_winner", "insufficient_funds", "not_found"}
    )
    can_be_chained = True
    criteria = {
        "money-conserved": "Accounts whose balance does not match their deposit and payments, and `total` if "
        "money was created or destroyed. A payment without an answer may have been made or not. Unknown if "
        "no client could read all accounts at the end.",
        "auction-winner": "Auctions with two winners, a winner that is not the highest bid, a bid accepted "
        "after the close, a lost bid, or a stale read. Unknown if no auction was closed or read.",
    }

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._accounts: dict[str, None] = {}
        self._auctions: dict[str, Auction] = {}
        self._latest: dict[str, str] = {}
        self._doubtful: dict[str, list[Any]] = {}
        self._unsettled: dict[str, None] = {}
        self._again: list[str] = []

    def choose(self, number: int, f: str, key: str, client: str) -> tuple[str, str, Any]:
        """Return the next sensible step for an account or its latest auction."""
        turn = self.unique(number)
        if key not in self._accounts:
            return "open", key, deposit(key)
        if f in ("accounts", "report"):
            return f, key, None
        if f == "pay":
            return self._pay(turn, key)
        name = self._latest.get(key) or next(reversed(self._auctions), None)
        if f == "create" or name is None:
            return self._create(turn, key)
        return self._next(turn, f, key, name)

    def _create(self, turn: int, key: str) -> tuple[str, str, Any]:
        name = f"{key}.{turn}" if key in self._latest else key
        return "create", name, terms(name)

    def _pay(self, turn: int, key: str) -> tuple[str, str, Any]:
        """Retry a payment with an unknown outcome, or make a new one."""
        while self._again:
            name = self._again.pop(0)
            if name in self._doubtful:
                return "pay", key, self._doubtful[name]
        other = self._other(turn, key)
        if other is None:
            return "accounts", key, None
        return "pay", key, [f"p{turn}", key, other, 1 + turn * 7919 % 997]

    def _next(self, turn: int, f: str, key: str, name: str) -> tuple[str, str, Any]:
        """Return the next step of an existing auction, or the account's next auction."""
        if f in ("auction", "market"):
            return f, name, None
        auction, bidder = self._auctions[name], self._other(turn, seller(name))
        if bidder is None:
            return "auction", name, None
        if auction.done and f != "settle":
            return self._create(turn, key)
        if auction.closed:
            return "settle", name, None
        if f != "bid" and auction.bids >= BIDS:
            return "close", name, None
        least = max(auction.highest + 1, terms(name)[0])
        return "bid", name, [bidder, least + turn * 7919 % 997]

    def _other(self, turn: int, key: str) -> Optional[str]:
        """Return another account, one of the latest."""
        late = [each for each in islice(reversed(self._accounts), 50) if each != key]
        return late[turn * 31 % len(late)] if late else None

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Update the state of an account or auction; the value of a refusal gives details."""
        exists = outcome == "ok" or value == "already_exists"
        auction = self._auctions.get(key)
        if f == "pay":
            self._observe_payment(value, outcome)
        elif f == "open" and exists:
            self._accounts[key] = None
        elif f == "create" and exists and auction is None:
            self._auctions[key], self._latest[seller(key)] = Auction(), key
        elif auction is None:
            return
        elif f == "bid" and outcome != "info":
            self._observe_bid(auction, value, outcome)
        elif f == "close" and outcome == "ok":
            auction.closed, auction.done = True, auction.done or value is None
        elif f == "settle":
            self._observe_settlement(auction, key, value, outcome)

    def _observe_payment(self, value: Any, outcome: str) -> None:
        if not isinstance(value, list):  # it was refused
            return
        if outcome == "info":
            self._doubtful[value[0]] = value
            self._again.append(value[0])
        elif outcome == "ok":
            self._doubtful.pop(value[0], None)

    def _observe_bid(self, auction: Auction, value: Any, outcome: str) -> None:
        if outcome == "ok":
            auction.bids, auction.highest = auction.bids + 1, max(auction.highest, value[1])
        elif isinstance(value, int):  # too low: the minimum bid
            auction.bids, auction.highest = auction.bids + 1, max(auction.highest, value - 1)
        elif value == "closed":
            auction.closed = True

    def _observe_settlement(self, auction: Auction, key: str, value: Any, outcome: str) -> None:
        if outcome == "info":
            self._unsettled[key] = None
        elif outcome == "ok":
            self._unsettled.pop(key, None)
        auction.done = auction.done or outcome == "ok" or value == "no_winner"

    def final_reads(self) -> list[tuple[str, ...]]:
        """Return the final reads as (f, key)."""
        payments = [("payment", name) for name in self._doubtful]
        settlements = [("settlement", key) for key in self._unsettled]
        return [("accounts", ALL), *payments, *settlements, *(("auction", key) for key in self._auctions)]

    @classmethod
    def checkers(cls) -> dict[str, Any]:
        """Return the functions that judge a history."""
        from ansible_collections.foundation.testbed.roles.mabeam.workloads._money import check_money
        from ansible_collections.foundation.testbed.roles.mabeam.workloads._winner import check_winner

        return {"money-conserved": check_money, "auction-winner": check_winner}


WORKLOAD = Auctions
