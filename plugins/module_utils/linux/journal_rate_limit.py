# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find out whether journald's rate limit has dropped lines of a unit.

journald stores a `burst` of lines for each unit and group of priorities, and drops the rest of the interval.
It reports that only with the unit's first line after the interval, which may never come. So a unit whose last
lines fill a burst may have lost lines too. Labs have no limit; existing hosts usually have one.
"""

from __future__ import annotations

import contextlib
import math
import re
import shutil
from collections import defaultdict, deque
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple, Optional

from ..log_end import GapCause
from . import journal
from .journal import Entry

# The ids of journald's messages, from sd-messages.h.
DROPPED = "a596d6fe7bfa4994828e72309e95d61e"
USAGE = "ec387f577b844b8fa948f33cad9a75e6"
FROM_JOURNALD = "_TRANSPORT=driver"
# Those that come first override the others.
CONFIG_FOLDERS = tuple(Path(top, "systemd") for top in ("/etc", "/run", "/usr/local/lib", "/usr/lib"))
UNIT_PROPERTIES = ("LogRateLimitIntervalUSec", "LogRateLimitBurst")
# Priorities that share a burst have the same name here.
_GROUP_OF_PRIORITY = {"0": "crit", "1": "crit", "2": "crit", "3": "err", "4": "warning", "7": "debug"}
_SETTING = re.compile(r"(?m)^[ \t]*RateLimit(Interval|Burst)(?:Sec)?[ \t]*=(.*)")
_SECONDS_OF_UNIT = {"us": 1e-6, "ms": 1e-3, "mi": 60.0, "m": 60.0, "h": 3600.0, "d": 86400.0}
_SPAN = re.compile(r"(\d+(?:\.\d+)?) *(us|ms|mi|m|h|d)?")


class RateLimit(NamedTuple):
    """At most `burst` lines in `interval_s`; the defaults are journald's."""

    interval_s: float = 30.0
    burst: int = 10_000

    @property
    def is_on(self) -> bool:
        """Whether it can drop lines."""
        return self.interval_s > 0 and self.burst > 0


def configured() -> RateLimit:
    """Return the limit in journald's configuration files."""
    main_files = [
        folder / "journald.conf" for folder in CONFIG_FOLDERS if (folder / "journald.conf").exists()
    ]
    drop_ins = {
        path.name: path
        for folder in reversed(CONFIG_FOLDERS)
        for path in folder.glob("journald.conf.d/*.conf")
    }
    texts = []
    for path in [*main_files[:1], *(drop_ins[name] for name in sorted(drop_ins))]:
        with contextlib.suppress(OSError):
            texts.append(path.read_text(encoding="utf-8", errors="replace"))
    return parse_config("\n".join(texts))


def parse_config(text: str) -> RateLimit:
    """Return the limit that the text of journald.conf sets; invalid values are ignored. Pure."""
    limit = RateLimit()
    for name, value in _SETTING.findall(text):
        if name == "Burst" and value.strip().isdecimal():
            limit = limit._replace(burst=int(value))
        elif name == "Interval" and _SPAN.match(value.strip()):
            limit = limit._replace(interval_s=_seconds(value))
    return limit if limit.is_on else RateLimit(0.0, 0)


def of_unit(default: RateLimit, properties: Mapping[str, str]) -> RateLimit:
    """Return the limit of a unit with these `UNIT_PROPERTIES`, of which 0 means the default. Pure."""
    interval, burst = (properties.get(name, "0") for name in UNIT_PROPERTIES)
    return RateLimit(_seconds(interval) or default.interval_s, int(burst) or default.burst)


def _seconds(span: str) -> float:
    return sum(float(number) * _SECONDS_OF_UNIT.get(unit, 1.0) for number, unit in _SPAN.findall(span))


def effective(limit: RateLimit, available_bytes: int) -> RateLimit:
    """Return the limit that journald applies: the more space it has, the larger the burst. Pure."""
    bits = max(int(math.log2(max(available_bytes, 1))), 20)
    return limit._replace(burst=limit.burst * (bits - 16) // 4)


def available_bytes() -> int:
    """Return by how much the journal may still grow; 0 if that is unknown."""
    newest = ["--boot", "--lines=1", FROM_JOURNALD, f"MESSAGE_ID={USAGE}"]
    with contextlib.suppress(OSError, ValueError, LookupError):
        (usage,) = journal.entries("JOURNAL_PATH,LIMIT,DISK_KEEP_FREE", newest)
        folder = Path(usage["JOURNAL_PATH"])
        used = sum(path.stat().st_blocks * 512 for path in folder.glob("*.journal*"))
        free = shutil.disk_usage(folder).free - int(usage["DISK_KEEP_FREE"])
        return max(min(int(usage["LIMIT"]) - used, free), 0)
    return 0


def loss_in(entries: Iterable[Entry], unit: str, limit: RateLimit, since_s: float) -> Optional[GapCause]:
    """Return how lines of a unit may have been dropped since an instant; None if none was. Pure.

    `entries` are the unit's own and journald's `DROPPED`, in order and each with its `t_s`. They begin two
    intervals before the instant.
    """
    last_times: dict[tuple[str, str], deque[float]] = defaultdict(lambda: deque(maxlen=limit.burst))
    last_line_s = -math.inf
    for entry in entries:
        if entry.get("_TRANSPORT") != "driver":
            last_line_s = entry["t_s"]
            group = _GROUP_OF_PRIORITY.get(str(entry.get("PRIORITY")), "info")
            last_times[entry["_BOOT_ID"], group].append(last_line_s)
            continue
        # Lines are dropped for at most one interval after the last line that was stored.
        dropped_until_s = min(entry["t_s"], last_line_s + limit.interval_s)
        if str(entry.get("MESSAGE")).endswith(f" {unit}") and dropped_until_s >= since_s:
            return "suppressed"
    for times in last_times.values():
        if len(times) == limit.burst and times[0] + limit.interval_s >= max(times[-1], since_s):
            return "at_rate_limit"
    return None
