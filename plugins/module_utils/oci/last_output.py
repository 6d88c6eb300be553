# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The lines of a container's output that may explain why it is not healthy."""

from __future__ import annotations

import contextlib
import time
from itertools import islice
from typing import Optional

from ..linux import journal, unit_exits
from .installed import CONFIG, UNIT, Spec

MAX_LINES = 8
MAX_CHARACTERS = 700
RECENT_S = 30
"""An exit within so many seconds is taken for the cause, although the container may have been restarted."""
LATE_LINES_S = 0.2
"""The journal may get a container's last lines after its exit. A restart takes longer than this."""


def last_output(spec: Spec) -> str:
    """Return a sentence with the container's last lines; empty if there are none, or they cannot be read.

    In a crash loop, the newest lines are those of the next start. So the lines before a recent exit are used.
    """
    try:
        created_s = CONFIG.stat().st_mtime  # the journal also has the lines of earlier containers
        exit_s = _last_exit_s(max(created_s, time.time() - RECENT_S))
        lines = _last_lines(spec["node"], created_s, exit_s + LATE_LINES_S if exit_s else None)
    except (OSError, ValueError):
        return ""
    text = "\n".join(lines).strip()[-MAX_CHARACTERS:]
    return f"Its last output: {text}" if text else ""


def _last_exit_s(since_s: float) -> Optional[float]:
    """Return when the container's unit last ended; None if it has not since then."""
    with contextlib.closing(unit_exits.newest_first([UNIT])) as entries:
        for entry in entries:
            if _time_s(entry) < since_s:
                break
            if entry.get("MESSAGE_ID") in unit_exits.ENDS:
                return _time_s(entry)
    return None


def _last_lines(node: str, since_s: float, until_s: Optional[float]) -> list[str]:
    arguments = ["--reverse", f"--identifier={node}"]
    lines = []
    with contextlib.closing(journal.entries("MESSAGE", arguments)) as entries:
        earlier = (entry for entry in entries if until_s is None or _time_s(entry) <= until_s)
        for entry in islice(earlier, MAX_LINES):
            if _time_s(entry) >= since_s:
                lines.append(_text(entry))
    return lines[::-1]


def _time_s(entry: journal.Entry) -> float:
    return int(entry["__REALTIME_TIMESTAMP"]) / 1e6


def _text(entry: journal.Entry) -> str:
    """Return an entry's line. The journal gives one with control characters as a list of bytes."""
    message = entry.get("MESSAGE") or ""
    if isinstance(message, list):
        return journal.plain_text(bytes(message)).decode(errors="replace")
    return str(message)
