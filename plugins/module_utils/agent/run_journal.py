# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Copy what a unit has logged during a run from the journal to a file, and record what the journal has lost.

Rotation is detected by files, not by entries or times, which a power cut or a clock fault would confuse. The
agent's marks list the files that journald was writing. If one of them is gone, so are entries of the run.
"""

from __future__ import annotations

import contextlib
import subprocess
import zlib
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain
from pathlib import Path
from typing import Optional

from ..linux import journal, service_units, user_units
from ..linux import journal_rate_limit as rate_limit
from ..log_end import GapCause, gap_line, line_with
from .exits import Mark, current_boot, timed


class RunJournal:
    """The journal from `since_wall_ns` on, for a run that started at `start_wall_ns` and left these marks.

    Without marks, as on an observer, entries are selected by the wall clock and no gap is looked for.
    """

    def __init__(self, marks: Sequence[Mark], start_wall_ns: int, since_wall_ns: int):
        self._marks = marks
        self._start_wall_ns = start_wall_ns
        self._since_s = (since_wall_ns - start_wall_ns) / 1e9

    def copy(self, unit: str, target: Path, with_gaps: bool = True) -> None:
        """Write a unit's log, ending with its gaps and checksum. After an error, there is no such file."""
        write_log(self._blocks(unit, with_gaps), target)

    def _blocks(self, unit: str, with_gaps: bool) -> Iterator[bytes]:
        start = self._starting_at(self._since_s)
        if of_user := user_units.named([unit]).get(unit):
            yield from journal.text_blocks([start, *of_user.journal_matches])
            if self._marks and (cause := self._file_gap()):
                yield gap_line(cause)
            return
        if not (with_gaps and self._marks):
            yield from journal.text_blocks([start, f"--unit={unit}"])
            return
        properties = service_units.properties(unit, ["Id", *rate_limit.UNIT_PROPERTIES])
        name = properties.get("Id") or unit  # the journal does not know aliases
        yield from journal.text_blocks([start, f"--unit={unit}", f"--unit={name}"])
        limit = rate_limit.of_unit(rate_limit.configured(), properties)
        for cause in (self._rate_limit_gap(name, limit), self._file_gap()):
            if cause:
                yield gap_line(cause)

    def _starting_at(self, at_s: float) -> str:
        wall_ns = self._start_wall_ns + round(at_s * 1e9)
        if not self._marks:
            return f"--since=@{wall_ns / 1e9:.3f}"
        first = self._marks[0]
        return journal.starting_at(
            first["boot"], first["mono_ns"] + round((at_s - first["t_s"]) * 1e9), wall_ns
        )

    def _file_gap(self) -> Optional[GapCause]:
        # Twice, as a file that is being renamed can be missing from one listing.
        roots = 2 * (journal.PERSISTENT, journal.VOLATILE)
        present = {file.file_id for root in roots for file in journal.files_in(root)}
        return file_gap(self._marks, present, current_boot(), self._since_s)

    def _rate_limit_gap(self, unit: str, limit: rate_limit.RateLimit) -> Optional[GapCause]:
        reports = [rate_limit.FROM_JOURNALD, f"MESSAGE_ID={rate_limit.DROPPED}"]
        if not limit.is_on:
            if not list(journal.entries("MESSAGE", [self._starting_at(self._since_s), *reports])):
                return None
            limit = rate_limit.RateLimit()  # journald has not read its present configuration
        limit = rate_limit.effective(limit, rate_limit.available_bytes())
        start = self._starting_at(self._since_s - 2 * limit.interval_s)
        entries = journal.entries(
            "PRIORITY,_TRANSPORT,MESSAGE", [start, f"_SYSTEMD_UNIT={unit}", "+", *reports]
        )
        with contextlib.closing(entries):
            return rate_limit.loss_in(
                timed(entries, self._marks, self._start_wall_ns), unit, limit, self._since_s
            )


def write_log(blocks: Iterable[bytes], target: Path) -> None:
    """Write a log, ending with its checksum. After an error, there is no such file."""
    try:
        checksum = 0
        with target.open("wb") as file:
            for block in blocks:
                file.write(block)
                checksum = zlib.crc32(block, checksum)
            file.write(line_with(checksum))
    except (OSError, ValueError, LookupError, subprocess.SubprocessError):
        target.unlink(missing_ok=True)  # the judge reports a missing log


def file_gap(
    marks: Sequence[Mark], present: Collection[str], boot: str, since_s: float
) -> Optional[GapCause]:
    """Return why journal files with entries of the run are gone; None if all are `present`. Pure.

    Of earlier boots, only the first mark counts: its files were synced before the run, while a power cut may
    have emptied later ones. journald deletes the oldest files first.
    """
    first = marks[0]
    if "journal" not in first:  # the agent of an earlier release
        return None
    if not first["journal"]["files"]:
        return "not_stored"
    if first["journal"]["is_volatile"] and first["boot"] != boot:
        return "volatile"
    later = (mark["journal"] for mark in marks if mark["boot"] == boot and "journal" in mark)
    # journald itself moves the entries of a volatile file to the disk, once that has space again.
    for listing in chain([first["journal"]], (listing for listing in later if not listing["is_volatile"])):
        for file_id, until_s in listing["files"].items():
            if file_id not in present and (until_s is None or until_s >= since_s):
                return "rotated"
    return None
