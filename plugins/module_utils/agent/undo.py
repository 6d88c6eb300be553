# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The undo journal: how to revert each fault on this node.

An entry is written before a fault is applied, and removed after it is reverted. Entries of faults that
survive a reboot are synced to disk. The others are kept in memory, which works even if the disk is full.
"""

from __future__ import annotations

import contextlib
import glob
import time
from pathlib import Path
from typing import Any, Optional

from ..fault import fault_class
from ..linux.files import read_all, write_json
from ..paths import UNDO, VOLATILE_UNDO
from ..record_format import FORMAT, require_known_format
from .problems import Problems


class UndoJournal:
    """Records of applied faults, one file each."""

    def __init__(self, folder: Path = UNDO, volatile: Path = VOLATILE_UNDO):
        self.folder, self.volatile = folder, volatile

    def add(
        self,
        run: str,
        fault: str,
        kind: str,
        undo: dict[str, Any],
        until_wall_ns: Optional[int] = None,
        since_wall_ns: int = 0,
    ) -> None:
        """Record how to revert a fault, before it is applied."""
        durable = fault_class(kind).survives_reboot
        folder = self.folder if durable else self.volatile
        folder.mkdir(parents=True, exist_ok=True)
        entry = {
            "format": FORMAT,
            "run": run,
            "fault": fault,
            "type": kind,
            "undo": undo,
            "since_wall_ns": max(time.time_ns(), since_wall_ns),
            "until_wall_ns": until_wall_ns,
        }
        write_json(folder / f"{run}.{fault}.json", entry, durable=durable)

    def remove(self, run: str, fault: str) -> None:
        """Remove the entry of a reverted fault."""
        for folder in (self.folder, self.volatile):
            (folder / f"{run}.{fault}.json").unlink(missing_ok=True)

    def remove_unfinished(self, run: Optional[str] = None) -> None:
        """Remove the entries that an agent was writing when it died; their faults were never applied."""
        for folder in (self.folder, self.volatile):
            for path in folder.glob(".*.json.new"):
                if run in (None, path.name[1:].rsplit(".", 3)[0]):
                    with contextlib.suppress(OSError):  # must not keep faults from being reverted
                        path.unlink()

    def entries(self, run: Optional[str] = None) -> list[dict[str, Any]]:
        """Return the entries of one run or of all; those on disk come last."""
        pattern = "*.json" if run is None else f"{glob.escape(run)}.*.json"
        entries = [entry for folder in (self.volatile, self.folder) for entry in read_all(folder, pattern)]
        return [entry for entry in entries if run is None or entry["run"] == run]

    def revert(self, run: Optional[str] = None) -> list[str]:
        """Revert all faults in the journal, or those of one run; returns their ids.

        A fault that cannot be reverted stays in the journal and does not stop the others; raises RuntimeError
        at the end.
        """
        done, problems = [], Problems()
        for entry in self.entries(run):
            with problems.of(f"{entry['fault']} of the run {entry['run']}"):
                done.append(self._revert(entry))
        problems.raise_any("not reverted: ")
        return done

    def revert_one(self, run: str, fault: str) -> None:
        """Revert one fault if it is in the journal."""
        for entry in self.entries(run):
            if entry["fault"] == fault:
                self._revert(entry)

    def _revert(self, entry: dict[str, Any]) -> str:
        require_known_format(entry, "its entry in the undo journal")
        fault_class(entry["type"]).revert(entry["undo"])
        self.remove(entry["run"], entry["fault"])
        return str(entry["fault"])
