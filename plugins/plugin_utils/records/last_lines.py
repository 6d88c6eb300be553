# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the last lines that a node's server logged. The text may be hostile."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Collection
from datetime import datetime
from pathlib import Path

from ...module_utils.paths import UNIT_PREFIX
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from .log_message import message_first

MOST_FILES, LINES_OF_FILE, LONGEST_TEXT = 3, 4, 300
TAIL_BYTES = 1 << 16
# Seconds by which a busy journal may take a line after a later one. More means that the clock was set back.
LATE_S = 1.0
# Time, host and process at the start of a line of the journal.
_JOURNAL = re.compile(r"\d{4}-\d\d-\d\dT\S+ \S+ (?P<process>[^\s\[]+)\[\d+\]: ")
# A line of a stack trace, which would hide the error before it: indented, or as Go prints it.
_FRAME = re.compile(r"\s|\S+\(.*\)$|created by |goroutine \d+ ")


def last_lines(logs: Path, units: Collection[str] = ()) -> list[str]:
    """Return the ends of a node's logs: its log files, then its journals without systemd's own lines.

    If one of the `units` has a journal, the journals of all other units are left out.
    """
    files = [path for path in sorted(logs.rglob("*")) if path.is_file() and UNIT_PREFIX not in path.name]
    if own := [path for path in files if path.name.removesuffix(".log") in units]:
        files = [path for path in files if path in own or not _is_journal(path)]
    ends = filter(None, map(_end, sorted(files, key=_is_journal)))
    return [quotable(line) for end in list(ends)[-MOST_FILES:] for line in end]


def quotable(line: str) -> str:
    """Return a log line as a verdict may quote it: readable, short, and without secrets."""
    return printable(message_first(text_without_secrets(line)), LONGEST_TEXT)


def own_text(line: str) -> str:
    """Return the text of a journal's line; empty if it is systemd's, or a frame of a stack trace."""
    match = _JOURNAL.match(line)
    text = line[match.end() :] if match and match["process"] != "systemd" else ""
    return "" if _FRAME.match(text) else text


def time_of(line: str) -> float | None:
    """Return the Unix time of a journal's line; None if it has none."""
    try:
        return datetime.fromisoformat(line[:64].partition(" ")[0]).timestamp()
    except ValueError, OverflowError:
        return None


def _is_journal(path: Path) -> bool:
    return path.name.endswith(".service.log")


def _in_order_of_writing(lines: list[str]) -> list[str]:
    """Sort a journal's lines by their times, within each period in which the clock was not set back."""
    keyed = []
    period = 0
    last_s = 0.0
    for line in lines:
        at_s = time_of(line) or last_s
        if at_s < last_s - LATE_S:
            period += 1
        last_s = at_s
        keyed.append(((period, at_s), line))
    return [line for _key, line in sorted(keyed, key=lambda pair: pair[0])]


def _end(path: Path) -> list[str]:
    lines: list[str] = []
    with contextlib.suppress(OSError), path.open("rb") as stream:
        stream.seek(max(0, stream.seek(0, os.SEEK_END) - TAIL_BYTES))
        lines = [] if b"\0" in (tail := stream.read()) else tail.decode("utf-8", "replace").splitlines()
    if _is_journal(path):
        lines = list(map(own_text, _in_order_of_writing(lines)))
    return [line for line in lines if line and not _FRAME.match(line)][-LINES_OF_FILE:]
