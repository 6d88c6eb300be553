# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lengths of faults and of the load around them: from measurements, or from `search.episode`. Pure."""

from __future__ import annotations

import math
from functools import cache
from typing import NamedTuple

from .timing import Timing

BEFORE_MS = 300
"""The shortest load before the first fault."""
MAX_BEFORE_MS = 10_000
AFTER_MS = 200
"""The shortest load after the last fault."""
MIN_FAILOVER_MS = 400
"""A faster failover counts as this long, or faults would be too short to prove."""
MAX_BEYOND_FAILOVER_MS = 30_000
"""No fault outlasts a failover by more, unless `search.longest_fault` says so."""
PATIENCE_S = 30
"""The shortest time that the final read and the servers get after the end."""
MAX_PATIENCE_S = 600
LEAD_MS = 1500
"""The load that is kept between the first answers and the first fault."""


class RelativeBand(NamedTuple):
    """A band whose lengths are multiples of the time that a failover takes."""

    share: float
    min_failovers: float
    max_failovers: float


BANDS = (
    RelativeBand(0.3, 0.0, 0.5),  # over before the system reacts
    RelativeBand(0.25, 0.7, 1.5),  # over while it reacts
    RelativeBand(0.38, 1.5, 4.0),  # beyond a failover
    RelativeBand(0.07, 4.0, 10.0),  # far beyond it
)
OUTLASTING_MS = 3000
"""A fault lasts so much longer than an allowed outage, so that its heal cannot pass for a failover."""


class Band(NamedTuple):
    """A range of lengths, and the `share` of the plans whose longest fault is in it."""

    share: float
    min_ms: int
    max_ms: int


class Pace(NamedTuple):
    """The times from which plans are drawn.

    - `bands`: the lengths of faults, the shortest first.
    - `before_ms`, `after_ms`: the load before the first fault, and after the last.
    - `unsettled_ms`: after the start or the end of a fault, there may be no leader for so long.
    - `restart_ms`: the further load after a fault from which a server has to start again.
    - `patience_s`: how long the final read and the servers get after the end.
    - `episode_ms`: the duration of every episode; 0 if it follows from the faults.
    """

    bands: tuple[Band, ...]
    before_ms: int
    after_ms: int
    unsettled_ms: int
    restart_ms: int = 0
    patience_s: int = PATIENCE_S
    episode_ms: int = 0

    @property
    def beyond_failover(self) -> Band:
        """The lengths that outlast a failover by a safe margin. A fixed pace has only one band."""
        return self.bands[-2] if len(self.bands) > 1 else self.bands[0]


def fixed_pace(episode_ms: int, longest_ms: int) -> Pace:
    """Return the pace of a scenario that sets `search.episode`; `longest_ms` is 0 if it sets no limit."""
    return Pace(
        bands=(Band(1.0, 0, longest_ms or episode_ms // 2),),
        before_ms=BEFORE_MS,
        after_ms=AFTER_MS,
        unsettled_ms=round(0.3 * episode_ms),
        episode_ms=episode_ms,
    )


def measured_pace(timing: Timing, longest_ms: int, assumed_reaction_ms: int, has_peers: bool = True) -> Pace:
    """Return the pace that suits a system's timing; `longest_ms` is 0 if the scenario sets no limit."""
    failover_ms = _failover_ms(timing, assumed_reaction_ms, has_peers)
    restart_ms = _rounded_ms(timing.restart_s)
    patience_s = 3 * (failover_ms + restart_ms) // 1000
    return Pace(
        bands=_bands(failover_ms, longest_ms),
        before_ms=min(max(BEFORE_MS, _rounded_ms(timing.answers_s)), MAX_BEFORE_MS),
        after_ms=2 * AFTER_MS + failover_ms // 2,
        unsettled_ms=3 * failover_ms // 2,
        restart_ms=restart_ms,
        patience_s=min(max(PATIENCE_S, patience_s), MAX_PATIENCE_S),
    )


def _failover_ms(timing: Timing, assumed_ms: int, has_peers: bool) -> int:
    """Return how long the system takes to react. Without a failover, peers wait for about a restart."""
    if timing.failover_s is not None:
        return max(_rounded_ms(timing.failover_s), MIN_FAILOVER_MS)
    return max(assumed_ms, _rounded_ms(timing.restart_s)) if has_peers else assumed_ms


@cache
def _bands(failover_ms: int, longest_ms: int) -> tuple[Band, ...]:
    """Return the bands within the limit. If the scenario sets that limit, the last band reaches up to it."""
    limit_ms = longest_ms or failover_ms + MAX_BEYOND_FAILOVER_MS
    halfway_ms = (failover_ms + limit_ms) / 2  # a band that the limit cuts off still has some room
    bands = []
    for band in BANDS:
        min_ms = round(min(band.min_failovers * failover_ms, halfway_ms))
        max_ms = round(band.max_failovers * failover_ms)
        bands.append(Band(band.share, min(min_ms, limit_ms), min(max_ms, limit_ms)))
    if longest_ms:
        bands[-1] = bands[-1]._replace(max_ms=longest_ms)
    return tuple(bands)


@cache
def _rounded_ms(seconds: float | None) -> int:
    """Round a time to steps of about 40 %, so that searches with one seed mostly draw the same plans."""
    if not seconds:
        return 0
    exponent = round(2 * math.log2(seconds)) / 2
    return int(round(1000 * 2**exponent, -1))
