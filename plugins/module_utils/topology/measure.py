# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure the round-trip time and the number of links between this node and each peer."""

from __future__ import annotations

import contextlib
import json
import os
import select
import socket
import statistics
import struct
import sys
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Optional

from ..packets import icmp
from . import part

# Allowed deviation of a round trip: this share of the expected time or this many ms, whichever is larger.
SHARE, SLACK_MS = 0.1, 2.0
# Pings to each peer in one measurement, seconds between them, and seconds to wait for the last beyond its
# expected time.
PINGS, EVERY_S, GRACE_S = 9, 0.02, 0.5
# The initial TTL of every host; each hop in between subtracts one.
_FIRST_TTL = 64
_SO_TIMESTAMPNS = 35


@dataclass
class Answers:
    """The replies of one peer: round-trip times, and the number of links that each reply crossed."""

    rtts_ms: list[float] = field(default_factory=list)
    hops: list[int] = field(default_factory=list)


def measure(addresses: Mapping[str, str], longest_ms: float) -> dict[str, Answers]:
    """Ping every peer several times; `longest_ms` is the longest expected round trip."""
    name_of, answers = (
        {address: name for name, address in addresses.items()},
        {name: Answers() for name in addresses},
    )
    ident, sent_ns = os.getpid() & 0xFFFF, dict[int, int]()
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as pinger:
        pinger.setblocking(False)
        pinger.setsockopt(socket.SOL_SOCKET, _SO_TIMESTAMPNS, 1)
        number = 0
        for _ in range(PINGS):
            for address in addresses.values():
                number += 1
                sent_ns[number] = time.time_ns()
                with contextlib.suppress(OSError):  # no route to it: it counts as not answering
                    pinger.sendto(echo(ident, number), (address, 0))
            _listen(pinger, EVERY_S, ident, sent_ns, name_of, answers)
        _listen(pinger, longest_ms / 1000 + GRACE_S, ident, sent_ns, name_of, answers)
    return answers


def echo(ident: int, number: int) -> bytes:
    """Return an echo request."""
    return icmp.request(icmp.ECHO, struct.pack("!HH", ident, number))


def _listen(
    pinger: socket.socket,
    for_s: float,
    ident: int,
    sent_ns: dict[int, int],
    name_of: Mapping[str, str],
    answers: Mapping[str, Answers],
) -> None:
    """Collect replies for `for_s` seconds, or until every request has one."""
    deadline = time.monotonic() + for_s
    while sent_ns and select.select([pinger], [], [], max(0.0, deadline - time.monotonic()))[0]:
        packet, stamps, _, (address, _port) = pinger.recvmsg(2048, 64)
        stamp = next((data for _, kind, data in stamps if kind == _SO_TIMESTAMPNS), b"")
        answered = read_answer(packet, ident)
        if answered and answered[0] in sent_ns and address in name_of:
            number, ttl = answered
            seconds, nanoseconds = struct.unpack("ll", stamp)
            took_ns = seconds * 10**9 + nanoseconds - sent_ns.pop(number)
            own = answers[name_of[address]]
            own.rtts_ms.append(took_ns / 1e6)
            own.hops.append(_FIRST_TTL - ttl + 1)


def read_answer(packet: bytes, ident: int) -> Optional[tuple[int, int]]:
    """Return the number and TTL of an echo reply to this process, or None for other packets. Pure."""
    header = (packet[0] & 0x0F) * 4
    if len(packet) < header + 8:
        return None
    kind, _code, _sum, own, number = struct.unpack_from("!BBHHH", packet, header)
    return (number, packet[8]) if kind == 0 and own == ident else None


def compare(
    expected: Mapping[str, Mapping[str, float]], measured: Mapping[str, Answers]
) -> dict[str, dict[str, Any]]:
    """Return the expected and measured values of every peer, and whether they match. Pure."""
    compared = {}
    for name, asked in expected.items():
        answers = measured.get(name, Answers())
        # A busy machine only ever adds time, so the fastest reply shows the latency of the links.
        rtt_ms = round(min(answers.rtts_ms), 3) if answers.rtts_ms else None
        hops = statistics.mode(answers.hops) if answers.hops else None
        compared[name] = {
            "asked_ms": asked["rtt_ms"],
            "measured_ms": rtt_ms,
            "asked_hops": asked["hops"],
            "hops": hops,
            "answers": len(answers.rtts_ms),
            "right": hops == asked["hops"] and rtt_ms is not None and close(asked["rtt_ms"], rtt_ms),
        }
    return compared


def close(asked_ms: float, measured_ms: float) -> bool:
    """Whether a round trip is close enough to the expected time."""
    return abs(measured_ms - asked_ms) <= max(SLACK_MS, SHARE * asked_ms)


def deviation(name: str, one: Mapping[str, Any]) -> str:
    """Describe how the measurement of a peer deviates from what is expected."""
    if one["measured_ms"] is None:
        return f"{name} does not answer pings"
    if one["hops"] != one["asked_hops"]:
        return f"{name} answers over {one['hops']} links, expected {one['asked_hops']}"
    return f"{name} answers after {one['measured_ms']:g} ms, expected {one['asked_ms']:g} ms"


def measure_until_right(
    addresses: Mapping[str, str], expected: Mapping[str, Mapping[str, float]], timeout_s: float
) -> dict[str, dict[str, Any]]:
    """Measure all peers, and repeat those that do not match until they do or time is up."""
    deadline = time.monotonic() + timeout_s
    longest_ms = max((asked["rtt_ms"] for asked in expected.values()), default=0.0)
    compared: dict[str, dict[str, Any]] = {}
    todo = dict(expected)
    while todo:
        compared.update(compare(todo, measure({name: addresses[name] for name in todo}, longest_ms)))
        todo = {name: asked for name, asked in expected.items() if not compared[name]["right"]}
        if time.monotonic() >= deadline:
            break
    return {name: compared[name] for name in expected if name in compared}


def main() -> int:
    """Compare measurements with the first argument, JSON by node; the second is a timeout in seconds."""
    topology = part.read()
    if topology is None:
        return 1
    expected, timeout_s = json.loads(sys.argv[1]), float(sys.argv[2])
    print(json.dumps(measure_until_right(topology.addresses, expected, timeout_s)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
