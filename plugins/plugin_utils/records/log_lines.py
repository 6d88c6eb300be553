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
_JOURNALS_OWN = ("-- No entries --", "-- Boot ", "-- Journal ", "# end of the log")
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
        """A sentence for each file that was left out."""

    def in_order(self) -> Iterator[LogLine]:
        """Yield all lines, the earliest first."""
        return map(_readable, sorted(self._lines(), key=lambda line: line[0]))

    def nearest(self, distance: Callable[[float], float]) -> list[LogLine]:
        """Return all lines in order; of too many, those whose times have the least distance."""
        chosen = heapq.nsmallest(MOST_LINES, self._lines(), key=lambda line: distance(line[0]))
        return list(map(_readable, sorted(chosen, key=lambda line: line[0])))

    def _lines(self) -> Iterator[_Raw]:
        for path in sorted(self._top.glob("*/**/*")):
            if path.is_file() and path.name != Path(AGENT_LOG).name and UNIT_PREFIX not in path.name:
                with contextlib.suppress(OSError):
                    yield from self._of_file(path)

    def _of_file(self, path: Path) -> Iterator[_Raw]:
        """Yield the lines since the start of the run; a line without a time continues the one before."""
        node, at_s, is_empty = path.relative_to(self._top).parts[0], -math.inf, True
        start_s, is_journal = _start_s(self._run, node), path.name.endswith(".service.log")
        with path.open(encoding="utf-8", errors="replace", newline="\n") as stream:
            for line in iter(partial(stream.readline, LONGEST_LINE), ""):
                if line.isspace() or line.startswith(_JOURNALS_OWN):
                    continue
                is_empty, stamp = False, _JOURNAL.match(line) if is_journal else _TIME.search(line, 0, 100)
                at_s = _unix_time(stamp[1], at_s) if stamp else at_s
                if at_s >= (0.0 if is_journal else start_s):  # a file also has the lines of earlier runs
                    self.count += 1
                    yield at_s - start_s, node, line[stamp.end() :] if stamp and is_journal else line
        if at_s == -math.inf and not is_empty:
            self.notes.append(
                f"{printable(path.relative_to(self._top.parent))} is left out: no line has a date."
            )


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
