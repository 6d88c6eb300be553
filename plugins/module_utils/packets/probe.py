# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Probes that detect the start of a cut, and pings that check whether a peer is reachable.

Sending fails with EPERM if an output rule of this node drops the packet. A node therefore detects its own cut
to within the interval between two probes, without involving a peer.
"""

from __future__ import annotations

import asyncio
import socket
import struct
import time
from dataclasses import dataclass
from typing import Callable, Optional

from . import icmp

# The default port of a probe: discard.
DISCARD = 9
PROTOCOLS = {"tcp": socket.IPPROTO_TCP, "udp": socket.IPPROTO_UDP, "icmp": socket.IPPROTO_ICMP}
# A checksum that is wrong for every probe: rules see the packet, but peers ignore it.
WRONG_CHECKSUM = 1


def probe_segment(protocol: str, port: int, content: bytes = b"") -> bytes:
    """Return what follows the IP header of a probe: a SYN, a datagram or an echo request."""
    if protocol == "tcp":
        return struct.pack("!HHIIBBHHH", DISCARD, port, 0, 0, 5 << 4, 0x02, 1024, WRONG_CHECKSUM, 0) + content
    if protocol == "udp":
        return struct.pack("!HHHH", DISCARD, port, 8 + len(content), WRONG_CHECKSUM) + content
    return struct.pack("!BBHHH", 8, 0, WRONG_CHECKSUM, 0, 0) + content


class Probe:
    """Sends packets of one protocol to one port of peers; needs CAP_NET_RAW."""

    def __init__(self, protocol: str = "udp", port: int = DISCARD) -> None:
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_RAW, PROTOCOLS[protocol])
        self.socket.setblocking(False)
        self.packet = probe_segment(protocol, port)

    def passes(self, address: str) -> bool:
        """Send one probe; returns whether this node's rules let it out."""
        try:
            self.socket.sendto(self.packet, (address, 0))
        except PermissionError:
            return False
        except OSError:  # a full buffer or a peer that is down says nothing about a rule
            return True
        return True

    def close(self) -> None:
        """Close the socket."""
        self.socket.close()


# Seconds between two pings while waiting for an answer.
PING_EVERY_S = 0.1


def ping(address: str, timeout_s: float) -> bool:
    """Whether a peer answers pings within `timeout_s`; blocks.

    True also for a host that is unreachable: rules do not affect ARP, so it is down, not cut off.
    """
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as pinger:
        pinger.connect((address, 0))
        pinger.settimeout(PING_EVERY_S)
        request = icmp.request(icmp.ECHO, struct.pack("!HH", 0x7E57, 1))
        deadline = time.monotonic() + timeout_s
        while time.monotonic() < deadline:
            try:
                pinger.send(request)
                if pinger.recv(1024)[20:21] == b"\0":  # after the IP header: an echo reply
                    return True
            except PermissionError:  # a rule of this node still drops it
                time.sleep(PING_EVERY_S)
            except socket.timeout:
                continue
            except OSError:  # the host is unreachable
                return True
    return False


async def pings(addresses: list[str], timeout_s: float) -> bool:
    """Whether all peers answer pings."""
    answers = (asyncio.to_thread(ping, address, timeout_s) for address in addresses)
    return all(await asyncio.gather(*answers))


@dataclass
class Edge:
    """When a probe detected that an effect started or ended (wall clock, ns).

    `resolution_ms` is the time since the previous probe. It is None if the first probe already detected the
    change, which may then have happened at any time before.
    """

    felt_ns: int
    resolution_ms: Optional[float]


# Nanoseconds around the expected instant in which to probe densely; seconds between probes there and
# elsewhere. Always probing densely would make nodes on one machine compete for its CPU and blur the edge.
DENSE_WITHIN_NS, DENSE_S, SPARSE_S = 8_000_000, 0.0003, 0.004


def watch_edge(
    felt: Callable[[], bool], wanted: bool, expected_wall_ns: int, deadline_wall_ns: int
) -> Optional[Edge]:
    """Probe until `felt()` is `wanted`, densely around the expected instant; None after the deadline."""
    before = None
    while True:
        asked = time.time_ns()
        if felt() == wanted:
            return Edge(asked, None if before is None else round((asked - before) / 1e6, 3))
        before = asked
        if asked > deadline_wall_ns:
            return None
        time.sleep(DENSE_S if abs(asked - expected_wall_ns) < DENSE_WITHIN_NS else SPARSE_S)
