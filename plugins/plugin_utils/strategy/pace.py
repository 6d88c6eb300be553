# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lengths of faults and of the load around them: from measurements, or from `search.episode`. Pure."""

from __future__ import annotations

import math
from typing import NamedTuple

from .timing import Timing

# The least milliseconds of load before the first fault and after the last.
BEFORE_MS, AFTER_MS = 300, 200
# A system reacts within these milliseconds as far as plans are concerned, and within these if it is unknown.
QUICKEST_MS, UNKNOWN_MS = 400, 1000
# An application has no failover; its services are assumed to wait for each other for about so long.
TIMEOUT_MS = 2000
# No fault outlasts a failover by more, and no first fault waits longer.
MOST_BEYOND_MS, MOST_BEFORE_MS = 30_000, 10_000
# By their share of the plans: the lengths of faults below, around, beyond and far beyond a failover.
BANDS = ((0.3, 0.0, 0.5), (0.25, 0.7, 1.5), (0.38, 1.5, 4.0), (0.07, 4.0, 10.0))
PATIENCE_S, MOST_PATIENCE_S = 30, 600


class Band(NamedTuple):
    """The `share` of the plans whose longest fault is of this length."""

    share: float
    least_ms: int
    most_ms: int


class Pace(NamedTuple):
    """The times from which plans are drawn.

    - `before_ms`, `after_ms`: the load before the first fault, and after the last.
    - `restart_ms`: the further load after a fault from which a server has to start again.
    - `unsettled_ms`: after the start or the end of a fault, there may be no leader for so long.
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
    def beyond(self) -> Band:
        """The lengths that outlast a failover by a safe margin, if it was measured."""
        return self.bands[-2:][0]


def fixed_pace(episode_ms: int, longest_ms: int) -> Pace:
    """Return the pace of a scenario that sets `search.episode`."""
    bands = (Band(1.0, 0, longest_ms or episode_ms // 2),)
    return Pace(bands, BEFORE_MS, AFTER_MS, round(0.3 * episode_ms), episode_ms=episode_ms)


def measured_pace(
    timing: Timing, longest_ms: int, has_peers: bool = True, is_application: bool = False
) -> Pace:
    """Return the pace of a system. Without a failover, its peers are assumed to wait for about a restart."""
    restart_ms = _step_ms(timing.restart_s or 0)
    unknown_ms = max(restart_ms * has_peers, TIMEOUT_MS if is_application else UNKNOWN_MS)
    scale_ms = unknown_ms if timing.failover_s is None else max(_step_ms(timing.failover_s), QUICKEST_MS)
    most_ms = longest_ms or scale_ms + MOST_BEYOND_MS
    bands = [
        Band(share, round(min(least * scale_ms, (scale_ms + most_ms) / 2)), round(most * scale_ms))
        for share, least, most in BANDS
    ]
    bands[-1] = bands[-1]._replace(most_ms=most_ms) if longest_ms else bands[-1]
    return Pace(
        tuple(Band(share, min(least, most_ms), min(most, most_ms)) for share, least, most in bands),
        before_ms=min(max(BEFORE_MS, _step_ms(timing.answers_s or 0)), MOST_BEFORE_MS),
        after_ms=2 * AFTER_MS + scale_ms // 2,
        restart_ms=restart_ms,
        unsettled_ms=3 * scale_ms // 2,
        patience_s=min(max(PATIENCE_S, 3 * (scale_ms + restart_ms) // 1000), MOST_PATIENCE_S),
    )


def _step_ms(seconds: float) -> int:
    """Round a time to steps of about 40 %, so that searches with one seed mostly draw the same plans."""
    return int(round(1000 * 2 ** (round(2 * math.log2(seconds)) / 2), -1)) if seconds else 0
