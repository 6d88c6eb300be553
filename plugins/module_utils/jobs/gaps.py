# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The longest time between two starts of a job."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Mapping
from datetime import datetime
from pathlib import Path
from typing import Any

from ..linux.service_units import systemctl
from . import anacron
from .schedules import longest_gap_s

STARTS = 400
"""So many starts of a calendar are looked at. For a daily one, that is over a year."""
SECONDS = {"y": 31557600, "month": 2629800, "w": 604800, "d": 86400, "h": 3600, "min": 60, "s": 1}
_SPAN = re.compile(rf"([\d.]+)({'|'.join(SECONDS)})\b")
_START = re.compile(r"(?m)^\s*(?:Next elapse|Iter[^:]*): \w+ (\S+ \S+)")


def gap_s(handle: Mapping[str, Any], title: str) -> int:
    """Return the longest gap of a job; 0 if it is not known."""
    if "service" in handle:
        return _of_timer(title, handle["user"])
    if "script" in handle:
        return longest_gap_s(Path(handle["script"]).parent.suffix.replace(".", "@")) or 0
    if "anacron" in handle:
        period = anacron.period_of(handle["anacron"])
        return int(period) * SECONDS["d"] if period.isdecimal() else longest_gap_s(period) or 0
    if "table" in handle:
        lines = Path(handle["table"]).read_text(encoding="utf-8", errors="replace").split("\n")
        return table_gap_s(lines, handle["line"])
    return 0


def table_gap_s(lines: list[str], number: int) -> int:
    """Return the longest gap of a line of cron, with the other lines that have the same command. Pure."""
    _schedule, command = _schedule_and_command("".join(lines[number - 1 : number]))
    entries = map(_schedule_and_command, lines)
    return longest_gap_s(*(schedule for schedule, other in entries if other == command)) or 0


def _schedule_and_command(line: str) -> tuple[str, list[str]]:
    words = line.split()
    fields = 1 if line.lstrip().startswith("@") else 5
    return " ".join(words[:fields]), words[fields:]


def span_s(text: str) -> int:
    """Return the seconds of a time span as systemd prints it, such as `1w 2d`. Pure."""
    return round(sum(float(number) * SECONDS[unit] for number, unit in _SPAN.findall(text)))


def _of_timer(timer: str, user: str) -> int:
    manager = ["--user", f"--machine={user}@"] if user else []
    shown = systemctl(*manager, "show", "--property=TimersCalendar,TimersMonotonic", "--", timer).stdout
    gaps_s = list(map(span_s, re.findall(r"OnUnit\w+=([^;]*);", shown)))
    if calendars := re.findall(r"OnCalendar=([^;]*) ;", shown):
        gaps_s.append(calendar_gap_s(calendars))
    return min(gaps_s, default=0)


def calendar_gap_s(calendars: list[str]) -> int:
    """Return the longest gap between the next starts of a timer's calendars, as systemd computes them."""
    series = list(filter(None, map(_starts_of, calendars)))
    # Beyond the end of one that was cut short, its starts would be missing from the others'.
    horizon = min((own[-1] for own in series if len(own) == STARTS), default=datetime.max)
    starts = sorted(start for own in series for start in own if start <= horizon)
    return max(
        (round((later - earlier).total_seconds()) for earlier, later in zip(starts, starts[1:])), default=0
    )


def _starts_of(calendar: str) -> list[datetime]:
    command = ["systemd-analyze", "calendar", f"--iterations={STARTS}", "--", calendar]
    environment = {**os.environ, "TZ": "UTC", "LC_ALL": "C"}
    done = subprocess.run(command, capture_output=True, text=True, env=environment, check=False, timeout=20)
    return list(map(datetime.fromisoformat, _START.findall(done.stdout)))
