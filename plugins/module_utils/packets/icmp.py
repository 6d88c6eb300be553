# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""ICMP requests (RFC 792). Linux answers a timestamp request with its clock, and needs no server for that."""

from __future__ import annotations

import os
import socket
import struct
import time
from typing import Optional

ECHO, TIMESTAMP, TIMESTAMP_REPLY = 8, 13, 14
# Type, code, checksum, identifier with sequence number, and the originate, receive and transmit timestamps.
_TIMESTAMP_MESSAGE = struct.Struct("!BBH4sIII")
DAY_MS = 86_400_000


def checksum(data: bytes) -> int:
    """Return the Internet checksum (RFC 1071) of an even number of bytes."""
    total: int = sum(struct.unpack(f"!{len(data) // 2}H", data))
    total = (total >> 16) + (total & 0xFFFF)
    return ~(total + (total >> 16)) & 0xFFFF


def request(kind: int, body: bytes) -> bytes:
    """Return a message of a type; `body` is what follows the checksum."""
    return struct.pack("!BBH", kind, 0, checksum(struct.pack("!BBH", kind, 0, 0) + body)) + body


def parse_timestamp(packet: bytes, token: bytes) -> Optional[int]:
    """Return the milliseconds since midnight UTC, or None if an IP packet is not the reply to `token`."""
    message = packet[4 * (packet[0] & 0x0F) :]
    if len(message) < _TIMESTAMP_MESSAGE.size:
        return None
    kind, _code, _checksum, answered, _originate, _receive, day_ms = _TIMESTAMP_MESSAGE.unpack_from(message)
    return int(day_ms) if (kind, answered) == (TIMESTAMP_REPLY, token) and day_ms < DAY_MS else None


def ask_time_of_day_ms(address: str, timeout_s: float) -> int:
    """Return a host's milliseconds since midnight UTC; needs CAP_NET_RAW, raises OSError."""
    token, deadline_s = os.urandom(4), time.monotonic() + timeout_s
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as peer:
        peer.connect((address, 0))
        peer.send(request(TIMESTAMP, token + bytes(12)))
        while (left_s := deadline_s - time.monotonic()) > 0:
            peer.settimeout(left_s)
            if (day_ms := parse_timestamp(peer.recv(1024), token)) is not None:
                return day_ms
    raise TimeoutError("timed out")
