# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Trading: many open auctions, asynchronous bids of random amounts, and looks at the market."""

from __future__ import annotations

from typing import Any

from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import seller
from ansible_collections.foundation.testbed.roles.mabeam.workloads.auctions import Auctions, drawn

LEAST_BID, MOST_BID = 201, 5200


class Trading(Auctions):
    """The accounts and auctions of the workload `auctions`; no auction is closed before its time is up.

    - `bid_async`: takes `[bidder, amount]`, and goes to a random auction. It succeeds once the bid is
      queued, and can `fail` like `bid`

    A read of the auction must show the bid, or a higher one, 3 s later. mabeam keeps that only without
    faults.
    """

    mix = {"create": 1 / 16, "bid_async": 5 / 16, "market": 10 / 16}
    returns_value = Auctions.returns_value | {"bid_async"}
    can_be_chained = True

    def __init__(self, first: int, step: int) -> None:
        super().__init__(first, step)
        self._names: list[str] = []

    def _next(self, turn: int, f: str, key: str, name: str) -> tuple[str, str, Any]:
        if f != "bid_async":
            return super()._next(turn, f, key, name)
        name = self._names[drawn(f"{turn} auction", 0, len(self._names) - 1)]
        bidder = self._other(turn, seller(name))
        if bidder is None:
            return "auction", name, None
        return f, name, [bidder, drawn(f"{turn} amount", LEAST_BID, MOST_BID)]

    def observe(self, f: str, key: str, value: Any, outcome: str) -> None:
        """Keep the names of the auctions in a list, from which bids draw one."""
        super().observe(f, key, value, outcome)
        if len(self._auctions) > len(self._names):
            self._names.append(key)


WORKLOAD = Trading
