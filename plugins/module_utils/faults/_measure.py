# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measure from the probes that left this node whether a link is impaired as requested."""

from __future__ import annotations

import math
import statistics
import time
from collections.abc import Mapping, Sequence
from typing import Any

from ..packets.impairment import LINK_HEADER_BYTES, Impairment
from ..packets.probe import DISCARD
from ._departures import Departures, Tally, device_to, figures, span_s

# Seconds that a probe may take on top of its delay.
_GRACE_S = 0.5
# Wanted number of probes that the rarest impairment hits; fewest and most probes per observation; their
# largest share of a rate limit.
_WANTED, _LEAST, _MOST, _SHARE = 12.0, 4, 100, 0.1
_PROBE_BITS = (20 + 8 + 48 + LINK_HEADER_BYTES) * 8
# Probes to each peer before the fault; a busy machine may hold up one of them.
_BASELINE_ROUNDS = 3
# How many standard deviations a count may be off.
_DEVIATIONS = 4.0
# Tolerance of a delay: this share of it, or this many seconds if that is more.
DELAY_SHARE, DELAY_S = 0.1, 0.002
# Median of the pareto table, relative to the delay and in units of the jitter.
_PARETO_MEDIAN = (2 ** (1 / 3) - 1.5) * 4 / 3
# Packet trains that measure a rate: one in so many observations; packet sizes in bytes; wanted duration in
# seconds.
_TRAIN_EVERY, _TRAIN_BYTES, _TRAIN_S = 4, (200, 1000), 0.05
# Limits for the measured rates, relative to the requested one: highest median, and lowest maximum.
_RATE_ABOVE, _RATE_BELOW = 1.2, 0.5


def early_s(asked: Impairment) -> float:
    """Return the delay below which a probe has overtaken others; 0 without reordering."""
    if not asked.reorder:
        return 0.0
    return max(asked.delay_s - asked.jitter_s, asked.delay_s / 4) / 2


def probes_at_once(asked: Impairment, span: float, every_s: float) -> int:
    """Return how many probes to send per observation, so that the rarest impairment hits some of them.

    `span` is the duration of the fault and `every_s` the time between two observations, in seconds.
    """
    shares = [share for share in (asked.loss, asked.duplicate, asked.corrupt, asked.reorder) if share]
    if not shares:
        return 1
    observations = max(1.0, (span - 2 * asked.delay_s) / every_s)
    wanted = math.ceil(_WANTED / min(shares) / observations)
    if asked.rate_bps:
        wanted = min(wanted, int(asked.rate_bps * _SHARE * every_s / _PROBE_BITS))
    return max(_LEAST, min(_MOST, wanted))


def train_of(rate_bps: float) -> tuple[int, int]:
    """Return the number of packets in a train that measures a rate, and their size in bytes."""
    small, large = _TRAIN_BYTES
    size = large if rate_bps >= 8 * large / _TRAIN_S else small
    return max(3, min(40, round(rate_bps * _TRAIN_S / 8 / size) + 1)), size


def expected(asked: Impairment) -> dict[str, float]:
    """Return the requested shares: of the probes sent for loss, of those that left for all others."""
    shares = {
        "loss": asked.loss, "duplicate": asked.duplicate, "corrupt": asked.corrupt, "reorder": asked.reorder
    }  # fmt: skip
    return {key: share for key, share in shares.items() if share}


def plausible(share: float, count: int, of: int, alone: bool, spread: float = 1.0) -> bool:
    """Whether `count` out of `of` is plausible for a share; unless `alone`, other faults may add to it."""
    if not of or not count:
        return False
    slack = _DEVIATIONS * math.sqrt(of * share * (1 - share) * spread) + 1
    return count >= of * share - slack and (not alone or count <= of * share + slack)


def burst_spread(asked: Impairment) -> float:
    """Return the factor by which bursts widen the variance of the number of losses."""
    again = 1 - asked.burst_begin - asked.burst_end
    return (1 + again) / (1 - again) if asked.loss_burst and again < 1 else 1.0


def usual_delay_s(before_s: Sequence[float], alone: bool) -> float:
    """Return how long a probe takes to leave without the fault, from those that were sent before it."""
    median_s = statistics.median(before_s)
    # Without another fault, a slow probe is only noise. A negative delay comes from a topology's jitter.
    fastest_s = max(min(before_s), 0.0)
    return min(median_s, fastest_s) if alone else median_s


def delay_right(asked: Impairment, measured_s: float, base_s: float, count: int, alone: bool) -> bool:
    """Whether a median delay is as requested; other faults or a rate limit may make it longer."""
    wanted_s = asked.delay_s + asked.jitter_s * _PARETO_MEDIAN * (asked.distribution == "pareto")
    chance_s = _DEVIATIONS * 1.25 * asked.jitter_s / math.sqrt(max(count, 1))
    if asked.sweeps:  # the probes may have seen only one half of the sweep
        chance_s = min(chance_s + asked.jitter_s / 2, asked.jitter_s)
    slack_s = max(DELAY_S, DELAY_SHARE * asked.delay_s) + chance_s
    added_s = measured_s - base_s
    return added_s >= wanted_s - slack_s and (
        not alone or bool(asked.rate_bps) or added_s <= wanted_s + slack_s
    )


