# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the lines of a system's own logs that match the `log_errors` of its `system.yml`."""

from __future__ import annotations

import contextlib
import json
import re
import zlib
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ...module_utils.log_end import END_PREFIX, GAP_PREFIX, GapCause, line_with
from .log_blocks import lines_of, read_blocks
from .plan_checks import PlannedLogs

CORRECTION_PREFIX = "# before its secret was hidden: "
JOURNAL_PREFIX = re.compile(r"\d\S+ \S+ \S+: ")
_MESSAGE = re.compile(r"\d\S+ \S+ (?!systemd\[1\])\S+: (.*)")
_PLAIN_TEXT = re.compile(r"""[\w !"#%&',/:;<=>@`~-]*""", re.ASCII)
_NOT_LOGGED = (END_PREFIX, GAP_PREFIX, CORRECTION_PREFIX, "-- No entries --", "-- Boot ")
_TURN_OFF_LIMIT = "Log less, or set RateLimitIntervalSec=0 in journald.conf and restart journald"
_GAP_WORDS: dict[GapCause, str] = {
    "rotated": "journald deleted entries of this run. Log less, or raise SystemMaxUse in journald.conf",
    "volatile": "a reboot erased the journal. Set Storage=persistent in journald.conf",
    "not_stored": "journald stores nothing. Set Storage=persistent in journald.conf",
    "suppressed": f"journald's rate limit dropped lines. {_TURN_OFF_LIMIT}",
    "at_rate_limit": f"its last lines reached journald's rate limit, which drops the rest. {_TURN_OFF_LIMIT}",
    "unreadable": "its engine cannot read the container's log. Use a logging driver such as json-file",
}


class Search(NamedTuple):
    """Some patterns. With `only_messages`, neither the journal's prefix nor a line of systemd can match."""

    patterns: tuple[str, ...]
    only_messages: bool = False

    def text_of(self, line: str) -> str:
        """Return the part of a line that is searched."""
        if not self.only_messages:
            return line.rstrip()
        message = _MESSAGE.fullmatch(line.rstrip())
        return message[1] if message else ""

    def matches(self, line: str) -> bool:
        """Return whether any pattern matches a line."""
        text = self.text_of(line)
        return bool(text) and any(re.search(pattern, text) for pattern in self.patterns)


def correction_line(search: Search, hidden: str, matches: bool) -> bytes:
    """Return the line that records whether a search has matched the original of a line."""
    return f"{CORRECTION_PREFIX}{json.dumps([*search, search.text_of(hidden), matches])}\n".encode()


class UnreadLog(NamedTuple):
    """A log that was not read in full. `is_gap` means that the journal itself lacked lines."""

    node: str
    reason: str
    is_gap: bool = False


class LogSearch(NamedTuple):
    """The `node` and `text` of each line that matches, and the logs that may hide more."""

    lines: list[dict[str, Any]]
    unread: list[UnreadLog]


class _Searched(NamedTuple):
    matching: list[str]
    gaps: list[str]
    has_checksum: bool


def log_errors(
    folder: Path, logs: PlannedLogs, problems: list[str], only_messages: bool = False
) -> list[dict[str, Any]]:
    """Return the lines of `search_logs`; a missing or damaged log is added to `problems`, a gap is not."""
    search = search_logs(folder, logs, only_messages)
    problems += (log.reason for log in search.unread if not log.is_gap)
    return search.lines


def search_logs(folder: Path, logs: PlannedLogs, only_messages: bool = False) -> LogSearch:
    """Search the journals of a run.

    With `only_messages`, neither the journal's prefix nor a line of systemd can match.
    """
    search = LogSearch([], [])
    patterns = [re.compile(pattern) for pattern in logs.errors]
    journals = [(node, unit) for node in logs.nodes for unit in logs.units_on(node)]
    for node, unit in journals if patterns else ():
        name = f"The log of {unit} on {node}"
        try:
            searched = _search(folder / "logs" / node / f"{unit}.log", patterns, only_messages)
        except OSError:
            search.unread.append(UnreadLog(node, f"{name} is missing."))
            continue
        search.lines.extend({"node": node, "text": text} for text in searched.matching)
        search.unread.extend(UnreadLog(node, f"{name} has a gap: {gap}.", True) for gap in searched.gaps)
        if not searched.has_checksum:
            search.unread.append(UnreadLog(node, f"{name} is incomplete: its checksum is wrong or missing."))
    return search


def _search(path: Path, patterns: Sequence[re.Pattern[str]], only_messages: bool) -> _Searched:
    matching: list[str] = []
    gaps: dict[str, None] = {}
    corrections: list[str] = []
    checksum = 0
    last_line = b""
    for block in read_blocks(path):
        last_line_start = block.rfind(b"\n", 0, -1) + 1
        checksum = zlib.crc32(block[:last_line_start], zlib.crc32(last_line, checksum))
        last_line = block[last_line_start:]
        possible = [pattern for pattern in patterns if _may_match(pattern, block)]
        has_gap = GAP_PREFIX.encode() in block
        lines = list(map(str.rstrip, lines_of(block))) if possible or has_gap else []
        if has_gap:
            gaps |= dict.fromkeys(_gap_words(line) for line in lines if line.startswith(GAP_PREFIX))
        if CORRECTION_PREFIX.encode() in block:
            corrections += (line for line in lines_of(block) if line.startswith(CORRECTION_PREFIX))
        if only_messages:
            lines = [message[1] for message in map(_MESSAGE.fullmatch, lines) if message]
        # Joining the patterns, or searching the block at once, would change their meaning.
        found = {line for pattern in possible for line in filter(pattern.search, lines)}
        found = {line for line in found if line and (only_messages or not line.startswith(_NOT_LOGGED))}
        if found:
            matching += filter(found.__contains__, lines)
    search = Search(tuple(pattern.pattern for pattern in patterns), only_messages)
    return _Searched(_corrected(matching, corrections, search), list(gaps), last_line == line_with(checksum))


def _corrected(matching: list[str], corrections: Sequence[str], search: Search) -> list[str]:
    """Return the lines whose originals have matched."""
    surplus = Counter[str]()
    further = []
    for line in corrections:
        with contextlib.suppress(ValueError, TypeError, RecursionError):
            patterns, only_messages, text, matches = json.loads(line.removeprefix(CORRECTION_PREFIX))
            if Search(tuple(patterns), only_messages) != search:
                continue
            if matches:
                further.append(str(text))
            else:
                surplus[text] += 1
    kept = []
    for text in matching:
        surplus[text] -= 1
        if surplus[text] < 0:
            kept.append(text)
    return [*kept, *further]


def _may_match(pattern: re.Pattern[str], block: bytes) -> bool:
    """Whether a block must be searched. Most patterns are plain text, which is much faster to look for."""
    return not _PLAIN_TEXT.fullmatch(pattern.pattern) or pattern.pattern.encode() in block


def _gap_words(line: str) -> str:
    try:
        return _GAP_WORDS[json.loads(line.removeprefix(GAP_PREFIX))["cause"]]
    except ValueError, LookupError, TypeError, RecursionError:
        return "its cause is not known"
