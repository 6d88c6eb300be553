# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check that the peers of a network fault answer again, also where a site's firewall drops pings."""

from __future__ import annotations

import contextlib
import socket
import struct
from collections.abc import Sequence

from ..paths import OWN_PYTHON, TWIN
from ..words import listed
from . import icmp, nft
from .probe import Probe, pings

_FIREWALL_DROPS: dict[tuple[str, int, str], bool] = {}


class PeersBack:
    """The peers that must answer pings after a fault.

    Usually that is all of them. In a site, the user's firewalls may drop pings, so each peer gets one just
    before the fault. Those that answered must do so again. For the others, the proof is that the fault has
    left no trace, and the evidence says so. Nothing waits for the first answers, so the fault starts on time.
    """

    def __init__(self, addresses: Sequence[str]):
        self._addresses = list(addresses)
        self._unanswered: dict[str, socket.socket] = {}

    def ping_before(self) -> None:
        """In a site, ping each peer once; call this just before the fault is applied."""
        for address in self._addresses if _may_have_firewall() else ():
            pinger = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
            pinger.setblocking(False)
            self._unanswered[address] = pinger
            with contextlib.suppress(OSError):  # this node's own firewall may drop it
                pinger.connect((address, 0))
                pinger.send(icmp.request(icmp.ECHO, struct.pack("!HH", 0x7E57, 0)))

    def silent(self) -> list[str]:
        """Return the peers that have not answered the ping before the fault."""
        for address, pinger in list(self._unanswered.items()):
            if _has_answer(pinger):
                self._unanswered.pop(address).close()
        return list(self._unanswered)

    def evidence(self) -> dict[str, str]:
        """Return a note on the silent peers, if there are any."""
        if silent := self.silent():
            return {"note": f"{listed(silent)} answered no ping before it, so only the rules prove its end"}
        return {}

    async def answer(self, timeout_s: float) -> bool:
        """Return whether all peers but the silent ones answer pings."""
        silent = self.silent()
        while self._unanswered:
            self._unanswered.popitem()[1].close()
        return await pings([address for address in self._addresses if address not in silent], timeout_s)


def firewall_drops(protocol: str, port: int, address: str) -> bool:
    """Return whether a site's own firewall keeps such a probe from leaving.

    While any fault has rules, these could be the cause, so the last answer holds. Ask at the start of a run.
    """
    question = (protocol, port, address)
    if _may_have_firewall() and not nft.tables("inet"):
        with contextlib.closing(Probe(protocol, port)) as probe:
            _FIREWALL_DROPS[question] = not probe.passes(address)
    return _FIREWALL_DROPS.get(question, False)


def _may_have_firewall() -> bool:
    """Return whether this is a host of the user's site: one of a twin, or an attached one.

    Only attached hosts have the link `OWN_PYTHON`.
    """
    return TWIN.exists() or OWN_PYTHON.exists()


def _has_answer(pinger: socket.socket) -> bool:
    """Return whether an echo reply is waiting; the peer's own pings are skipped."""
    with contextlib.suppress(OSError):
        while True:
            if pinger.recv(1024)[20:21] == b"\0":
                return True
    return False
