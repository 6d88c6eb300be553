# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Detach a queued TCP segment from its socket, as if it had left the host. Pure.

TCP sends no more while a few of its segments are still in the host, so a held segment would delay the next
ones again. The kernel copies a queued packet that outgrows its buffer, and the copy belongs to no socket.
So a segment is padded and queued again, and the verdict that releases it removes the padding.

Unlike a packet from a raw socket, that copy keeps its route, its address translation and its place among
the firewall's chains.
"""

from __future__ import annotations

import socket
import struct
from typing import NamedTuple, Optional

from .impairment import IPV6_HEADER_BYTES, is_ipv6, length_of

MARK_BYTES = 8
# The end of the padding: the segment's first bytes, which hold its length; a `Ticket`; and the mark.
_TRAILER = struct.Struct(f"=6sdQ{MARK_BYTES}s")
# The kernel rounds a buffer up to at most twice its size, which includes up to this much of its own.
_OVERHEAD_BYTES = 768
_MAX_SEGMENT_BYTES = 30_000


class Ticket(NamedTuple):
    """When a segment is due, and its number in the order of arrival."""

    due_s: float
    number: int


def is_tcp_data(packet: bytes) -> bool:
    """Return whether a packet is a whole TCP segment with data, and small enough to be padded."""
    if not 40 < len(packet) <= _MAX_SEGMENT_BYTES or len(packet) != length_of(packet):
        return False
    if is_ipv6(packet):
        protocol = packet[6]
        tcp = packet[IPV6_HEADER_BYTES:]
    else:
        protocol = packet[9]
        tcp = packet[(packet[0] & 0x0F) * 4 :]
    return protocol == socket.IPPROTO_TCP and len(tcp) > 20 and len(tcp) > (tcp[12] >> 4) * 4


def pad(segment: bytes, ticket: Ticket, mark: bytes) -> bytes:
    """Return a segment that is too long for its buffer, with the new length in its IP header."""
    padded = bytearray(segment) + bytes(len(segment) + _OVERHEAD_BYTES)
    padded += _TRAILER.pack(segment[:6], *ticket, mark)
    if is_ipv6(segment):
        struct.pack_into("!H", padded, 4, len(padded) - IPV6_HEADER_BYTES)
    else:
        struct.pack_into("!H", padded, 2, len(padded))
    return bytes(padded)


def unpad(packet: bytes, mark: bytes) -> Optional[tuple[bytes, Ticket]]:
    """Return what `pad` was given; None if a packet is not one of its results."""
    if not packet.endswith(mark):
        return None
    start, due_s, number, _ = _TRAILER.unpack(packet[-_TRAILER.size :])
    return start + packet[len(start) : length_of(start)], Ticket(due_s, number)
