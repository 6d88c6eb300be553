# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Move etcd's leadership away from a member with slow links.

Raft keeps a leader as long as its heartbeats arrive, however late. So the leader's node measures its links.
If they are slow, it asks the other nodes to measure theirs, and hands over to one with more fast links.
"""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import Sequence
from typing import Any, NamedTuple
from urllib.parse import urlsplit

import aiohttp
from testbed_service.etcd import Gateway, StoreError
from testbed_service.web import Answer, Arguments

LOG = logging.getLogger(__name__)
INTERVAL_S = 0.25
ROUNDS = 3
"""Measurements in a row that must be slow, so that one lost packet moves nothing."""
REST_S = 2.0
"""Pause after each attempt; etcd drops writes while it tries to hand over."""


class Peer(NamedTuple):
    """Another voting member, with the address of its raft port."""

    id: str
    host: str
    port: int


def peers_of(listing: dict[str, Any]) -> list[Peer]:
    """Return the other voters in a member list."""
    urls = {
        member["ID"]: urlsplit(member["peerURLs"][0])
        for member in listing["members"]
        if member["ID"] != listing["header"]["member_id"] and not member.get("isLearner")
    }
    return [Peer(member, url.hostname, url.port) for member, url in urls.items()]


def is_slow(fast: Sequence[int], peers: int) -> bool:
    """Whether a member has had no majority over fast links, given its latest counts of fast peers."""
    return len(fast) >= ROUNDS and 2 * (max(fast) + 1) <= peers + 1


def should_yield(fast: Sequence[int], peers: int, theirs: int) -> bool:
    """Whether to hand over to a member with `theirs` fast peers. Never in a tie: it would hand back."""
    return is_slow(fast, peers) and theirs > max(fast)


class Links:
    """Measures the links between the members."""

    def __init__(self, gateway: Gateway, settings: dict[str, Any]) -> None:
        self._gateway, self._settings = gateway, settings

    async def list_peers(self) -> list[Peer]:
        """Return the other voters, as far as this node's member knows."""
        timeout_s = self._settings["timeout_s"]
        return peers_of(await self._gateway.ask("/v3/cluster/member/list", {}, timeout_s, writes=False))

    async def count_fast(self, peers: list[Peer], within_s: float) -> int:
        """Return how many peers accept a connection in time. Their kernels answer, so load hardly matters."""
        return sum(await asyncio.gather(*(_connects(peer, within_s) for peer in peers)))

    async def read(self, arguments: Arguments) -> Answer:
        """Measure this node's links now."""
        peers = await self.list_peers()
        fast = await self.count_fast(peers, arguments.parameters["within_s"])
        return Answer(200, {"peers": len(peers), "fast": fast})

    async def ask(self, peer: Peer, within_s: float) -> tuple[Peer, int]:
        """Return a peer with its own count of fast peers; 0 if it does not answer."""
        url = f"http://{peer.host}:{self._settings['port']}/v1/telemetry/links?within_s={within_s}"
        timeout = aiohttp.ClientTimeout(total=self._settings["timeout_s"] + within_s)
        try:
            async with self._gateway.session.get(url, timeout=timeout, raise_for_status=True) as response:
                return peer, int((await response.json())["fast"])
        except (aiohttp.ClientError, OSError, KeyError, TypeError, ValueError):
            return peer, 0


async def _connects(peer: Peer, within_s: float) -> bool:
    try:
        async with asyncio.timeout(within_s):
            _reader, writer = await asyncio.open_connection(peer.host, peer.port)
    except OSError:
        return False
    writer.close()
    return True


class Leadership:
    """Runs on every node, and acts only while the node's member leads."""

    def __init__(self, gateway: Gateway, links: Links, slow_s: float, timeout_s: float) -> None:
        self._gateway, self._links, self._slow_s, self._timeout_s = gateway, links, slow_s, timeout_s
        self._fast: deque[int] = deque(maxlen=ROUNDS)

    async def run(self) -> None:
        """Check the leader's links forever."""
        while True:
            try:
                attempted = await self.step()
            except StoreError as error:
                LOG.debug("the leadership may not have moved: %s", error)
                attempted = True
            await asyncio.sleep(REST_S if attempted else INTERVAL_S)

    async def step(self) -> bool:
        """Measure once, and hand over if that helps; return whether a successor was sought."""
        status = await self._gateway.ask("/v3/maintenance/status", {}, self._timeout_s, writes=False)
        if status.get("leader") != status["header"]["member_id"]:
            self._fast.clear()
            return False
        peers = await self._links.list_peers()
        await self._measure(peers)
        if not is_slow(self._fast, len(peers)):
            return False
        if successor := await self._find_successor(peers):
            LOG.info("this node's links are slow: handing etcd's leadership to %s", successor.host)
            body = {"targetID": successor.id}
            await self._gateway.ask("/v3/maintenance/transfer-leadership", body, self._timeout_s, writes=True)
        return True

    async def _measure(self, peers: list[Peer]) -> None:
        self._fast.append(await self._links.count_fast(peers, self._slow_s))

    async def _find_successor(self, peers: list[Peer]) -> Peer | None:
        """Return the first peer that reports better links."""
        asked = [asyncio.ensure_future(self._links.ask(peer, self._slow_s)) for peer in peers]
        try:
            for answer in asyncio.as_completed(asked):
                peer, theirs = await answer
                if should_yield(self._fast, len(peers), theirs):
                    await self._measure(peers)  # the whole network may have recovered meanwhile
                    return peer if should_yield(self._fast, len(peers), theirs) else None
            return None
        finally:
            for each in asked:
                each.cancel()
