# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How many labs this machine has room for."""

from __future__ import annotations

import os
import re
import time
from pathlib import Path

from ...module_utils.linux.cpu_time import machine_cpu

# A search runs as many labs as leave this share of the CPU time idle.
MIN_IDLE_SHARE = 0.02
# Seconds over which the machine's load is measured.
WINDOW_S = 12.0
# What one processor carries at most. A large lab is often idle, but starves the others when it is reset.
LABS_PER_CPU, HOSTS_PER_CPU = 3, 8


def labs_for(idle_share: float, labs: int) -> int:
    """Return how many labs should run, if so many have left this share of the CPU time idle. Pure."""
    if idle_share < MIN_IDLE_SHARE:
        return max(1, labs - 1)
    share_of_one = max(1 - idle_share, 0.01) / labs
    return labs + min(int((idle_share - MIN_IDLE_SHARE) / share_of_one + 0.65), 2 * labs)


def labs_on_processors(hosts: int, processors: int) -> int:
    """Return the most labs of so many hosts. Pure."""
    return max(1, min(LABS_PER_CPU * processors, HOSTS_PER_CPU * processors // hosts))


def labs_at_first() -> int:
    """Return how many labs to begin with: one, and one more for each processor that is idle right now."""
    room = Room(0.3)
    while (idle_share := room.idle_share()) is None:
        time.sleep(0.1)
    return 1 + round(idle_share * len(os.sched_getaffinity(0)))


def labs_in_memory(lab_bytes: int) -> int:
    """Return how many labs fit into the memory, counting one that is already running."""
    available = re.search(r"MemAvailable:\s*(\d+)", Path("/proc/meminfo").read_text(encoding="ascii"))
    return 1 + int(available[1]) * 1024 // lab_bytes if available else 1


class Room:
    """Measures the idle CPU time, window by window."""

    def __init__(self, window_s: float = WINDOW_S):
        self._window_s, self._before = window_s, machine_cpu()

    def idle_share(self) -> float | None:
        """Return the idle share of a window that has ended, and start the next; None during a window."""
        now = machine_cpu()
        spent = {name: now[name] - self._before[name] for name in now}
        if spent["total_s"] < self._window_s * (os.cpu_count() or 1):
            return None
        self._before = now
        return 1 - (spent["busy_s"] + spent["steal_s"]) / spent["total_s"]
