# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Move etcd's leadership away from a member with slow links.

Raft keeps a leader as long as its heartbeats arrive, however late. So a follower whose link to the leader is
slow offers to take over, with its number of fast links. A slow leader accepts an offer that beats its own.
An offer is one datagram, because a connection would cost several round trips on the slow link.
"""

from __future__ import annotations

import asyncio
import logging
import socket
import time
from collections import deque
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from testbed_service.etcd import Gateway, StoreError

LOG = logging.getLogger(__name__)
INTERVAL_S = 0.2
ROUNDS = 3
"""Measurements in a row that must be slow, so that one lost packet moves nothing."""
RETRY_S = 0.05
HANDOVER_S = 10.0
"""The longest attempt to hand over, and the pause after a failed one: etcd drops writes during an attempt."""


class Peer(NamedTuple):
    """Another voting member, with the address of its raft port."""

    id: str
    host: str
    port: int


def peers_of(listing: dict[str, Any]) -> list[Peer]:
    """Return the other voters in a member list; none for a learner, which cannot lead."""
    voters = [member for member in listing["members"] if not member.get("isLearner")]
    urls = {member["ID"]: urlsplit(member["peerURLs"][0]) for member in voters}
    if not urls.pop(listing["header"]["member_id"], None):
        return []
    return [Peer(member, url.hostname, url.port) for member, url in urls.items()]


def choose_successor(fast: Sequence[int], peers: Sequence[Peer], offers: Mapping[str, int]) -> Peer | None:
    """Return the peer to hand over to, given the leader's latest numbers of fast links, and offers by host.

    A leader with a fast majority stays. So does one that ties with the best offer, which would hand back.
    """
    if len(fast) < ROUNDS or 2 * (max(fast) + 1) > len(peers) + 1:
        return None
    better = [peer for peer in peers if offers.get(peer.host, 0) > max(fast)]
    return max(better, key=lambda peer: offers[peer.host], default=None)


class Links:
    """Measures a node's links, and carries offers over a UDP socket that has the same port on all nodes."""

    def __init__(self, channel: socket.socket, slow_s: float) -> None:
        self._channel, self._slow_s = channel, slow_s
        channel.setblocking(False)

    async def count_fast(self, peers: Sequence[Peer]) -> int:
        """Return how many peers accept a connection in time. Their kernels answer, so load hardly matters."""
        return sum(await asyncio.gather(*map(self._connects, peers)))

    def send_offer(self, leader: Peer, fast: int) -> None:
        """Tell the leader this node's number of fast links."""
        with suppress(OSError):
            self._channel.sendto(bytes([fast]), (leader.host, self._channel.getsockname()[1]))

    def take_offers(self) -> dict[str, int]:
        """Return the offers since the last call, by host."""
        offers = {}
        with suppress(OSError):
            while True:
                fast, (host, _port) = self._channel.recvfrom(1)
                offers[host] = int.from_bytes(fast, "big")
        return offers

    async def _connects(self, peer: Peer) -> bool:
        try:
            _, writer = await asyncio.wait_for(asyncio.open_connection(peer.host, peer.port), self._slow_s)
        except OSError:
            return False
        writer.close()
        return True


class Leadership:
    """A node's part in moving the leadership, as the leader or as a follower."""

    def __init__(self, gateway: Gateway, links: Links, timeout_s: float) -> None:
        self._gateway, self._links, self._timeout_s = gateway, links, timeout_s
        self._fast: deque[int] = deque(maxlen=ROUNDS)

    async def step(self) -> None:
        """Measure once, and offer or hand over if that helps."""
        leads, leader = await self._find_leader()
        peers = peers_of(await self._read("/v3/cluster/member/list"))
        if leads:
            self._fast.append(await self._links.count_fast(peers))
            if successor := choose_successor(self._fast, peers, self._links.take_offers()):
                self._fast.clear()
                await self._hand_over(successor)
            return
        self._fast.clear()
        self._links.take_offers()
        for peer in peers:
            if peer.id == leader and not await self._links.count_fast([peer]):
                # Twice: a slow link looks fast for a moment when its queue is flushed.
                self._links.send_offer(peer, min([await self._links.count_fast(peers) for _ in range(2)]))

    async def _hand_over(self, successor: Peer) -> None:
        """Keep asking: etcd gives up after an election timeout, and new writes set the successor back."""
        LOG.info("this node's links are slow: handing etcd's leadership to %s", successor.host)
        body, deadline = {"targetID": successor.id}, time.monotonic() + HANDOVER_S
        while time.monotonic() < deadline:
            with suppress(StoreError):
                await self._gateway.ask("/v3/maintenance/transfer-leadership", body, RETRY_S, writes=True)
            leads, _leader = await self._find_leader()
            if not leads:
                return
        LOG.warning("%s did not take over etcd's leadership", successor.host)
        await asyncio.sleep(HANDOVER_S)

    async def _find_leader(self) -> tuple[bool, str | None]:
        status = await self._read("/v3/maintenance/status")
        return status.get("leader") == status["header"]["member_id"], status.get("leader")

    async def _read(self, path: str) -> dict[str, Any]:
        return await self._gateway.ask(path, {}, self._timeout_s, writes=False)


async def keep_leader_fast(gateway: Gateway, settings: dict[str, Any]) -> None:
    """Watch the links to etcd's leader forever."""
    with socket.socket(type=socket.SOCK_DGRAM) as channel:
        channel.bind((settings["listen"][0], settings["port"]))
        leadership = Leadership(gateway, Links(channel, settings["slow_link_s"]), settings["timeout_s"])
        while True:
            with suppress(StoreError):
                await leadership.step()
            await asyncio.sleep(INTERVAL_S)
