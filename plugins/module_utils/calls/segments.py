# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read TCP segments over IPv4, and write resets. Pure."""

from __future__ import annotations

import socket
import struct
from typing import NamedTuple, Optional

FIN = 0x01
SYN = 0x02
RST = 0x04
ACK = 0x10
_WRAP = 2**32
_HEADER_BYTES = 20


class End(NamedTuple):
    """One end of a connection."""

    address: str
    port: int


class Segment(NamedTuple):
    """A segment with `length` bytes, of which `data` may be only the first."""

    source: End
    target: End
    seq: int
    ack: int
    flags: int
    length: int = 0
    data: bytes = b""

    @property
    def next_seq(self) -> int:
        """The sequence number that follows the segment."""
        control = 1 if self.flags & (SYN | FIN) else 0
        return (self.seq + self.length + control) % _WRAP

    @property
    def opens(self) -> bool:
        """Whether the segment is the first of a connection."""
        return self.flags & (SYN | ACK) == SYN


def is_after(one: int, other: int) -> bool:
    """Return whether one sequence number comes after another; they wrap around."""
    return 0 < (one - other) % _WRAP < _WRAP // 2


def parse(packet: bytes) -> Optional[Segment]:
    """Return the segment in a packet; None if its headers are incomplete."""
    tcp_at = 4 * (int.from_bytes(packet[:1], "big") & 0x0F)
    if tcp_at < _HEADER_BYTES or len(packet) < tcp_at + _HEADER_BYTES:
        return None
    source_port, target_port, seq, ack, offset, flags = struct.unpack_from("!HHIIBB", packet, tcp_at)
    data_at = tcp_at + 4 * (offset >> 4)
    total = int.from_bytes(packet[2:4], "big")
    source = End(socket.inet_ntoa(packet[12:16]), source_port)
    target = End(socket.inet_ntoa(packet[16:20]), target_port)
    return Segment(source, target, seq, ack, flags, max(total - data_at, 0), packet[data_at:total])


def reset_packet(reset: Segment) -> bytes:
    """Return a segment without data as a packet for a raw socket; the kernel adds the checksum of IP."""
    addresses = socket.inet_aton(reset.source.address) + socket.inet_aton(reset.target.address)
    start = struct.pack("!HHIIBBH", reset.source.port, reset.target.port, reset.seq, 0, 5 << 4, RST, 0)
    summed = addresses + struct.pack("!HH", socket.IPPROTO_TCP, _HEADER_BYTES) + start
    checksum = -int.from_bytes(summed, "big") % 0xFFFF  # the complement of the sum of its 16-bit words
    ip = struct.pack("!BBHIBBH", 0x45, 0, 2 * _HEADER_BYTES, 0, 64, socket.IPPROTO_TCP, 0)
    return ip + addresses + start + struct.pack("!HH", checksum, 0)
