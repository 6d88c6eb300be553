# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read what the nodes logged during a run, on the run's clock. The text may be hostile."""

from __future__ import annotations

import contextlib
import heapq
import math
import re
from collections.abc import Callable, Iterator, Mapping
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils.paths import AGENT_LOG, UNIT_PREFIX
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from .ledger_entry import number
from .log_message import level_of, message_first, without_time

MOST_LINES = 50_000
"""The most lines that `nearest` returns."""
LONGEST_LINE, LONGEST_TEXT = 1 << 16, 600
_JOURNAL = re.compile(r"(\d{4}-\d\d-\d\dT\S+) \S+ [^\s\[]+(?:\[\d+\])?: ")
_TIME = re.compile(r"(\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d)?)")
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_END = "# end of the log"
_JOURNALS_OWN = ("-- No entries --", "-- Boot ", "-- Journal ", _END)
_Raw = tuple[float, str, str]


class LogLine(NamedTuple):
    """A line of a node's log, at a second of the run."""

    at_s: float
    node: str
    text: str
    level: str


class Logs:
    """The logs in the folder of a run; `run` is its `run.json`."""

    def __init__(self, folder: Path, run: Mapping[str, Any]):
        self._top, self._run = folder / "logs", run
        self.count = 0
        """The lines that were read so far."""
        self.notes: list[str] = []
        """A sentence for everything that was left out."""

    def in_order(self) -> Iterator[LogLine]:
        """Yield all lines, the earliest first."""
        return map(_readable, sorted(self._lines(), key=lambda line: line[0]))

    def nearest(
        self, distance: Callable[[float], float], is_wanted: Callable[[str], bool] = bool
    ) -> list[LogLine]:
        """Return all lines in order; of too many, the wanted ones and those with the least distance."""
        chosen = heapq.nsmallest(
            MOST_LINES, self._lines(), key=lambda line: (not is_wanted(line[2]), distance(line[0]))
        )
        if self.count > len(chosen):
            self.notes.append(f"Of {self.count:,} log lines, only {len(chosen):,} near the failure are used.")
        return list(map(_readable, sorted(chosen, key=lambda line: line[0])))

    def _lines(self) -> Iterator[_Raw]:
        for path in sorted(self._top.glob("*/**/*")):
            if path.is_file() and path.name != Path(AGENT_LOG).name and UNIT_PREFIX not in path.name:
                with contextlib.suppress(OSError):
                    yield from self._of_file(path)

    def _of_file(self, path: Path) -> Iterator[_Raw]:
        """Yield the lines of this run: a journal has no others, even if a fault has moved the clock."""
        node, before, is_empty = path.relative_to(self._top).parts[0], self.count, True
        start_s, length_s = _start_s(self._run, node), number(self._run.get("wall_s"), math.inf)
        for time_s, is_journal, text in _dated(path):
            is_empty = False
            if is_journal or 0 <= time_s - start_s <= length_s:
                self.count += 1
                yield time_s - start_s, node, text
        if self.count == before and not is_empty:
            name = printable(path.relative_to(self._top.parent))
            self.notes.append(f"{name} has no line that is dated within the run, in UTC.")


def _dated(path: Path) -> Iterator[tuple[float, bool, str]]:
    """Yield each line's Unix time, whether it is a journal's, and its text. Undated lines continue others."""
    time_s, is_journal, is_unit = -1.0, False, _is_of_unit(path)
    with path.open(encoding="utf-8", errors="replace", newline="\n") as stream:
        for line in iter(partial(stream.readline, LONGEST_LINE), ""):
            prefix = _JOURNAL.match(line) if is_unit else None
            if stamp := prefix or (None if is_unit else _TIME.search(line, 0, 100)):
                time_s, is_journal = _unix_time(stamp[1], time_s), is_unit
            if not (line.isspace() or line.startswith(_JOURNALS_OWN)):
                yield time_s, is_journal, line[prefix.end() if prefix else 0 :]


def _is_of_unit(path: Path) -> bool:
    """Whether a file is a journal. A unit's name may lack `.service`; the last line then shows it."""
    with path.open("rb") as stream:
        stream.seek(max(0, path.stat().st_size - 50))
        return path.name.endswith(".service.log") or _END.encode() in stream.read()


def journal_line(run: Mapping[str, Any], node: str, line: str) -> LogLine | None:
    """Return one line of a node's journal; None if it has no time."""
    stamp, start_s = _JOURNAL.match(line), _start_s(run, node)
    return _readable((_unix_time(stamp[1], start_s) - start_s, node, line[stamp.end() :])) if stamp else None


def _start_s(run: Mapping[str, Any], node: str) -> float:
    """Return the start of the run on a node's clock."""
    offset_ms = number((run.get("clock_offset_ms") or {}).get(node), 0.0)
    return number(run.get("start_wall_ns"), 0.0) / 1e9 + offset_ms / 1e3


def _unix_time(stamp: str, default: float) -> float:
    """Return the time of a stamp; one without a zone is in UTC."""
    try:
        time = datetime.fromisoformat(stamp.replace("/", "-").replace(" +", "+").replace(" -", "-"))
        return time.replace(tzinfo=time.tzinfo or UTC).timestamp()
    except ValueError:
        return default


def _readable(line: _Raw) -> LogLine:
    at_s, node, raw = line
    text = without_time(message_first(text_without_secrets(_COLOUR.sub("", raw).strip())))
    text = text if len(text) <= LONGEST_TEXT and text.isprintable() else printable(text, LONGEST_TEXT)
    return LogLine(at_s, printable(node), text, level_of(text))
