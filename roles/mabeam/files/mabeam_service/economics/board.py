# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""All auctions as far as this node knows: an in-memory index, updated by the changes of the store.

It may be outdated. An auction is in `open` until it is closed, and in `completed` once it is settled.
"""

from __future__ import annotations

import json
import math
import sys
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from mabeam_service.economics.auction_rules import OPEN, SETTLED, minimum
from mabeam_service.economics.keys import PAYMENTS, auction_key, auction_of
from testbed_service.feed import Change, Held

KEPT = 10_000
"""Minimum number of completed auctions to keep."""
Json = dict[str, Any]


class Listing(NamedTuple):
    """An open auction as market data shows it. A tuple takes less memory than a dictionary."""

    title: str
    seller: str
    bids: int
    ends_at_s: float | None
    price: int | None
    minimum_bid: int


def listed(auction: Json) -> Listing:
    """Return the listing of an open auction."""
    highest = auction["highest"]
    price = None if highest is None else highest["amount"]
    title = sys.intern(auction["title"])
    seller = sys.intern(auction["seller"])
    return Listing(title, seller, auction["bids"], auction["ends_at_s"], price, minimum(auction))


class Board:
    """The market data of open auctions, the latest last, and settled ones in the order of settlement."""

    def __init__(self) -> None:
        self.open: dict[str, Listing] = {}
        self.completed: list[Json] = []
        self.payments = 0
        self.revision = -1
        self._first_end_s = math.inf
        """No open auction ends before this time."""

    def rebuild(self, view: Mapping[str, Held], revision: int) -> None:
        """Rebuild the board from a view."""
        self.open, self.completed, self.payments = {}, [], 0
        for key, held in sorted(view.items(), key=lambda item: item[1].revision):
            self._put(key, held, fresh=True)
        created_s = {
            name: float(json.loads(view[auction_key(name)].value)["created_s"]) for name in self.open
        }
        self.open = dict(sorted(self.open.items(), key=lambda item: created_s[item[0]]))
        self.revision = revision

    def apply(self, changes: Iterable[Change], revision: int) -> None:
        """Apply changes in order; the board then corresponds to `revision`."""
        for change in changes:
            if change.now is not None:
                self._put(change.key, change.now, fresh=change.before is None)
        self.revision = revision

    def _put(self, key: str, held: Held, fresh: bool) -> None:
        if key.startswith(PAYMENTS):
            self.payments += fresh
            return
        name = auction_of(key)
        if name is None:
            return
        auction = json.loads(held.value)
        if auction["status"] == OPEN:
            self.open[name] = listed(auction)
            self._first_end_s = min(self._first_end_s, auction["ends_at_s"] or math.inf)
            return
        self.open.pop(name, None)
        if auction["status"] == SETTLED:
            self.completed.append(auction)
            if len(self.completed) > 2 * KEPT:
                del self.completed[:-KEPT]

    def completed_since(self, since_s: float) -> list[Json]:
        """Return the completed auctions that were settled at `since_s` or later, oldest first."""
        return [auction for auction in self.completed if auction["settled_s"] >= since_s]

    def overdue(self, now_s: float) -> list[str]:
        """Return the open auctions whose time is up."""
        if now_s < self._first_end_s:
            return []
        ends_s = {name: listing.ends_at_s for name, listing in self.open.items() if listing.ends_at_s}
        self._first_end_s = min(ends_s.values(), default=math.inf)
        return [name for name, end_s in ends_s.items() if end_s <= now_s]
