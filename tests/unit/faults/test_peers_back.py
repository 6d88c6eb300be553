# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
from __future__ import annotations

import asyncio
import types

import pytest
from ansible_collections.foundation.testbed.plugins.module_utils.packets import peers_back

REPLY, REQUEST = bytes(21), bytes(20) + b"\x08"
WAITING = {"10.0.0.1": [REQUEST, REPLY], "10.0.0.2": [REQUEST], "10.0.0.3": []}


class Pinger:
    """A raw socket at which the packets in `WAITING` arrive."""

    def __init__(self, *_kind):
        self.packets = []
        self.setblocking = self.send = self.close = lambda *_arguments: None

    def connect(self, peer):
        self.packets = list(WAITING[peer[0]])

    def recv(self, _size):
        if not self.packets:
            raise BlockingIOError
        return self.packets.pop(0)


@pytest.mark.parametrize(("is_twin", "must_answer"), [(True, ["10.0.0.1"]), (False, list(WAITING))])
def test_only_a_twin_spares_the_peers_that_were_silent_before(monkeypatch, tmp_path, is_twin, must_answer):
    asked = []

    async def pings(addresses, _timeout_s):
        asked.extend(addresses)
        return False

    sockets = types.SimpleNamespace(**{**vars(peers_back.socket), "socket": Pinger})
    monkeypatch.setattr(peers_back, "socket", sockets)
    monkeypatch.setattr(peers_back, "pings", pings)
    monkeypatch.setattr(peers_back, "TWIN", tmp_path if is_twin else tmp_path / "none")
    peers = peers_back.PeersBack(list(WAITING))
    peers.ping_before()
    assert ("10.0.0.2 and 10.0.0.3 answered no ping" in peers.evidence().get("note", "")) == is_twin
    assert not asyncio.run(peers.answer(1.0))
    assert asked == must_answer
