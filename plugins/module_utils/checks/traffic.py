# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Notice where a command that is the load sends its requests. A packet socket leaves nothing behind."""

from __future__ import annotations

import contextlib
import socket
import struct

from ..packets import socket_filter as bpf
from ..packets.probe import DISCARD
from ..paths import EXPORTER_PORT, PROMETHEUS_PORT, ROUTER_PORT

# Traffic on these ports is the testbed's own: the probes of faults, ssh, the clock, monitoring and routing.
OWN_PORTS = frozenset({DISCARD, 22, 123, EXPORTER_PORT, ROUTER_PORT, PROMETHEUS_PORT})
ALL_PROTOCOLS, IPV4 = 0x0003, 0x0800
SYN_OR_PUSH = 0x0A
# The bytes that are read of each packet, and the most packets in one look; the kernel drops the rest.
HEAD_BYTES, MOST_PACKETS = 80, 400
# Offsets in the headers of IPv4, and of TCP and UDP.
PROTOCOL_AT = 9
PORTS_AT = (0, 2)
TCP_FLAGS_AT = 13


def receiver(packet: bytes) -> str:
    """Return the destination of an IPv4 packet that opens a connection or carries data; else empty. Pure."""
    start = 4 * (packet[0] & 0xF) if len(packet) >= 20 else len(packet)
    if len(packet) < start + 8 or OWN_PORTS.intersection(struct.unpack_from("!HH", packet, start)):
        return ""
    has_data = packet[9] == socket.IPPROTO_TCP and sum(packet[start + 13 : start + 14]) & SYN_OR_PUSH
    return socket.inet_ntoa(packet[16:20]) if has_data or packet[9] == socket.IPPROTO_UDP else ""


def packet_filter() -> list[bpf.Instruction]:
    """Return a filter for outgoing packets that have a `receiver`. Pure."""
    program = [bpf.Instruction(bpf.LOAD_WORD, bpf.DIRECTION), *bpf.drop_unless(socket.PACKET_OUTGOING)]
    program += [bpf.Instruction(bpf.LOAD_WORD, bpf.LINK_PROTOCOL), *bpf.drop_unless(IPV4)]
    program.append(bpf.Instruction(bpf.FIND_PAYLOAD))
    for offset in PORTS_AT:
        program.append(bpf.Instruction(bpf.LOAD_PAYLOAD_SHORT, offset))
        for port in sorted(OWN_PORTS):
            program += bpf.drop_if(port)
    tcp = [*bpf.drop_unless(socket.IPPROTO_TCP), bpf.Instruction(bpf.LOAD_PAYLOAD_BYTE, TCP_FLAGS_AT)]
    tcp += bpf.drop_unless(SYN_OR_PUSH, bpf.JUMP_IF_ANY_BIT)
    program.append(bpf.Instruction(bpf.LOAD_BYTE, PROTOCOL_AT))
    program += [bpf.Instruction(bpf.JUMP_IF_EQUAL, socket.IPPROTO_UDP, if_true=len(tcp)), *tcp]
    return [*program, bpf.Instruction(bpf.RETURN, HEAD_BYTES)]


class Traffic:
    """Watches for the packets that this host sends, except on the ports of the testbed itself."""

    def __init__(self) -> None:
        kind = socket.SOCK_DGRAM | socket.SOCK_NONBLOCK
        self._socket = socket.socket(socket.AF_PACKET, kind, socket.htons(ALL_PROTOCOLS))
        with contextlib.suppress(OSError, ValueError):  # a filter only saves work
            bpf.attach(self._socket, packet_filter())

    def destinations(self) -> set[str]:
        """Return all addresses that this host has sent to since the last call."""
        addresses = set()
        with contextlib.suppress(OSError):
            for _packet in range(MOST_PACKETS):
                packet, (_device, protocol, direction, *_link) = self._socket.recvfrom(HEAD_BYTES)
                if (protocol, direction) == (IPV4, socket.PACKET_OUTGOING):
                    addresses.add(receiver(packet))
        return addresses - {""}

    def close(self) -> None:
        """Stop watching."""
        self._socket.close()
