# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Economics over HTTP: the requests of the workload `auctions`, and their values in a history.

Names in the service are the keys of the load, with a prefix that is unique to the run.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from functools import cache
from typing import Any

from ansible_collections.foundation.testbed.roles.mabeam.workloads._rules import seller
from ansible_collections.foundation.testbed.roles.mabeam.workloads.auctions import READ_ONLY as READS
from ansible_collections.foundation.testbed.roles.service.files.client import Request

BASE = "/v1/economics"
OPERATIONS = READS | {"open", "create", "bid", "bid_async", "close", "settle", "pay"}
NEGATIVE = {
    "already-exists": "already_exists",
    "auction-closed": "closed",
    "auction-open": "not_closed",
    "bid-too-low": "too_low",
    "insufficient-funds": "insufficient_funds",
    "no-winner": "no_winner",
    "not-found": "not_found",
}
"""Problems that count as answers, and their names in a history."""
BIDS = {"bid": "bids", "bid_async": "async-bids"}
TITLES = ("Server Resources", "Data Processing", "ML Training", "Storage")


def within(key: str) -> str:
    """Return the name prefix of a run, given one of its keys."""
    return _prefix_of(key.rpartition("/")[0])


@cache
def _prefix_of(namespace: str) -> str:
    """Return a digest, so that the length of a scenario's name does not change the size of the load."""
    return hashlib.sha256(namespace.encode()).hexdigest()[:12] + ":"


def name_of(key: str) -> str:
    """Return the name that a key of the load has in the service."""
    return within(key) + key.rpartition("/")[2]


def chosen(texts: Sequence[str], key: str) -> str:
    """Return one of the texts, the same one for a key in every run."""
    return texts[sum(key.rpartition("/")[2].encode()) % len(texts)]


def request_of(f: str, key: str, value: Any) -> Request:
    """Return the request for an operation."""
    name, run = name_of(key), within(key)
    if f == "open":
        return Request("PUT", f"{BASE}/accounts/{name}", {"deposit": value})
    if f == "create":
        terms = dict(zip(("starting_price", "reserve_price", "duration_s"), value))
        asked = {"id": name, "title": chosen(TITLES, key), "seller": run + seller(name[len(run) :])}
        return Request("POST", f"{BASE}/auctions", {**asked, **terms})
    if f in BIDS:
        asked = {"bidder": run + value[0], "amount": value[1]}
        return Request("POST", f"{BASE}/auctions/{name}/{BIDS[f]}", asked)
    if f == "pay":
        payment, payer, payee, amount = value[:4]
        asked = {"payment": run + payment, "from": run + payer, "to": run + payee, "amount": amount}
        return Request("POST", f"{BASE}/payments", asked)
    if f == "accounts":
        return Request("GET", f"{BASE}/accounts", query={"prefix": f"{run}r"})
    return _of_one(f, name)


def _of_one(f: str, name: str) -> Request:
    if f == "close":
        return Request("POST", f"{BASE}/auctions/{name}/close")
    if f == "settle":
        return Request("POST", f"{BASE}/auctions/{name}/settlement")
    paths = {
        "auction": f"auctions/{name}",
        "payment": f"payments/{name}",
        "settlement": f"payments/auction:{name}",
        "market": f"market/{name}",
        "report": "reports/recent_auctions",
    }
    return Request("GET", f"{BASE}/{paths[f]}")


def done_value(f: str, key: str, value: Any, body: Any) -> Any:
    """Return the value of a successful operation for a history."""
    run = within(key)
    if f == "close":
        return _winner(body["winner"], run)
    if f == "auction":
        highest = body["highest"]
        return {
            "status": body["status"],
            "bids": body["bids"],
            "highest": _winner(highest, run),
            "winner": _winner(body["winner"], run),
        }
    if f in ("settle", "pay", "payment", "settlement"):
        own = {"payment": body["payment"], "from": body["from"], "to": body["to"]}
        short = {
            name: str(auction).removeprefix("auction:").removeprefix(run) for name, auction in own.items()
        }
        asked = value[0] if f == "pay" else short["payment"]
        return [asked, short["from"], short["to"], body["amount"], body["revision"]]
    if f == "accounts":
        if not body["complete"]:
            raise ValueError("there are more accounts than fit in one answer")
        accounts = {
            each["account"].removeprefix(run): [each["balance"], each["deposit"]] for each in body["accounts"]
        }
        return {"revision": body["revision"], "accounts": accounts}
    fields = {"market": "price", "report": "count"}
    return body[fields[f]] if f in fields else value


def _winner(bid: Any, run: str) -> Any:
    return bid and [bid["bidder"].removeprefix(run), bid["amount"]]


def refused_value(f: str, problem: str, body: Any) -> Any:
    """Return the value of a refused operation for a history."""
    if f in ("payment", "settlement"):
        return {"absent_at": body["revision"]}
    if f in READS:
        return None
    return body["minimum"] if problem == "bid-too-low" else NEGATIVE[problem]
