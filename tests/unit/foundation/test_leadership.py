# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A leader with slow links hands over to a member with faster ones, and to no other."""

from __future__ import annotations

import asyncio
import socket

import pytest
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from ansible_collections.foundation.testbed.tests.support.served_foundation import served
from foundation_service.leadership import ROUNDS, Leadership, Peer


class ScriptedLinks:
    """Member 1's counts of fast peers in turn, and the counts of members 2 to 6."""

    def __init__(self, own, theirs):
        self.own, self.theirs = iter(own), theirs

    async def list_peers(self):
        return [Peer(str(number), f"n{number}", 2380) for number in range(2, 7)]

    async def count_fast(self, _peers, _within_s):
        return next(self.own)

    async def ask(self, peer, _within_s):
        return peer, self.theirs[int(peer.id) - 2]


def leader_after(own, theirs, leader="1"):
    etcd = FakeEtcd()
    etcd.leader = leader
    leadership = Leadership(etcd, ScriptedLinks(own, theirs), 0.25, 1.0)
    for _ in range(ROUNDS):
        asyncio.run(leadership.step())
    return etcd.leader


def test_a_slow_leader_hands_over_even_if_no_member_has_a_fast_majority():
    assert leader_after([0, 0, 0, 0], [0, 0, 2, 2, 2]) in {"4", "5", "6"}


@pytest.mark.parametrize(
    ("own", "theirs"),
    [
        pytest.param([3, 3, 3], [5] * 5, id="it has a fast majority"),
        pytest.param([0, 5, 0], [5] * 5, id="its links were slow only at times"),
        pytest.param([2, 2, 2], [2, 2, 0, 0, 0], id="no member is faster"),
        pytest.param([0, 0, 0, 5], [5] * 5, id="its links have recovered"),
    ],
)
def test_the_leader_stays_if(own, theirs):
    assert leader_after(own, theirs) == "1"


def test_a_follower_measures_nothing():
    assert leader_after([], [], leader="2") == "2"


def test_a_node_counts_the_other_voters_that_accept_a_connection():
    async def scenario(ask, etcd):
        with socket.create_server(("127.0.0.1", 0)) as listening, socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            up, down = (
                {"peerURLs": [f"http://127.0.0.1:{one.getsockname()[1]}"]} for one in (listening, closed)
            )
            etcd.members = [{"ID": "1", **up}, {"ID": "2", **up}, {"ID": "3", **down}]
            etcd.members.append({"ID": "4", "isLearner": True, **up})
            return (await ask("GET", "/v1/telemetry/links?within_s=5")).body

    assert served(scenario) == {"peers": 2, "fast": 1}
