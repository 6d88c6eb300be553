# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Wait between two tries of a check or a test."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping

from ...module_utils.linux.cpu_time import machine_cpu
from ..judge.machine import BUSY_SHARE

LOOK_S = 0.1
# Checks get so many times as long while this machine is busy, as with the other labs of a search.
BUSY_FACTOR = 2


def usable_time(elapsed_s: float, cpu_before: Mapping[str, float]) -> float:
    """Return how much of the time since a reading of `machine_cpu` counts against a limit."""
    spent = {name: seconds - cpu_before[name] for name, seconds in machine_cpu().items()}
    was_busy = spent["busy_s"] + spent["steal_s"] > BUSY_SHARE * spent["total_s"]
    return elapsed_s / BUSY_FACTOR if was_busy else elapsed_s


def interrupted_within(seconds: float, interrupted: Callable[[], bool]) -> bool:
    """Wait for some seconds or an interrupt; returns whether there was one."""
    deadline_s = time.monotonic() + seconds
    while time.monotonic() < deadline_s and not interrupted():
        time.sleep(LOOK_S)
    return interrupted()
