# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The ledger: a log of everything that faults do on this node, with one JSON object per line."""

from __future__ import annotations

import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Optional

from ..linux.files import Lines
from ..run_clock import RunClock

# The message of an agent that ends before its plan does.
STOPPED_EARLY = "the agent was told to stop before the plan's end"
# The event, and the key of CPU readings, that mark the second wait of an episode that hung.
ASKED_AGAIN = "asked_again"
# The key of the CPU reading at the end of the wait that follows the load.
AFTER_LOAD = "after_load"
BEFORE_HEAL = "before_heal"
# The key of a `revert` with the dependents that had stayed down, and that the heal has started.
LEFT_DOWN = "left_down"
# The event with the `units` that were waiting behind their sockets, and that the agent has started.
WOKEN = "woken"
# The events after which nothing of a fault is left to do.
OVER = ("gone", "idle", "error")


class Ledger:
    """A file of events. While the disk is full, events wait in memory and faults continue."""

    def __init__(self, path: Path, node: str, clock: RunClock):
        self.path = path
        self.node = node
        self.clock = clock
        self._lines = Lines(path)

    def write(
        self, event: str, fault: Optional[str] = None, kind: Optional[str] = None, **fields: Any
    ) -> None:
        """Append one event; `fault` and `kind` are None for events of the agent itself."""
        self._lines.append(
            {
                "node": self.node,
                "fault": fault,
                "type": kind,
                "event": event,
                "wall_ns": time.time_ns(),
                "mono_ns": time.monotonic_ns(),
                "t_s": round(self.clock.now_s(), 6),
                **fields,
            }
        )

    def faults_with(self, events: Sequence[str]) -> set[str]:
        """Return the ids of the faults that have logged one of these events."""
        entries = self._lines.records()
        return {
            str(entry["fault"]) for entry in entries if entry.get("event") in events and entry.get("fault")
        }

    @property
    def whole(self) -> bool:
        """Whether every event has reached the file."""
        return self._lines.whole

    def flush(self) -> None:
        """Write the events that are still in memory; raises OSError if that fails."""
        self._lines.flush()


def first_entries(path: Path) -> dict[str, dict[str, Any]]:
    """Return the first entry of each event in a ledger."""
    entries: dict[str, dict[str, Any]] = {}
    for entry in Lines(path).records():
        entries.setdefault(entry["event"], entry)
    return entries
