# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the parts of the test suite share this machine's CPUs, and how much time they use."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

# Node tests must act while their faults last, so they come first. Linters can wait.
NICENESS = {"nodes": -7, "lint": 5, "lint-quick": 5, "unit": 0, "unit-all": 0, "browser": 0}


def set_priority(pid: int, part: str) -> None:
    """Give a part its share of the CPUs; `pid` leads its session.

    Linux divides the time between sessions if it has autogroups, and otherwise between processes.
    Processes are only ever made nicer, because nodes inherit the value from the test that creates them.
    """
    if part not in NICENESS:  # it runs alone
        return
    niceness = NICENESS[part]
    with contextlib.suppress(OSError):
        Path(f"/proc/{pid}/autogroup").write_text(str(niceness))
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PGRP, pid, niceness - NICENESS["nodes"])


def machine_cpu_s() -> float:
    """Return the CPU time of all processes since this machine has booted."""
    ticks = Path("/proc/stat").read_text().split()[1:8]
    user, nice, system, _idle, _iowait, irq, softirq = map(int, ticks)
    return (user + nice + system + irq + softirq) / os.sysconf("SC_CLK_TCK")
