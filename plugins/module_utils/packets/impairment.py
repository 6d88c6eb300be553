# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Model of an impaired link with the semantics of tc netem: pure, and reproducible from a seed."""

from __future__ import annotations

import random
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, NamedTuple, Optional

# Distributions are cut off at this many standard deviations, as in netem.
TAIL = 4.0
# The Ethernet header counts towards the rate, as in netem.
LINK_HEADER_BYTES = 14
IPV6_HEADER_BYTES = 40
# Packets that a link can queue. With a rate it is the length of a device's queue, to keep the delay short.
LIMIT, LIMIT_WITH_RATE = 10_000, 1_000
# A delay that keeps packets in order changes by at most this many seconds each second.
MAX_SWEEP_SPEED = 0.5
# The shortest period of such a delay, in seconds; probes and netem follow it a few times a second.
MIN_SWEEP_S = 3.0


@dataclass(frozen=True)
class Impairment:
    """The requested impairment of a link. Shares are from 0 to 1; 0 means none.

    `loss_burst` is the mean number of packets lost in a row, `reorder` the share that skips the queue.
    With `in_order`, the jitter changes the delay of the link over time, and not that of single packets.
    """

    delay_s: float = 0.0
    jitter_s: float = 0.0
    distribution: str = "uniform"
    loss: float = 0.0
    loss_burst: float = 0.0
    duplicate: float = 0.0
    corrupt: float = 0.0
    reorder: float = 0.0
    rate_bps: float = 0.0
    in_order: bool = False

    @classmethod
    def of(cls, program: Mapping[str, Any]) -> Impairment:
        """Create it from the parameters of a fault, in which shares are percentages."""
        shares = {key: program.get(key, 0) / 100 for key in ("loss", "duplicate", "corrupt", "reorder")}
        return cls(
            delay_s=program.get("delay", 0.0),
            jitter_s=program.get("jitter", 0.0),
            distribution=program.get("distribution", "uniform"),
            loss_burst=program.get("loss_burst", 0.0),
            rate_bps=program.get("rate", 0.0),
            in_order=program.get("in_order", False),
            **shares,
        )

    @property
    def limit(self) -> int:
        """Number of packets that the link can queue; further ones are dropped."""
        return LIMIT_WITH_RATE if self.rate_bps else LIMIT

    @property
    def sweeps(self) -> bool:
        """Whether the delay follows a `Sweep`."""
        return self.in_order and self.jitter_s > 0

    @property
    def needs_payload(self) -> bool:
        """Whether whole packets are needed, not only their headers."""
        return self.corrupt > 0 or self.duplicate > 0

    @property
    def burst_begin(self) -> float:
        """Probability that a burst of losses starts after a packet that was not lost."""
        if self.loss >= 1:
            return 1.0
        return self.loss / (1 - self.loss) / self.loss_burst if self.loss_burst else self.loss

    @property
    def burst_end(self) -> float:
        """Probability that a burst ends after a lost packet."""
        if self.loss >= 1:
            return 0.0
        return 1 / self.loss_burst if self.loss_burst else 1 - self.loss


class Sweep:
    """A delay that moves evenly back and forth between its limits, too slowly for any packet to overtake.

    It starts in the middle when it is first asked. The seed decides its direction and its period.
    """

    def __init__(self, asked: Impairment, seed: str):
        rng = random.Random(f"sweep {seed}")
        self._asked = asked
        self._direction = rng.choice((-1, 1))
        self._period_s = max(4 * asked.jitter_s / MAX_SWEEP_SPEED, MIN_SWEEP_S) * rng.uniform(1, 1.5)
        self._start_s: Optional[float] = None

    def delay_s(self, now_s: float) -> float:
        """Return the delay of a packet that is sent now."""
        if self._start_s is None:
            self._start_s = now_s
        phase = ((now_s - self._start_s) / self._period_s + 0.25) % 1
        swing = 4 * abs(phase - 0.5) - 1
        return self._asked.delay_s + self._direction * swing * self._asked.jitter_s


class Fate(NamedTuple):
    """When a packet and its duplicate leave, where (0 to 1) a bit flips, and whether it skips the queue."""

    due_s: float
    copy_due_s: Optional[float]
    flip: Optional[float]
    overtakes: bool


class Line:
    """An impaired link and its state: whether it is in a burst of losses, and until when it is sending."""

    def __init__(self, impairment: Impairment, seed: str):
        self.asked = impairment
        self.draw = random.Random(seed)
        self.losing = False
        self.busy_until_s = 0.0
        self._sweep = Sweep(impairment, seed)

    def lost(self) -> bool:
        """Draw whether the next packet is lost: independently, or in bursts (Gilbert model)."""
        asked = self.asked
        if not asked.loss:
            return False
        if not asked.loss_burst:
            return self.draw.random() < asked.loss
        if self.losing:
            self.losing = self.draw.random() >= asked.burst_end
            return True
        self.losing = self.draw.random() < asked.burst_begin
        return False

    def delay_s(self) -> float:
        """Draw the delay of the next packet."""
        asked = self.asked
        if not asked.jitter_s:
            return asked.delay_s
        if asked.distribution == "normal":
            by = max(-TAIL, min(TAIL, self.draw.gauss(0, 1)))
        elif asked.distribution == "pareto":
            by = min(TAIL, (self.draw.paretovariate(3) - 1.5) * 4 / 3)
        else:
            by = self.draw.uniform(-1, 1)
        return max(0.0, asked.delay_s + by * asked.jitter_s)

    def fate(self, now_s: float, length: int) -> Optional[Fate]:
        """Draw the fate of a packet of `length` bytes that arrives now; None if it is lost."""
        if self.lost():
            return None
        asked, draw = self.asked, self.draw
        flip = draw.random() if asked.corrupt and draw.random() < asked.corrupt else None
        doubled = bool(asked.duplicate) and draw.random() < asked.duplicate
        overtakes = bool(asked.reorder) and draw.random() < asked.reorder
        due_s = now_s if overtakes else self._due_s(now_s, length)
        return Fate(due_s, self._due_s(now_s, length) if doubled else None, flip, overtakes)

    def _due_s(self, now_s: float, length: int) -> float:
        sent_s = now_s
        if self.asked.rate_bps:
            took_s = (length + LINK_HEADER_BYTES) * 8 / self.asked.rate_bps
            self.busy_until_s = max(now_s, self.busy_until_s) + took_s
            sent_s = self.busy_until_s
        return sent_s + (self._sweep.delay_s(sent_s) if self.asked.sweeps else self.delay_s())


def is_ipv6(packet: bytes) -> bool:
    """Whether an IP packet is one of IPv6."""
    return bool(packet) and packet[0] >> 4 == 6


def length_of(packet: bytes) -> int:
    """Return the length of an IP packet, of which only the start need be given; 0 if that is too short."""
    if len(packet) < 6:
        return 0
    if is_ipv6(packet):
        return IPV6_HEADER_BYTES + int.from_bytes(packet[4:6], "big")
    return int.from_bytes(packet[2:4], "big")


def flipped(packet: bytes, where: float) -> bytes:
    """Return an IP packet with one payload bit flipped, at the relative position `where` (0 to 1)."""
    header = IPV6_HEADER_BYTES if is_ipv6(packet) else (packet[0] & 0x0F) * 4
    bits = (len(packet) - header) * 8
    if bits <= 0:
        return packet
    bit = min(int(where * bits), bits - 1)
    changed = bytearray(packet)
    changed[header + bit // 8] ^= 1 << (bit % 8)
    return bytes(changed)
