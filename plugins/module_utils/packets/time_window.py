# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""nftables rules that jump to a chain between two instants of the wall clock.

The kernel compares nanoseconds, but nft reads only whole seconds. So these rules are sent over netlink.
"""

from __future__ import annotations

import struct
from collections.abc import Mapping
from typing import Optional

from . import netlink, nft
from .netlink import attribute, expression, nested

Window = tuple[int, int]
"""Start and end, in nanoseconds since the epoch."""

# From linux/netfilter.h and linux/netfilter/nf_tables.h.
_META_TIME_NS, _HOST_TO_NETWORK, _JUMP = 30, 1, -3
_VERDICT_REGISTER, _REGISTER = 0, 1
_LESS, _AT_LEAST = 2, 5
_TIME_BYTES = 8


def add_jumps(table: str, jumps: Mapping[str, str], window: Optional[Window], family: str = "inet") -> None:
    """Add the rules of `jump_rules` in one transaction; raises OSError if the kernel refuses them."""
    with netlink.open_socket() as connection:
        netlink.ask(connection, jump_rules(table, jumps, window, family))


def jump_rules(table: str, jumps: Mapping[str, str], window: Optional[Window], family: str = "inet") -> bytes:
    """Return the batch that makes chains of a table jump to others, within the window or always."""
    within = _within(*window) if window else []
    rules = {chain: [*within, _jump(target)] for chain, target in jumps.items()}
    return netlink.rules(nft.FAMILIES[family], table, rules)


def _within(start_ns: int, end_ns: int) -> list[bytes]:
    """Return `meta time >= start meta time < end`. The kernel compares bytes, so times must be big-endian."""
    now = [
        expression("meta", _numbers(_REGISTER, _META_TIME_NS)),
        expression("byteorder", _numbers(_REGISTER, _REGISTER, _HOST_TO_NETWORK, _TIME_BYTES, _TIME_BYTES)),
    ]
    return [*now, _compare(_AT_LEAST, start_ns), *now, _compare(_LESS, end_ns)]


def _compare(operator: int, wall_ns: int) -> bytes:
    value = nested(3, [attribute(1, wall_ns.to_bytes(_TIME_BYTES, "big"))])
    return expression("cmp", [*_numbers(_REGISTER, operator), value])


def _jump(chain: str) -> bytes:
    verdict = nested(2, [*_numbers(_JUMP), netlink.text(2, chain)])
    return expression("immediate", [*_numbers(_VERDICT_REGISTER), nested(2, [verdict])])


def _numbers(*values: int) -> list[bytes]:
    """Return the attributes 1, 2, ... with these values."""
    return [attribute(kind, struct.pack("!i", value)) for kind, value in enumerate(values, 1)]
