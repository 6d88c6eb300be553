# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait for a host's clock while it is being corrected."""

from __future__ import annotations

import time
from collections.abc import Callable

from ...module_utils.clock_reading import MAX_CLOCK_OFFSET_MS

PATIENCE_S = 12.0
"""How long a clock may stay as wrong as it is. A virtual machine corrects its own every 5 s."""
LONGEST_S = 120.0
PAUSE_S = 1.0
PROGRESS = 0.9
"""A clock is being corrected once its offset has shrunk to this fraction."""


def await_clock(
    read: Callable[[], dict[str, float]],
    now_s: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> dict[str, float]:
    """Return the first reading within the limit, or the last one of a clock that stays wrong."""
    began_s = improved_s = now_s()
    clock = read()
    best_ms = _distance_ms(clock)
    while _distance_ms(clock) > MAX_CLOCK_OFFSET_MS:
        if now_s() >= min(improved_s + PATIENCE_S, began_s + LONGEST_S):
            break
        sleep(PAUSE_S)
        clock = read()
        if _distance_ms(clock) <= PROGRESS * best_ms:
            best_ms = _distance_ms(clock)
            improved_s = now_s()
    return clock


def _distance_ms(clock: dict[str, float]) -> float:
    return abs(clock["offset_ms"]) + clock["error_ms"]
