# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The workloads of mabeam's load tests against the real service on an in-process etcd."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import replace

import pytest
from ansible_collections.foundation.testbed.roles.mabeam.workloads.consensus_rounds import ConsensusRounds
from ansible_collections.foundation.testbed.roles.mabeam.workloads.trading import Trading
from load_on_mabeam import history_of

check_winner = Trading.checkers()["auction-winner"]


@pytest.fixture(scope="module")
def trading():
    return history_of(Trading)


def test_trading_queues_bids_of_random_amounts_on_many_auctions(trading):
    queued = [one for one in trading if one.f == "bid_async" and one.outcome == "ok"]
    assert len({one.key for one in queued}) > 10
    assert len({one.value[1] for one in queued}) > 0.9 * len(queued)
    assert all(one.answered for one in trading)
    assert {check(trading).verdict for check in Trading.checkers().values()} == {"pass"}


@pytest.mark.parametrize(("later_s", "verdict"), [(2.9, "pass"), (3.1, "fail")])
def test_a_queued_bid_is_lost_if_a_read_lacks_it_three_seconds_later(trading, later_s, verdict):
    bid = next(one for one in trading if one.f == "bid_async" and one.outcome == "ok")
    read = next(one for one in trading if one.f == "auction" and one.phase == "final" and one.key == bid.key)
    at_ns = bid.complete_ns + round(later_s * 1e9)
    without = replace(read, value=read.value | {"highest": None}, invoke_ns=at_ns, complete_ns=at_ns + 1)
    assert check_winner([bid, without]).verdict == verdict
    shown = replace(without, value=read.value | {"highest": bid.value})
    assert check_winner([bid, shown]).verdict == "pass"


def test_a_round_is_a_proposal_and_one_vote_of_each_member():
    history = history_of(ConsensusRounds, count=60)
    rounds = defaultdict(list)
    for one in (one for one in history if one.phase == "main"):
        rounds[one.key].append(one.f if one.f == "propose" else one.value[0])
    assert list(rounds.values()) == [["propose", 0, 1, 2, 3, 4]] * 10
    assert all(one.answered for one in history)
