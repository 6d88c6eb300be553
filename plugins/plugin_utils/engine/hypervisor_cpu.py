# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Record the CPU time of a local lab of virtual machines; its guests cannot see who else uses it."""

from __future__ import annotations

import contextlib
import os
from pathlib import Path

from ...module_utils.linux.cpu_time import machine_cpu
from ...module_utils.linux.files import Lines
from ...module_utils.record_format import FORMAT
from ...module_utils.vms.domain import domain_name
from ..judge.machine import HYPERVISOR


class HypervisorCpu:
    """Appends readings to a run's records; `used_s` is the time of the lab's QEMU processes."""

    def __init__(self, folder: Path, testbed_id: str, proc: Path = Path("/proc")):
        (folder / "nodes" / HYPERVISOR).mkdir(parents=True, exist_ok=True)
        self._lines, self._proc = Lines(folder / "nodes" / HYPERVISOR / "cpu.jsonl"), proc
        self._name = f"\0guest={domain_name(testbed_id, '')}".encode()
        self._ticks: dict[str, int] = {}  # also of processes that a power cut has ended

    def record(self, now_s: float, **labels: bool) -> None:
        """Take one reading at this second of the run."""
        for process in self._proc.glob("[0-9]*"):
            with contextlib.suppress(OSError, ValueError):
                if self._name in (process / "cmdline").read_bytes():
                    fields = (process / "stat").read_text(encoding="utf-8").rpartition(")")[2].split()
                    self._ticks[process.name] = int(fields[11]) + int(fields[12])
        if self._ticks:
            used_s = sum(self._ticks.values()) / os.sysconf("SC_CLK_TCK")
            times = machine_cpu(self._proc / "stat")
            about = {"format": FORMAT, "node": HYPERVISOR, "t_s": round(now_s, 3)}
            self._lines.append({**about, **labels, "used_s": used_s, **times})
