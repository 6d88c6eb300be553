# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Derive the faults of a history from the events of Jepsen's nemesis, by their usual names."""

from __future__ import annotations

import math
from collections.abc import Sequence

from ..records.run_records import FaultPeriod

ENDS = {"kill": "start", "pause": "resume"}
"""The event that ends a fault. Besides, `stop` ends `start`, and `stop-x` ends `start-x`."""


def fault_periods(events: Sequence[tuple[int, str]]) -> list[FaultPeriod]:
    """Return the faults, given the time in nanoseconds and the name of each event."""
    restarts = {ENDS.get(name) for _, name in events}
    periods, active = [], dict[str, FaultPeriod]()
    for time_ns, name in events:
        if name in active:
            periods.append(active.pop(name)._replace(to_s=time_ns / 1e9))
        elif name in ENDS or (name.startswith("start") and name not in restarts):
            period = FaultPeriod(time_ns / 1e9, math.inf, f"the nemesis's \u201c{name}\u201d was in effect")
            active.setdefault(ENDS.get(name, name.replace("start", "stop", 1)), period)
    return sorted([*periods, *active.values()])
