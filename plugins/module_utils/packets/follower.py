# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the sets of a link fault filled with the addresses that its peers hold right now.

A packet enters a netfilter queue before the kernel looks up its MAC address. So the rules match addresses,
and a thread copies those of the peers from the table of neighbours whenever the kernel reports a change.
"""

from __future__ import annotations

import contextlib
import select
import socket
import subprocess
import threading
import time
from collections.abc import Collection, Mapping, Sequence
from typing import Callable

from .neighbours import Neighbour, link_local_address, read_neighbours, solicit

_NETLINK_ROUTE, _NEIGHBOUR_EVENTS = 0, 4
# Seconds between two rounds of questions, and the shortest time between two looks.
ASK_EVERY_S, PAUSE_S = 1.0, 0.005


def addresses_of(macs: Collection[str], neighbours: Sequence[Neighbour]) -> set[str]:
    """Return the addresses at some MAC addresses, and the link-local ones that these imply. Pure."""
    held = {neighbour.address for neighbour in neighbours if neighbour.mac in macs}
    return held | set(map(link_local_address, macs))


def doubtful(
    macs: Collection[str], floating: Mapping[str, str], neighbours: Sequence[Neighbour]
) -> dict[str, str]:
    """Return the addresses whose holder the kernel should ask for, with their devices. Pure.

    These are the floating ones without a known holder, and the stale ones of the peers: packets that the
    fault drops never make the kernel notice that an address has moved.
    """
    answered = {neighbour.address for neighbour in neighbours}
    unknown = {address: device for address, device in floating.items() if address not in answered}
    stale = {one.address: one.device for one in neighbours if one.is_stale and one.mac in macs}
    return {**unknown, **stale}


class Follower:
    """Calls `update` with the addresses of some hosts, whenever these differ from the last ones.

    `fixed` are addresses that need no following, and `floating` has the devices of those that are likely to
    move. The thread ends with `stop`, at `end_s` on the wall clock, or after an error, which `failure` keeps.
    """

    def __init__(
        self,
        macs: Collection[str],
        fixed: Collection[str],
        floating: Mapping[str, str],
        update: Callable[[set[str]], None],
        end_s: float,
    ):
        self._macs = macs
        self._fixed = set(fixed)
        self._floating = floating
        self._update = update
        self._end_s = end_s
        self._stopped = threading.Event()
        self.failure = ""

    def start(self) -> None:
        """Start the thread."""
        threading.Thread(target=self._run, daemon=True).start()

    def stop(self) -> None:
        """Let the thread end."""
        self._stopped.set()

    def _run(self) -> None:
        try:
            with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, _NETLINK_ROUTE) as events:
                events.bind((0, _NEIGHBOUR_EVENTS))
                events.setblocking(False)
                self._follow(events)
        except (OSError, RuntimeError, subprocess.SubprocessError) as error:
            self.failure = str(error)

    def _follow(self, events: socket.socket) -> None:
        last: set[str] = set()
        ask_at_s = 0.0
        while not self._stopped.is_set() and time.time() < self._end_s:
            neighbours = [one for one in read_neighbours() if one.address not in self._fixed]
            addresses = addresses_of(self._macs, neighbours)
            if addresses != last:
                self._update(addresses)
                last = addresses
            if time.monotonic() >= ask_at_s:
                solicit(doubtful(self._macs, self._floating, neighbours))
                ask_at_s = time.monotonic() + ASK_EVERY_S
            time.sleep(PAUSE_S)
            select.select([events], [], [], ASK_EVERY_S)
            with contextlib.suppress(OSError):  # the events only wake the thread, so lost ones do not matter
                while events.recv(65536):
                    pass
