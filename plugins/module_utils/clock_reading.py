# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compare this machine's wall clock with its boot clock, or with the clock of another host."""

from __future__ import annotations

import time
from collections.abc import Callable

# A run is refused if clocks differ by more than this: nodes would not act at the same time.
MAX_CLOCK_OFFSET_MS = 250.0
MAX_READINGS = 16
PRECISE_MS = 2.0
"""An error this small is enough; further readings would only take time."""


def compare_clock(read_ns: Callable[[], int], now_ns: Callable[[], int] = time.time_ns) -> dict[str, float]:
    """Return `offset_ms` and `error_ms` from the quickest of several readings of the other clock.

    The other host answers somewhere between two timestamps of this machine, so the true offset is within
    `error_ms` of `offset_ms`.
    """
    readings: list[tuple[float, float]] = []
    while len(readings) < MAX_READINGS and not (readings and min(readings)[0] <= PRECISE_MS):
        before_ns, there_ns, after_ns = now_ns(), read_ns(), now_ns()
        error_ms = (after_ns - before_ns) / 2e6
        readings.append((error_ms, (there_ns - before_ns) / 1e6 - error_ms))
    error_ms, offset_ms = min(readings)
    return {"offset_ms": round(offset_ms, 3), "error_ms": round(error_ms, 3)}


def both_clocks() -> tuple[int, int]:
    """Return the boot clock and the wall clock, read as close together as possible."""
    readings = []
    for _ in range(7):
        before = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        wall = time.time_ns()
        after = time.clock_gettime_ns(time.CLOCK_BOOTTIME)
        readings.append((after - before, (before + after) // 2, wall))
    _took, boot, wall = min(readings)
    return boot, wall
