# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Pause this host's exporter and Prometheus during a campaign, whose episodes have no metrics.

They get a signal rather than a stop: Prometheus would need many seconds to start and to find its targets.
"""

from __future__ import annotations

import contextlib
import signal
import time

from ..linux import processes
from ..monitor import prometheus
from ..paths import VOLATILE_UNDO

UNITS = ("foundation-testbed-exporter.service", "foundation-testbed-prometheus.service")
# Marks in memory: a boot starts both units again.
PAUSED, RESUMED = (VOLATILE_UNDO.with_name(f"monitoring.{state}") for state in ("paused", "resumed"))
# A rate needs two samples, and the first scrape may have been cut in two by the pause.
SCRAPES = 3
LONGEST_WAIT_S, POLL_S = 60.0, 0.25


def pause() -> None:
    """Pause the monitoring, including what has started since the last call: the host may still be booting."""
    PAUSED.parent.mkdir(exist_ok=True)
    PAUSED.touch()
    _send(signal.SIGSTOP)


def resume() -> None:
    """Let the monitoring go on, if it was paused."""
    if PAUSED.exists():
        _send(signal.SIGCONT)
        RESUMED.touch()
        PAUSED.unlink(missing_ok=True)


def await_samples(url: str) -> None:
    """Wait until a Prometheus that was just resumed has enough new samples to answer queries."""
    with contextlib.suppress(FileNotFoundError, prometheus.NotAnswered):
        resumed_s = RESUMED.stat().st_mtime
        while 0 <= (since_s := time.time() - resumed_s) < LONGEST_WAIT_S:
            query = f"min(count_over_time(up[{int(since_s * 1000) + 1}ms])) >= {SCRAPES}"
            if prometheus.ask(url, "query", {"query": query})["result"]:
                return
            time.sleep(POLL_S)


def _send(number: int) -> None:
    for process in processes.of_units(UNITS):
        processes.send(process, number)
