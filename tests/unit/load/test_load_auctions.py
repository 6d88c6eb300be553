# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The auction workload against the real service on an in-process etcd, from requests to verdicts."""

from __future__ import annotations

import json
from collections import Counter, deque

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.load.clients import numbering
from ansible_collections.foundation.testbed.plugins.module_utils.load.schedule import Operations
from ansible_collections.foundation.testbed.roles.mabeam.workloads.auctions import Auctions
from load_on_mabeam import history_of, mabeam
from mabeam_service.economics import payments


def verdicts(history):
    return {name: check(history) for name, check in Auctions.checkers().items()}


@pytest.mark.parametrize("share", [0.0, 0.3])
@pytest.mark.slow
def test_a_load_on_the_service_goes_through_everything_and_passes(share):
    history = history_of(Auctions, share)
    result = verdicts(history)
    assert {name: each.verdict for name, each in result.items()} == {
        "money-conserved": "pass", "auction-winner": "pass",
    }, result  # fmt: skip
    done = {(one.f, one.outcome) for one in history}
    assert {(f, "ok") for f in Auctions.mix} | {("open", "ok")} <= done
    assert result["auction-winner"].detail.closed > 10
    if share:
        assert {("pay", "info"), ("settle", "info"), ("bid", "info"), ("close", "info")} <= done
        again = [one.value[0] for one in history if one.f == "pay" and isinstance(one.value, list)]
        assert len(set(again)) < len(again)  # payments with an unknown outcome were requested again
    unanswered = [one for one in history if not one.answered]
    assert bool(unanswered) == bool(share)


@pytest.mark.slow
def test_a_payment_that_is_retried_without_its_key_is_found_by_the_checker_of_money(monkeypatch):
    monkeypatch.setattr(payments, "PAUSE_S", 0.01)
    result = verdicts(history_of(Auctions, 0.3, ["payment_retried_without_key"]))
    assert result["money-conserved"].verdict == "fail"
    assert result["auction-winner"].verdict == "pass", result["auction-winner"]


TRADING = {"create": 100, "bid": 500, "market": 1000}


def traded(late, seconds=5):
    """Return how often each operation of a trading load had each outcome, per second.

    The auctions are simulated; each answer arrives after `late` further operations.
    """
    workload, counts, waiting = Auctions(0, 1), Counter(), deque()
    least = {}  # the minimum bid of each auction
    scheduled = Operations(
        {"seed": 1, "generator": "o", "keys": 80, "operations_per_key": 200, "mix": TRADING,
         "clients": [{"name": "any", "weight": 1}]}
    )  # fmt: skip
    for _ in range(sum(TRADING.values()) * seconds):
        op = scheduled.draw(0)
        f, key, value = workload.choose(op.number, op.f, op.key, op.client)
        answer = value
        if f == "create":
            answer = "already_exists" if key in least else value
            least.setdefault(key, value[0])
        elif f == "bid":
            answer = value if value[1] >= least[key] else least[key]  # KeyError: there is no such auction
            least[key] = max(least[key], value[1] + 1)
        outcome = "ok" if answer is value else "fail"
        counts[f, outcome] += 1 / seconds
        waiting.append((f, key, answer, outcome))
        if len(waiting) > late:
            workload.observe(*waiting.popleft())
    return counts


@pytest.mark.parametrize("late", [0, 50])
def test_a_trading_load_creates_auctions_and_bids_on_open_ones_as_often_as_wanted(late):
    counts = traded(late)
    assert counts["create", "ok"] == pytest.approx(100, rel=0.1)
    assert counts["bid", "ok"] + counts["bid", "fail"] == pytest.approx(500, rel=0.05)
    assert counts["bid", "ok"] > 400
    assert counts["market", "ok"] == pytest.approx(1000, rel=0.05)


def test_a_trading_load_is_judged_although_no_auction_is_closed():
    result = verdicts(history_of(Auctions, mix=TRADING, count=200))
    assert {each.verdict for each in result.values()} == {"pass"}, result


def test_generators_share_accounts_and_first_auctions_but_no_other_names():
    firsts, names = [], []
    for index in (0, 1):
        workload = Auctions(*numbering({"index": index, "generators": 2}))
        for key in ("a", "b"):
            assert workload.choose(0, "bid", key, "n1")[0] == "open"
            workload.observe("open", key, "already_exists", "fail")
        firsts.append(workload.choose(1, "bid", "a", "n1"))
        workload.observe("create", "a", "already_exists", "fail")
        names += [workload.choose(number, "pay", "a", "n1")[2][0] for number in range(9)]
        names += [workload.choose(number, "create", "a", "n1")[1] for number in range(9)]
    assert firsts[0] == firsts[1]
    assert len(set(names)) == 36


def problem(kind, **more):
    return json.dumps({"type": f"urn:foundation:problem:{kind}", **more})


@pytest.mark.parametrize(
    ("f", "status", "text", "expected"),
    [
        ("open", 409, problem("already-exists"), ("fail", "already_exists", "already_exists")),
        ("bid", 409, problem("bid-too-low", minimum=7), ("fail", 7, "too_low")),
        ("bid", 409, problem("auction-closed"), ("fail", "closed", "closed")),
        ("pay", 409, problem("insufficient-funds"), ("fail", "insufficient_funds", "insufficient_funds")),
        ("pay", 409, problem("key-reused"), ("fail", 5, "key-reused")),
        ("pay", 504, problem("indeterminate"), ("info", 5, "indeterminate")),
        ("pay", 503, problem("unavailable"), ("fail", 5, "unavailable")),
        ("pay", 201, "<html>", ("info", 5, "bad-answer")),
        ("settle", 201, "{}", ("info", 5, "bad-answer")),
        ("payment", 404, problem("not-found", revision=4), ("ok", {"absent_at": 4}, None)),
        ("auction", 404, problem("not-found"), ("ok", None, None)),
        ("accounts", 503, problem("no-majority"), ("fail", 5, "no-majority")),
        ("accounts", 200, '{"complete": false}', ("fail", 5, "bad-answer")),
    ],
)
def test_an_answer_is_what_it_says(f, status, text, expected):
    assert mabeam.answer_of(f, 5, status, text, "n1", "run/r0-1") == (*expected, "n1")
