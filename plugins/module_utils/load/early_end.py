# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""End a run's load before its planned end. The run stays valid, and everything after the load comes sooner.

The controller names the new end a few seconds ahead. The host keeps it in a file, which each process of the
run watches. A host that is not told keeps to its plan. Only a fault that is `held` until the site serves
again ends sooner too.
"""

from __future__ import annotations

import math
from pathlib import Path
from typing import Any, NamedTuple

from ..linux.files import read_json, write_json
from ..run_clock import RunClock

FILE = "early_end.json"
LOOK_S = 0.5
NOTICE_S = 2.0
"""Every process learns of a new end in time if that is this far ahead."""


class EarlyEnd(NamedTuple):
    """When the load ends, and when the last fault has ended."""

    at_s: float = math.inf
    calm_from_s: float = math.inf

    @classmethod
    def read(cls, folder: Path) -> EarlyEnd:
        """Return the end that the controller has named for the run in a folder; by default, never."""
        try:
            return cls(**(read_json(folder / FILE) or {}))
        except (OSError, ValueError):  # pressure may leave no descriptor for a look
            return cls()

    def write(self, folder: Path) -> None:
        """Tell the processes of a run."""
        write_json(folder / FILE, self._asdict())

    def shorten_load(self, load: dict[str, Any]) -> None:
        """Move the times in a generator's program forward."""
        load["duration_s"] = min(load["duration_s"], self.at_s)
        if "recovery" in load:
            load["recovery"]["from_s"] = min(load["recovery"]["from_s"], self.at_s)

    def shorten(self, program: dict[str, Any]) -> None:
        """Move the times in a host's program forward."""
        if self.at_s < program.get("duration_s", 0.0):
            program["duration_s"] = self.at_s
            for load in program["load"]:
                self.shorten_load(load)
            if "checks" in program:
                program["checks"]["calm_from_s"] = self.calm_from_s


async def until_early_heal(clock: RunClock, folder: Path) -> dict[str, Any]:
    """Sleep until the controller lets the last fault end; returns the reason for the ledger."""
    while clock.now_s() < (at_s := EarlyEnd.read(folder).calm_from_s):
        await clock.until(min(at_s, clock.now_s() + LOOK_S))
    return {"serves": True}


async def until_or_early_end(clock: RunClock, planned_s: float, folder: Path) -> float:
    """Sleep until a time of the run, or until its load ends if that is sooner; returns that time."""
    at_s = planned_s
    while True:
        at_s = min(at_s, EarlyEnd.read(folder).at_s)
        if clock.now_s() >= at_s:
            return at_s
        await clock.until(min(at_s, clock.now_s() + LOOK_S))
