# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""For how long the processes of a container have waited for a CPU or the disk."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Optional

from .own_limits import cpu_limit, group_file, key_of


def waiting_times(state: Path) -> dict[str, Optional[float]]:
    """Return counters in seconds, with the node's CPU limit; None for what this kernel does not count.

    Without pressure files, the file `state` keeps what is needed between two calls.
    """
    cpu_wait_s = full_stall_s(group_file("", "", "cpu.pressure"))
    if cpu_wait_s is None:
        cpu_wait_s = run_queue_wait_s(state)
    return {
        "cpu_wait_s": cpu_wait_s,
        "disk_wait_s": full_stall_s(group_file("", "", "io.pressure")),
        "throttled_s": throttled_s(group_file("cpu", "cpu.stat", "cpu.stat.local")),
        "cpus": cpu_limit(),
    }


def full_stall_s(pressure: Optional[str]) -> Optional[float]:
    """Return the time in which tasks of a group waited and none ran, from its pressure file. Pure.

    The line `some` would also count tasks of the group that wait for each other.
    """
    match = re.search(r"^full .*\btotal=([0-9]+)", pressure or "", re.MULTILINE)
    return int(match[1]) / 1e6 if match else None


def throttled_s(stat: Optional[str]) -> Optional[float]:
    """Return the time for which a CPU limit has held a group back, from its statistics in v1 or v2. Pure."""
    throttled_ns = key_of(stat, "throttled_time")
    if throttled_ns is not None:
        return throttled_ns / 1e9
    throttled_us = key_of(stat, "throttled_usec")
    return None if throttled_us is None else throttled_us / 1e6


def run_queue_wait_s(state: Path, proc: Path = Path("/proc")) -> Optional[float]:
    """Return a counter that grows, from call to call, by the wait of the thread that has waited longest.

    A sum over all threads would shrink when one ends, and count one stall many times.
    """
    delays_ns = {}
    for path in proc.glob("[0-9]*/task/*/schedstat"):
        with contextlib.suppress(OSError, ValueError, IndexError):  # the thread may have ended
            delays_ns[path.parent.name] = int(path.read_text(encoding="ascii").split()[1])
    if not any(delays_ns.values()):
        return None
    try:
        total_ns, earlier_ns = json.loads(state.read_text(encoding="ascii"))
        total_ns += _longest_growth(earlier_ns, delays_ns)
    except (FileNotFoundError, ValueError):
        total_ns = 0
    state.write_text(json.dumps([total_ns, delays_ns]), encoding="ascii")
    return float(total_ns) / 1e9


def _longest_growth(before: Mapping[str, int], after: Mapping[str, int]) -> int:
    return max(0, *(delay - before.get(thread, 0) for thread, delay in after.items()))
