# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the API of Economics answers bad input and failures of its store."""

from __future__ import annotations

import base64
import json
from urllib.parse import quote

import pytest
from ansible_collections.foundation.testbed.tests.support.effort import examples
from ansible_collections.foundation.testbed.tests.support.json_values import JSON
from ansible_collections.foundation.testbed.tests.support.served import kind
from ansible_collections.foundation.testbed.tests.support.served_mabeam import (
    ECONOMICS,
    accounts,
    auction,
    served,
)
from ansible_collections.foundation.testbed.tests.support.waiting import eventually
from hypothesis import given, settings
from hypothesis import strategies as st
from mabeam_service.economics.keys import ROOT
from testbed_service.etcd import Indeterminate, Refused


def kept(etcd):
    """Return everything that Economics has in the store."""
    return {key: kv for key, kv in etcd.kvs.items() if key.startswith(ROOT)}


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        (Indeterminate("timeout"), (504, "indeterminate")),
        (Refused("no-leader"), (503, "unavailable")),
    ],
)
def test_each_operation_says_whether_its_outcome_is_known(error, expected):
    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b1=10, b2=10)
        await auction(ask)
        for path, body in (
            ("auctions", {"title": "t", "seller": "seller"}),
            ("auctions/a/bids", {"bidder": "b1", "amount": 5}),
            ("payments", {"payment": "p", "from": "b1", "to": "b2", "amount": 1}),
            ("auctions/a/close", None),
        ):
            before, revision = kept(etcd), etcd.revision

            async def caught_up(revision=revision):
                return (await ask("GET", "/v1/status")).body["revision"] >= revision

            await eventually(caught_up)  # so that the next request to the store is the change itself
            etcd.fail(error, ROOT)
            answer = await ask("POST", f"{ECONOMICS}/{path}", body)
            assert (answer.status, kind(answer), kept(etcd)) == (*expected, before)
        for path in ("accounts/b1", "accounts?prefix=b", "auctions/a", "payments/p"):
            etcd.fail(Refused("timeout"), ROOT)
            assert (await ask("GET", f"{ECONOMICS}/{path}")).status == 503

    served(scenario)


BAD = [
    ("PUT", "accounts/x", {"deposit": -1}, 400),
    ("PUT", "accounts/x", {"deposit": 1.5}, 400),
    ("PUT", "accounts/x", {"deposit": 1, "owner": "me"}, 400),
    ("PUT", "accounts/-x", {"deposit": 1}, 400),
    ("PUT", "accounts/seller", {"deposit": 1}, 409),
    ("GET", "accounts/x", None, 404),
    ("GET", "accounts", None, 400),
    ("POST", "auctions", {"title": "t", "seller": "x"}, 404),
    ("POST", "auctions", {"title": "t", "seller": "seller", "id": "a"}, 409),
    ("POST", "auctions", {"title": "t", "seller": "seller", "reserve_price": -5}, 400),
    ("POST", "auctions", {"title": "t", "seller": "seller", "starting_price": 0}, 400),
    ("POST", "auctions", {"title": "t" * 201, "seller": "seller"}, 400),
    ("POST", "auctions", {"title": "t" * 100_000, "seller": "seller"}, 413),
    ("POST", "auctions", ["t"], 400),
    ("POST", "auctions/x/bids", {"bidder": "b1", "amount": 5}, 404),
    ("POST", "auctions/a/bids", {"bidder": "x", "amount": 5}, 404),
    ("POST", "auctions/a/bids", {"bidder": "b1", "amount": -5}, 400),
    ("POST", "auctions/a/bids", {"bidder": "seller", "amount": 5}, 409),
    ("POST", "auctions/closed/bids", {"bidder": "b1", "amount": 5}, 409),
    ("POST", "auctions/x/close", None, 404),
    ("POST", "auctions/x/settlement", None, 404),
    ("POST", "auctions/a/settlement", None, 409),
    ("POST", "payments", {"payment": "auction:a", "from": "b1", "to": "seller", "amount": 1}, 400),
    ("POST", "payments", {"payment": "p", "from": "b1", "to": "x", "amount": 1}, 404),
    ("POST", "payments", {"payment": "p", "from": "b1", "to": "seller", "amount": 10**13}, 400),
    ("GET", "reports/recent_auctions?period=ever", None, 400),
    ("GET", "market?limit=0", None, 400),
]


def test_bad_input_is_one_problem_and_changes_nothing():
    async def scenario(ask, etcd):
        await accounts(ask, seller=0, b1=10)
        await auction(ask)
        await auction(ask, "closed")
        await ask("POST", f"{ECONOMICS}/auctions/closed/close")
        before = kept(etcd)
        for method, path, body, status in BAD:
            answer = await ask(method, f"{ECONOMICS}/{path}", body)
            assert (answer.status, answer.body["status"]) == (status, status), (method, path, answer.body)
        assert kept(etcd) == before

    served(scenario)


NAME = st.sampled_from(["a", "b", "s"]) | st.text(min_size=1, max_size=9)
AMOUNT = st.integers(-1, 9) | st.floats(1, 5) | st.integers()
BODY = (
    st.none()
    | JSON
    | st.fixed_dictionaries({"deposit": AMOUNT})
    | st.fixed_dictionaries({"bidder": NAME, "amount": AMOUNT})
    | st.fixed_dictionaries({"payment": NAME, "from": NAME, "to": NAME, "amount": AMOUNT})
    | st.fixed_dictionaries({"title": NAME, "seller": NAME}, optional={"id": NAME, "reserve_price": AMOUNT})
)
REQUESTS = [
    ("PUT", "accounts/{}"), ("GET", "accounts/{}"), ("GET", "accounts?prefix={}"), ("POST", "auctions"),
    ("GET", "auctions/{}"), ("POST", "auctions/{}/bids"), ("POST", "auctions/{}/close"),
    ("POST", "auctions/{}/settlement"), ("POST", "payments"), ("GET", "payments/{}"), ("GET", "market"),
    ("GET", "market/{}"), ("GET", "market?limit={}"), ("GET", "reports/recent_auctions?period={}"),
]  # fmt: skip


@settings(max_examples=examples(8, 200))
@given(st.lists(st.tuples(st.sampled_from(REQUESTS), NAME, BODY), max_size=12))
def test_no_request_causes_a_server_error_or_loses_money(requests):
    async def scenario(ask, etcd):
        for (method, path), part, body in requests:
            part = quote(part, safe="", errors="surrogatepass")
            assert (await ask(method, f"{ECONOMICS}/{path.format(part)}", body)).status < 500
        held = [json.loads(base64.b64decode(kv["value"])) for kv in etcd.kvs.values()]
        result = [each for each in held if "deposit" in each]
        assert sum(each["balance"] for each in result) == sum(each["deposit"] for each in result)
        assert all(type(each["balance"]) is int and each["balance"] >= 0 for each in result)

    served(scenario)
