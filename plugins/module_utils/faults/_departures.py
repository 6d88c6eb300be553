# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send probes, and capture when and in what state they leave through the network device.

A packet socket captures what is handed to the device, with the kernel's timestamp. It shows every impairment
on the way there, whatever causes it, and no peer has to answer.
"""

from __future__ import annotations

import array
import json
import os
import socket
import struct
import time
from collections import Counter, deque
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Optional

from ..linux.tools import try_tool
from ..packets.impairment import LINK_HEADER_BYTES
from ..packets.probe import DISCARD, PROTOCOLS, WRONG_CHECKSUM, probe_segment
from ..topology import part

_SO_ATTACH_FILTER, _SO_SNDBUFFORCE, _SO_RCVBUFFORCE, _SO_TIMESTAMPNS = 26, 32, 33, 35
_ETH_P_ALL, _PACKET_OUTGOING, _PACKET_TYPE = 0x0003, 4, 0xFFFFF004
_BUFFER = 4 * 2**20
_IP_HEADER = 20
# Copies of mark and number in a probe; one flipped bit damages only one of them.
COPIES = 6
# If all probes of a burst are lost and that is less likely than this, the peer is assumed to be down.
PLAUSIBLE = 1e-4


def device_to(address: str) -> Optional[str]:
    """Return the network device through which packets to an address leave, None without a route."""
    done = try_tool("ip", "-json", "route", "get", address)
    routes = json.loads(done.stdout or "[]") if done.returncode == 0 else []
    return str(routes[0]["dev"]) if routes and "dev" in routes[0] else None


def capture_filter(protocol: str) -> bytes:
    """Return the socket filter (classic BPF) that accepts only outgoing probes."""
    at, wanted = (22, WRONG_CHECKSUM) if protocol == "icmp" else (20, DISCARD)
    steps = (
        (0x20, 0, 0, _PACKET_TYPE),
        (0x15, 0, 5, _PACKET_OUTGOING),
        (0x30, 0, 0, 9),
        (0x15, 0, 3, PROTOCOLS[protocol]),
        (0x28, 0, 0, at),
        (0x15, 0, 1, wanted),
        (0x06, 0, 0, 0xFFFF),
        (0x06, 0, 0, 0),
    )
    return b"".join(struct.pack("=HBBI", *step) for step in steps)


@dataclass
class Tally:
    """Counts of what happened to the probes that have had time to leave.

    `visible`: in how many of those that left a flipped bit could be detected (a sum of shares).
    """

    sent: int = 0
    left: int = 0
    visible: float = 0.0
    altered: int = 0
    doubled: int = 0
    overtook: int = 0
    delays_s: deque[float] = field(default_factory=lambda: deque(maxlen=4000))


@dataclass
class Burst:
    """Probes sent back to back to one peer: send times and departures (time, altered), both by number.

    `visible`: share of the possible bit flips that can be detected. `held_s`: latency that the topology adds
    on the way to that peer.
    """

    sent_ns: dict[int, int] = field(default_factory=dict)
    left: dict[int, list[tuple[int, bool]]] = field(default_factory=dict)
    train: bool = False
    size: int = 0
    visible: float = 1.0
    held_s: float = 0.0


class Departures:
    """Sends probes to peers behind one device and captures how they leave; needs CAP_NET_RAW."""

    def __init__(self, device: str, protocol: str = "udp", port: int = DISCARD):
        self.protocol, self.port = protocol, port
        # Whether the impairment flips bits in headers as well, as netem does.
        self.headers_too = False
        self.mark = os.urandom(4)
        self.number = 0
        self.bursts: dict[int, Burst] = {}
        self.burst_of: dict[int, int] = {}
        self.sender = socket.socket(socket.AF_INET, socket.SOCK_RAW, PROTOCOLS[protocol])
        self.sender.setblocking(False)
        self.sender.setsockopt(socket.SOL_SOCKET, _SO_SNDBUFFORCE, _BUFFER)
        # Protocol 0 receives nothing; `bind` sets the protocol once the filter is attached.
        self.capture = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, 0)
        self.capture.setblocking(False)
        code = array.array("B", capture_filter(protocol))
        address, length = code.buffer_info()
        program = struct.pack("HL", length // 8, address)
        self.capture.setsockopt(socket.SOL_SOCKET, _SO_ATTACH_FILTER, program)
        self.capture.setsockopt(socket.SOL_SOCKET, _SO_RCVBUFFORCE, _BUFFER)
        self.capture.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
        self.capture.bind((device, _ETH_P_ALL))

    def close(self) -> None:
        """Close the sockets."""
        self.sender.close()
        self.capture.close()

    def content(self, number: int, copies: int) -> bytes:
        """Return the payload of a probe."""
        return (self.mark + struct.pack("!I", number)) * copies

    def send(self, address: str, count: int, copies: int = COPIES, train: bool = False) -> None:
        """Send probes back to back."""
        segment = len(probe_segment(self.protocol, self.port)) + 8 * copies
        visible = visible_share(segment, self.headers_too)
        burst = Burst(train=train, size=_IP_HEADER + segment, visible=visible, held_s=part.held_to_s(address))
        first = self.number
        for _ in range(count):
            number, self.number = self.number, self.number + 1
            packet = probe_segment(self.protocol, self.port, self.content(number, copies))
            before_ns = time.time_ns()
            try:
                self.sender.sendto(packet, (address, 0))
            except OSError:  # dropped by a rule, or no buffer space: not sent
                continue
            burst.sent_ns[number] = before_ns
            self.burst_of[number] = first
        if burst.sent_ns:
            self.bursts[first] = burst

    def collect(self) -> None:
        """Read the departures captured since the last call."""
        while True:
            try:
                packet, stamps, _, _ = self.capture.recvmsg(2048, 64)
            except (BlockingIOError, InterruptedError):
                return
            except OSError:  # the device went down for a moment
                return
            stamp = next((data for _, kind, data in stamps if kind == _SO_TIMESTAMPNS), None)
            left_ns = time.time_ns() if stamp is None else _nanoseconds(stamp)
            self._note(packet[20:], left_ns)

    def _note(self, segment: bytes, left_ns: int) -> None:
        header = len(probe_segment(self.protocol, self.port))
        content = segment[header:]
        parts = [content[at : at + 8] for at in range(0, len(content) - 7, 8)]
        if not parts:
            return
        (most, times), *_ = Counter(parts).most_common(1)
        if most[:4] != self.mark or times < len(parts) - 1:
            return  # a probe of another fault
        number = struct.unpack("!I", most[4:])[0]
        burst = self.bursts.get(self.burst_of.get(number, -1))
        if burst is not None:
            true = probe_segment(self.protocol, self.port, self.content(number, len(parts)))
            burst.left.setdefault(number, []).append((left_ns, segment != true))

    def settle(self, wait_s: float, tally: Tally, early_s: float, all_lost: Sequence[float]) -> list[Burst]:
        """Count and remove the bursts that are older than `wait_s`, and return the trains among them.

        `early_s`: a probe with a shorter delay has overtaken others. `all_lost`: the probability that a
        packet is lost, and that it is lost right after another lost one.
        """
        self.collect()
        trains = []
        for first, burst in list(self.bursts.items()):
            if time.time_ns() - max(burst.sent_ns.values()) < (wait_s + burst.held_s) * 1e9:
                continue
            for number in burst.sent_ns:
                del self.burst_of[number]
            del self.bursts[first]
            if burst.left or all_lost[0] * all_lost[1] ** (len(burst.sent_ns) - 1) >= PLAUSIBLE:
                count(burst, tally, early_s)
                trains += [burst] * burst.train
        return trains


def visible_share(segment: int, headers_too: bool) -> float:
    """Return the share of possible bit flips that can be detected in a probe of `segment` bytes.

    A flip in the port is missed because the filter no longer recognizes the probe. Flips before the segment
    are missed because only the segment is compared.
    """
    return (segment - 2) / (segment + (LINK_HEADER_BYTES + _IP_HEADER if headers_too else 0))


def count(burst: Burst, tally: Tally, early_s: float) -> None:
    """Add one burst to the tally. Only the first probe's delay counts, as the others may queue behind it."""
    first = min(burst.sent_ns, default=None)
    for number, sent_ns in burst.sent_ns.items():
        tally.sent += 1
        departures = burst.left.get(number, [])
        if not departures:
            continue
        delay_s = (min(departures)[0] - sent_ns) / 1e9 - burst.held_s
        tally.left += 1
        tally.visible += burst.visible
        tally.altered += any(altered for _, altered in departures)
        tally.doubled += len(departures) > 1
        tally.overtook += delay_s < early_s
        if number == first and not burst.train and delay_s >= early_s:
            tally.delays_s.append(delay_s)


def span_s(burst: Burst) -> tuple[int, float]:
    """Return how many packets of a train left, and the time from the first to the last."""
    times = sorted(left_ns for departures in burst.left.values() for left_ns, _ in departures)
    return len(times), (times[-1] - times[0]) / 1e9 if times else 0.0


def _nanoseconds(stamp: bytes) -> int:
    seconds, nanoseconds = struct.unpack("ll", stamp[: struct.calcsize("ll")])
    return int(seconds) * 10**9 + int(nanoseconds)


def figures(tally: Tally) -> dict[str, Any]:
    """Return the counts for the ledger."""
    return {
        "sent": tally.sent,
        "left": tally.left,
        "altered": tally.altered,
        "doubled": tally.doubled,
        "overtook": tally.overtook,
    }
