# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read what the nodes logged during a run, on the run's clock. The text may be hostile."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Callable, Collection, Iterator, Mapping
from datetime import UTC, datetime
from functools import lru_cache
from itertools import chain
from operator import itemgetter
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils.log_end import END_PREFIX, GAP_PREFIX
from ...module_utils.paths import AGENT_LOG, UNIT_PREFIX
from ..inputs.printable import printable
from ..inputs.secrets import start_without_secrets, text_without_secrets
from .ledger_entry import number
from .log_blocks import lines_of, read_blocks
from .log_message import level_of, message_first, without_time

MOST_LINES = 50_000
"""The most lines that `nearest` returns."""
LONGEST_LINE, LONGEST_TEXT = 1 << 16, 600
_JOURNAL = re.compile(r"(\d{4}-\d\d-\d\dT\S+) \S+ [^\s\[]+(?:\[\d+\])?: ")
_TIME = re.compile(r"(\d{4}[-/]\d\d[-/]\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[+-]\d\d:?\d\d)?)")
_COLOUR = re.compile(r"\x1b\[[0-9;]*m")
_JOURNALS_OWN = ("-- No entries --", "-- Boot ", "-- Journal ", END_PREFIX, GAP_PREFIX)
_Raw = tuple[float, str, str]
"""A line's time, node and text."""
_Rank = tuple[bool, float]
"""Whether a line is not wanted, and its distance."""
_AT_S = _RANK = itemgetter(0)
_TEXT = itemgetter(2)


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

    def in_order(self, nodes: Collection[str] = ()) -> Iterator[LogLine]:
        """Yield all lines, or those of some nodes, the earliest first."""
        batches = (batch for batch in self._batches() if not nodes or batch[0][1] in nodes)
        return map(_readable, sorted(chain.from_iterable(batches), key=_AT_S))

    def nearest(
        self, distance: Callable[[float], float], is_wanted: Callable[[str], bool] = bool
    ) -> list[LogLine]:
        """Return all lines in order; of too many, the wanted ones and those with the least distance.

        Whole batches are skipped where possible. So `distance` must not change faster than the time, and
        `is_wanted` must be true for a text of many lines if it is true for one of them.
        """
        ranked: list[tuple[_Rank, _Raw]] = []
        worst: _Rank = (True, math.inf)
        for batch in self._batches():
            first_s = min(map(_AT_S, batch))
            last_s = max(map(_AT_S, batch))
            least_distance = distance((first_s + last_s) / 2) - (last_s - first_s) / 2
            has_wanted = is_wanted("\n".join(map(_TEXT, batch)))
            if (not has_wanted, least_distance) > worst:
                continue
            ranked += (((not (has_wanted and is_wanted(line[2])), distance(line[0])), line) for line in batch)
            if len(ranked) > 2 * MOST_LINES:
                ranked = sorted(ranked, key=_RANK)[:MOST_LINES]
                worst = ranked[-1][0]
        chosen = [line for _rank, line in sorted(ranked, key=_RANK)[:MOST_LINES]]
        if self.count > len(chosen):
            self.notes.append(f"Of {self.count:,} log lines, only {len(chosen):,} near the failure are used.")
        return list(map(_readable, sorted(chosen, key=_AT_S)))

    def _batches(self) -> Iterator[list[_Raw]]:
        """Yield all lines in batches, each of one node and not empty."""
        for path in sorted(self._top.glob("*/**/*")):
            if path.is_file() and path.name != Path(AGENT_LOG).name and UNIT_PREFIX not in path.name:
                with contextlib.suppress(OSError):
                    yield from filter(None, self._of_file(path))

    def _of_file(self, path: Path) -> Iterator[list[_Raw]]:
        """Yield the lines of this run: a journal has no others, even if a fault has moved the clock."""
        node, before, is_empty = path.relative_to(self._top).parts[0], self.count, True
        start_s, length_s = _start_s(self._run, node), number(self._run.get("wall_s"), math.inf)
        for dated in _dated(path):
            is_empty = is_empty and not dated
            batch = [
                (time_s - start_s, node, text)
                for time_s, is_journal, text in dated
                if is_journal or 0 <= time_s - start_s <= length_s
            ]
            self.count += len(batch)
            yield batch
        if self.count == before and not is_empty:
            name = printable(path.relative_to(self._top.parent))
            self.notes.append(f"{name} has no line that is dated within the run, in UTC.")


def _dated(path: Path) -> Iterator[list[tuple[float, bool, str]]]:
    """Yield batches of each line's Unix time, whether it is a journal's, and its text.

    Undated lines continue others.
    """
    time_s, is_journal, is_unit = -1.0, False, _is_of_unit(path)
    for block in read_blocks(path):
        dated = []
        for line in lines_of(block):
            if is_unit and (prefix := _JOURNAL.match(line)):
                time_s = _unix_time(prefix[1], time_s)
                is_journal = True
                dated.append((time_s, True, line[prefix.end() : LONGEST_LINE]))
                continue
            if not is_unit and (stamp := _TIME.search(line, 0, 100)):
                time_s = _unix_time(stamp[1], time_s)
            if line.strip() and not line.startswith(_JOURNALS_OWN):
                dated.append((time_s, is_journal, line[:LONGEST_LINE]))
        yield dated


def _is_of_unit(path: Path) -> bool:
    """Whether a file is a journal. A unit's name may lack `.service`; the last line then shows it."""
    with path.open("rb") as stream:
        stream.seek(max(0, path.stat().st_size - 50))
        return path.name.endswith(".service.log") or END_PREFIX.encode() in stream.read()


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
        return (time if time.tzinfo else time.replace(tzinfo=UTC)).timestamp()
    except ValueError:
        return default


_printable_name = lru_cache(maxsize=1024)(printable)


def _readable(line: _Raw) -> LogLine:
    at_s, node, raw = line
    text = _COLOUR.sub("", raw).strip()
    is_cut = len(text) > 2 * LONGEST_TEXT and not text.startswith("{")
    text = start_without_secrets(text, 2 * LONGEST_TEXT) if is_cut else text_without_secrets(text)
    text = without_time(message_first(text))
    text = text if len(text) <= LONGEST_TEXT and text.isprintable() else printable(text, LONGEST_TEXT)
    return LogLine(at_s, _printable_name(node), text, level_of(text))
