# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let a busy service handle its requests in bursts, as a network card coalesces its interrupts.

A process that wakes up for each request finds the processor's caches cold, and needs several times the CPU
time. So a busy service pauses, and then takes all requests that have arrived. A quiet one never pauses.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable

BUSY_PER_S = 150
"""From so many requests a second on, a burst has enough of them to pay for the wait."""
LOOK_S = 0.5
BURST_EVERY_S = 0.03
AWAKE_S = 0.002
"""A burst is over once the event loop has had almost nothing to do for so long."""


async def coalesce(requests_so_far: Callable[[], int]) -> None:
    """Work in bursts whenever the service is busy, forever."""
    rate_per_s = 0.0
    while True:
        requests_before = requests_so_far()
        began_s = time.monotonic()
        if rate_per_s < BUSY_PER_S:
            await asyncio.sleep(LOOK_S)
        else:
            while time.monotonic() < began_s + LOOK_S:
                await _burst()
        rate_per_s = (requests_so_far() - requests_before) / (time.monotonic() - began_s)


async def _burst() -> None:
    """Let the event loop finish its work, and then block it until the next burst is due."""
    next_s = time.monotonic() + BURST_EVERY_S
    while time.monotonic() < next_s:
        used_s = time.thread_time()
        await asyncio.sleep(AWAKE_S)
        if time.thread_time() - used_s < AWAKE_S / 2:
            time.sleep(max(next_s - time.monotonic(), 0))
