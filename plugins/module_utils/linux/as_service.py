# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The properties that a container and a program under supervisor have in common with a simple service."""

from __future__ import annotations

import time
from typing import Optional


def common_properties(
    unit: str, states: tuple[str, str], pid: int, invocation: str, job: str, age_s: Optional[float]
) -> dict[str, str]:
    """Return them as `systemctl show` would. `age_s` is the time since the last start, if there was one."""
    active, sub = states
    started_us = "0" if age_s is None else str(max(round((time.monotonic() - age_s) * 1e6), 1))
    return {
        "Id": unit,
        "LoadState": "loaded",
        "Type": "simple",
        "ActiveState": active,
        "SubState": sub,
        "MainPID": str(pid),
        "InvocationID": invocation,
        "Job": job,
        "ActiveEnterTimestampMonotonic": started_us,
        "InactiveExitTimestampMonotonic": started_us,
    }