def wrong_delay(measured: Mapping[str, Any]) -> str:
    """Say how a measured delay differs from the request; empty if it is right, or was not measured."""
    delay = measured.get("delay")
    if not delay or delay["right"] or delay["measured_ms"] is None:
        return ""
    added_ms = max(delay["measured_ms"] - delay["before_ms"], 0.0)
    return f"it added a delay of {added_ms:.1f} ms instead of {delay['asked_ms']:g} ms"


class Measurement:
    """Sends probes to the peers of one fault, and compares the result with the request."""

    def __init__(self, asked: Impairment, program: Mapping[str, Any], span: float, every_s: float):
        self.asked = asked
        self.peers: list[str] = list(program["affected"].values())
        self.device = device_to(self.peers[0]) or ""
        ports = program.get("ports") or [DISCARD]
        self.departures = Departures(self.device, program.get("protocol") or "udp", ports[0])
        self.tally = Tally()
        self.before_s = [0.0]
        self.at_once = probes_at_once(asked, span, every_s)
        self.observations = 0
        self.alone = True
        self.rates_bps: list[float] = []

    def baseline(self) -> None:
        """Measure how long a probe takes to leave without the fault."""
        tally = Tally()
        for peer in self.peers[:3] * _BASELINE_ROUNDS:
            self.departures.send(peer, 1)
        held_s = max((burst.held_s for burst in self.departures.bursts.values()), default=0.0)
        deadline = time.monotonic() + 0.02 + held_s
        while self.departures.bursts and time.monotonic() < deadline:
            time.sleep(0.001)
            self.departures.settle(0.0005, tally, 0.0, (1.0, 1.0))
        self.departures.bursts.clear()
        self.departures.burst_of.clear()
        self.before_s = list(tally.delays_s) or [0.0]

    def observe(self) -> None:
        """Send probes to the next peer; with a rate limit, regularly send a train instead."""
        peer = self.peers[self.observations % len(self.peers)]
        if self.asked.rate_bps and self.observations % _TRAIN_EVERY == 1:
            count, size = train_of(self.asked.rate_bps)
            self.departures.send(peer, count, copies=size // 8, train=True)
        else:
            self.departures.send(peer, self.at_once)
        self.observations += 1
        self._settle()

    def _settle(self) -> None:
        wait_s = _GRACE_S + self.asked.delay_s + 4 * self.asked.jitter_s
        loss = (self.asked.loss, 1 - self.asked.burst_end if self.asked.loss else 0.0)
        for train in self.departures.settle(wait_s, self.tally, early_s(self.asked), loss):
            left, lasted_s = span_s(train)
            lasted_s += 2 * self.asked.jitter_s
            if left >= 3 and lasted_s > 0:
                self.rates_bps.append((left - 1) * (train.size + LINK_HEADER_BYTES) * 8 / lasted_s)

    def result(self, alone: bool) -> dict[str, Any]:
        """Return `effective`, the impairments that differ from the request (`lacks`), and the measurements.

        `alone`: whether no other link fault is active. Once False, it stays False for this fault.
        """
        self.alone = self.alone and alone
        self._settle()
        parts = {**self._shares(), **self._delay(), **self._rate()}
        lacks = [key for key, part in parts.items() if not part["right"]]
        return {"effective": not lacks, "lacks": lacks, **parts, "probes": figures(self.tally)}

    def _shares(self) -> dict[str, dict[str, Any]]:
        tally = self.tally
        counts = {
            "loss": (tally.sent - tally.left, tally.sent),
            "duplicate": (tally.doubled, tally.left),
            "corrupt": (tally.altered, round(tally.visible)),
            "reorder": (tally.overtook, tally.left),
        }
        shares = {}
        for key, share in expected(self.asked).items():
            if key != "loss" and self.asked.loss >= 1:
                continue
            count, of = counts[key]
            spread = burst_spread(self.asked) if key == "loss" else 1.0
            shares[key] = {
                "asked_percent": round(share * 100, 4),
                "measured_percent": round(count / of * 100, 4) if of else None,
                "of": of,
                "right": plausible(share, count, of, self.alone, spread),
            }
        return shares

    def _delay(self) -> dict[str, dict[str, Any]]:
        if not self.asked.delay_s or self.asked.loss >= 1:
            return {}
        delays = self.tally.delays_s
        measured_s = statistics.median(delays) if delays else 0.0
        base_s = usual_delay_s(self.before_s, self.alone)
        right = bool(delays) and delay_right(self.asked, measured_s, base_s, len(delays), self.alone)
        return {
            "delay": {
                "asked_ms": round(self.asked.delay_s * 1000, 3),
                "measured_ms": round(measured_s * 1000, 3) if delays else None,
                "before_ms": round(base_s * 1000, 3),
                "spread_ms": round(statistics.pstdev(delays) * 1000, 3) if delays else None,
                "of": len(delays),
                "right": right,
            }
        }

    def _rate(self) -> dict[str, dict[str, Any]]:
        if not self.asked.rate_bps or self.asked.loss >= 1:
            return {}
        asked_bps, rates = self.asked.rate_bps, self.rates_bps
        right = bool(rates) and statistics.median(rates) <= asked_bps * _RATE_ABOVE
        if self.alone and not self.asked.jitter_s:
            right = right and max(rates) >= asked_bps * _RATE_BELOW
        return {
            "rate": {
                "asked_kbit": round(asked_bps / 1000, 3),
                "measured_kbit": round(statistics.median(rates) / 1000, 3) if rates else None,
                "of": len(rates),
                "right": right,
            }
        }
