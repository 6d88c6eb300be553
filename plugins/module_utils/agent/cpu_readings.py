# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Record the CPU time of a run, by which the judge tells whether the machine was starved."""

from __future__ import annotations

from pathlib import Path

from ..linux import own_limits
from ..linux.cpu_time import machine_cpu
from ..linux.files import Lines
from ..linux.waiting_time import waiting_times
from ..record_format import FORMAT
from .ledger import Ledger


def record_cpu(folder: Path, ledger: Ledger, **labels: bool) -> None:
    """Add one reading of the CPU time of this host and of its machine; in a container, also its waiting."""
    about = {"format": FORMAT, "node": ledger.node, "t_s": round(ledger.clock.now_s(), 3), **labels}
    reading = {**about, "used_s": own_limits.cpu_used_s(), **machine_cpu()}
    if own_limits.in_container():  # a machine cannot tell its own load from that of others
        reading.update(waiting_times(folder / "run_queue.json"))
    Lines(folder / "cpu.jsonl").append(reading)
