# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The texts of /proc/meminfo and /proc/cpuinfo for a container with its own limits. Pure.

The testbed's monitoring and faults do not read these: they ask the control group (`own_limits.py`).
"""

from __future__ import annotations

import math
import re
from typing import Optional

from .own_limits import key_of

NO_SWAP = "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n"
"""The text of /proc/swaps."""
# Lines of meminfo that hold for a container as they do for its machine.
MACHINE_LINES = ("CommitLimit", "Committed_AS", "HugePages_", "Hugepagesize")


def meminfo(machine: str, limit: Optional[int], usage: Optional[int], stat: str) -> str:
    """Return a node's meminfo, from the machine's and from its control group's bytes and memory.stat.

    Figures that the group does not count are left out. The text keeps its length while the usage changes.
    """

    def counted(*keys: str) -> int:
        """Return the first of these figures in memory.stat; the names of cgroup v1 come first."""
        values = (key_of(stat, key) for key in keys)
        return next((value for value in values if value is not None), 0)

    machine_total = (key_of(machine, "MemTotal") or 0) * 1024
    total = min(limit or machine_total, machine_total)
    machine_free = (key_of(machine, "MemFree") or 0) * 1024
    free = min(machine_free, total) if usage is None else max(total - usage, 0)
    active_files = counted("total_active_file", "active_file")
    inactive_files = counted("total_inactive_file", "inactive_file")
    figures = {
        "MemTotal": total,
        "MemFree": free,
        "MemAvailable": min(free + active_files + inactive_files, total),
        "Buffers": 0,
        "Cached": min(counted("total_cache", "file"), total - free),
        "SwapCached": 0,
        "Active": active_files + counted("total_active_anon", "active_anon"),
        "Inactive": inactive_files + counted("total_inactive_anon", "inactive_anon"),
        "Active(file)": active_files,
        "Inactive(file)": inactive_files,
        "SwapTotal": 0,
        "SwapFree": 0,
        "Dirty": counted("total_dirty", "file_dirty"),
        "AnonPages": counted("total_rss", "anon"),
        "Mapped": counted("total_mapped_file", "file_mapped"),
        "Shmem": counted("total_shmem", "shmem"),
    }
    lines = [f"{name + ':':<16}{size // 1024:>11} kB" for name, size in figures.items()]
    for name, number, *unit in (
        line.split() for line in machine.splitlines() if line.startswith(MACHINE_LINES)
    ):
        lines.append(" ".join([f"{name:<16}{number:>11}", *unit]))
    return "".join(f"{line}\n" for line in lines)


def cpuinfo(machine: str, cpus: Optional[float]) -> str:
    """Return the machine's cpuinfo with only as many processors as the node may use, as cores of a socket."""
    blocks = machine.strip("\n").split("\n\n")
    processors = [block for block in blocks if re.match(r"processor\s*:", block)]
    if not cpus or cpus >= len(processors):
        return machine
    count = math.ceil(cpus)
    kept = []
    for number, block in enumerate(processors[:count]):
        fields = {
            "processor": number,
            "physical id": 0,
            "core id": number,
            "siblings": count,
            "cpu cores": count,
        }
        text = block
        for name, value in fields.items():
            text = re.sub(rf"(?m)^({name}\s*:).*", rf"\1 {value}", text)
        kept.append(text)
    return "".join(
        f"{block}\n\n" for block in [*kept, *(block for block in blocks if block not in processors)]
    )
