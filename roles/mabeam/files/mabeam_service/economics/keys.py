# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Names of the etcd keys of Economics.

All keys of an auction have the same prefix, so one range request returns a snapshot of it. The auction's own
key holds the highest bid. A bid gets a key once it is outbid; these keys sort before, the latest last.
"""

from __future__ import annotations

ROOT = "/mabeam/economics/"
ACCOUNTS, AUCTIONS, PAYMENTS = f"{ROOT}accounts/", f"{ROOT}auctions/", f"{ROOT}payments/"
STATE = "/state"
OF_AUCTION = "auction:"
"""Prefix of the payments that settle an auction; the API refuses it for the names of other payments."""


def account_key(account: str) -> str:
    """Return the key of an account."""
    return ACCOUNTS + account


def auction_prefix(auction: str) -> str:
    """Return the prefix of all keys of an auction."""
    return f"{AUCTIONS}{auction}/"


def auction_key(auction: str) -> str:
    """Return the key of an auction itself."""
    return f"{AUCTIONS}{auction}{STATE}"


def bid_key(auction: str, number: int) -> str:
    """Return the key of a bid."""
    return f"{auction_prefix(auction)}bids/{number:09d}"


def is_bid(key: str) -> bool:
    """Whether this is the key of a bid. Bids are always read from the store, so no view needs them."""
    return key.startswith(AUCTIONS) and not key.endswith(STATE)


def payment_key(payment: str) -> str:
    """Return the key of a payment."""
    return PAYMENTS + payment


def settlement_of(auction: str) -> str:
    """Return the name of the one payment that settles an auction."""
    return OF_AUCTION + auction


def auction_of(key: str) -> str | None:
    """Return the auction's name if this is an auction's own key, else None."""
    if key.startswith(AUCTIONS) and key.endswith(STATE):
        return key[len(AUCTIONS) : -len(STATE)]
    return None
