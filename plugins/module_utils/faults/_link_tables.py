# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The nftables tables that choose the packets of a link fault."""

from __future__ import annotations

import dataclasses
import time
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..linux.files import text_of
from ..packets import nft as _nft
from ..packets import queue_rules as _queue_rules
from ..packets.follower import Follower
from ._reach import MULTICAST_PASSED, Reach

# Seconds after the planned end at which the rules match no peer, even if the clock was changed.
TIMEOUT_MARGIN_S = 0.5


class LinkTables:
    """One table for IPv4 and, where the devices have such addresses, one for IPv6.

    The tables hand the packets for the peers to a backend. A thread keeps their sets filled with the
    addresses that the peers hold right now. Every address expires shortly after `end_s`, on the wall clock.
    """

    def __init__(self, table: str, reach: Reach, match: Sequence[str], end_s: float):
        self._table = table
        self._reach = reach
        self._end_s = end_s
        self._rules = _queue_rules.Rules(
            table,
            reach.addresses,
            match,
            devices=reach.devices,
            multicast=reach.multicast,
            broadcasts=reach.broadcasts,
            controller=reach.controller,
        )
        self._families = [_queue_rules.FAMILY]
        self._refusals: list[str] = []
        self._follower = self._new_follower()

    def reschedule(self, end_s: float) -> None:
        """Take another end, before the tables are loaded."""
        self._end_s = end_s
        self._follower = self._new_follower()

    def load(self, **backend: Any) -> None:
        """Load the tables with the fields of `Rules` for a backend; raises if the kernel refuses IPv4's."""
        self._rules = dataclasses.replace(self._rules, **backend)
        self._families = [_queue_rules.FAMILY]
        self._refusals = []
        _queue_rules.load(self._rules, self._timeout_ms())
        if _has_ipv6(self._rules.devices):
            try:
                _queue_rules.load(self._rules, self._timeout_ms(), _queue_rules.FAMILY_6)
            except (OSError, RuntimeError):
                self._refusals.append("IPv6 (nftables refused its rules)")
            else:
                self._families.append(_queue_rules.FAMILY_6)

    def start_following(self) -> None:
        """Begin to follow the peers' addresses, if the peers' MAC addresses are known."""
        if self._reach.macs:
            self._follower.start()

    def stop_following(self) -> None:
        """Stop following the peers' addresses."""
        self._follower.stop()

    def look(self) -> dict[str, Any]:
        """Return whether the tables are in place, and what they have counted."""
        return _queue_rules.look(self._rules, self._families, is_running=time.time() < self._end_s)

    def left_open(self, counted: Mapping[str, Any]) -> list[str]:
        """Return the traffic that the tables have missed, given the answer of `look`."""
        missed = list(self._refusals)
        if counted["multicast"]:
            missed.append(MULTICAST_PASSED)
        if self._follower.failure:
            missed.append(f"addresses that its peers have taken meanwhile ({self._follower.failure})")
        return missed

    def _new_follower(self) -> Follower:
        reach = self._reach
        return Follower(reach.macs, reach.addresses, reach.floating, self._follow, self._end_s)

    def _follow(self, addresses: Collection[str]) -> None:
        _queue_rules.follow(self._table, self._families, addresses, self._timeout_ms())

    def _timeout_ms(self) -> int:
        return max(1, int((self._end_s - time.time() + TIMEOUT_MARGIN_S) * 1000))


def families_of(table: str) -> list[str]:
    """Return the address families in which a table exists."""
    return [family for family in _queue_rules.FAMILIES if table in _nft.tables(family)]


def _has_ipv6(devices: Collection[str]) -> bool:
    addresses = text_of(Path("/proc/net/if_inet6"))
    return any(line.split()[-1] in devices for line in addresses.splitlines())
