# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The CPU time of the whole machine; in a container, /proc/stat is that of its host."""

from __future__ import annotations

import os
from pathlib import Path


def machine_cpu(stat: Path = Path("/proc/stat")) -> dict[str, float]:
    """Return the seconds since the boot, summed over all processors: `busy_s`, `steal_s` and `total_s`."""
    ticks = stat.read_text(encoding="ascii").split("\n", 1)[0].split()[1:9]
    user, nice, system, idle, iowait, irq, softirq, steal = (int(n) / os.sysconf("SC_CLK_TCK") for n in ticks)
    busy = user + nice + system + irq + softirq
    times = {"busy_s": busy, "steal_s": steal, "total_s": busy + idle + iowait + steal}
    return {name: round(seconds, 3) for name, seconds in times.items()}
