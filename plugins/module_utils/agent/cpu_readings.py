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

# A starved node may be held up between its clock and its counters, which then belong to another time.
LONGEST_READING_S = 0.1
ATTEMPTS = 3


def record_cpu(folder: Path, ledger: Ledger, **labels: bool) -> None:
    """Add one reading of the CPU time of this host and of its machine; in a container, also its waiting."""
    for _ in range(ATTEMPTS):
        at_s = ledger.clock.now_s()
        counters = {"used_s": own_limits.cpu_used_s(), **machine_cpu()}
        if own_limits.in_container():  # a machine cannot tell its own load from that of others
            counters.update(waiting_times(folder / "run_queue.json"))
        if ledger.clock.now_s() - at_s < LONGEST_READING_S:
            break
    about = {"format": FORMAT, "node": ledger.node, "t_s": round(at_s, 3), **labels}
    Lines(folder / "cpu.jsonl").append({**about, **counters})
