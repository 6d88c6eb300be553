# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A leader with slow links hands over to a member with faster ones, and to no other."""

import asyncio
import select
import socket

import pytest
from ansible_collections.foundation.testbed.tests.support.fake_etcd import FakeEtcd
from foundation_service.leadership import ROUNDS, Leadership, Links, Peer, peers_of
from testbed_service.etcd import Indeterminate

MEMBERS = [{"ID": str(number), "peerURLs": [f"http://n{number}:2380"]} for number in range(1, 7)]


class ScriptedLinks:
    """Member 1's numbers of fast links in turn, and the offers that reach member 1."""

    def __init__(self, own, offers=None):
        self.own, self.offers, self.sent = iter(own), offers, []

    async def count_fast(self, _peers):
        return next(self.own)

    def take_offers(self):
        return self.offers

    def send_offer(self, leader, fast):
        self.sent.append((leader.host, fast))


def leader_after(links, leader="1", failed_transfers=0):
    etcd = FakeEtcd()
    etcd.leader, etcd.members = leader, MEMBERS
    for _ in range(failed_transfers):
        etcd.fail(Indeterminate("timeout"), "transfer")
    leadership = Leadership(etcd, links, 1.0)
    for _ in range(ROUNDS):
        asyncio.run(leadership.step())
    return etcd.leader


@pytest.mark.parametrize("failed_transfers", [0, 3])
def test_a_slow_leader_takes_the_best_offer_even_if_that_is_no_fast_majority(failed_transfers):
    links = ScriptedLinks([0, 0, 0], {"n2": 0, "n3": 1, "n4": 2})
    assert leader_after(links, failed_transfers=failed_transfers) == "4"


@pytest.mark.parametrize(
    ("own", "offers"),
    [
        pytest.param([3, 3, 3], {"n2": 4}, id="it has a fast majority"),
        pytest.param([0, 5, 0], {"n2": 4}, id="its links were slow only at times"),
        pytest.param([2, 2, 2], {"n2": 2}, id="no member is faster"),
        pytest.param([0, 0, 0], {"n9": 4}, id="the offer is from no member"),
    ],
)
def test_the_leader_stays_if(own, offers):
    assert leader_after(ScriptedLinks(own, offers)) == "1"


def test_a_follower_offers_the_worse_of_two_measurements_while_its_link_to_the_leader_is_slow():
    links = ScriptedLinks([1, 0, 5, 4, 1])
    leader_after(links, leader="2")
    assert links.sent == [("n2", 4)]


def test_a_learner_neither_offers_nor_counts():
    members = [*MEMBERS[:2], {**MEMBERS[2], "isLearner": True}]
    assert peers_of({"header": {"member_id": "1"}, "members": members}) == [Peer("2", "n2", 2380)]
    assert peers_of({"header": {"member_id": "3"}, "members": members}) == []


def test_a_node_offers_the_number_of_peers_that_accept_a_connection():
    with (
        socket.create_server(("127.0.0.1", 0)) as listening,
        socket.socket() as closed,
        socket.socket(type=socket.SOCK_DGRAM) as channel,
    ):
        closed.bind(("127.0.0.1", 0))
        channel.bind(("127.0.0.1", 0))
        links, peers = Links(channel, 5.0), [Peer("2", *one.getsockname()) for one in (listening, closed)]
        links.send_offer(peers[0], asyncio.run(links.count_fast(peers)))
        select.select([channel], [], [], 5)
        assert (links.take_offers(), links.take_offers()) == ({"127.0.0.1": 1}, {})
