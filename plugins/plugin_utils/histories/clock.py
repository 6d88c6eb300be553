# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give the events of a history times that have the order of its file."""

from __future__ import annotations

import math
import re
from datetime import UTC, datetime
from typing import Any

from ...module_utils.quantities import as_number
from .edn import LineError

SECOND = 1_000_000_000
MAX_NS = 1 << 62


def is_time(value: Any) -> bool:
    """Whether a value is a time. Jepsen writes -1 if there is none."""
    return type(value) in (int, float) and 0 <= value < MAX_NS


def moment_of(time: Any) -> float | None:
    """Return a number that orders a time, which may be text: a number or an ISO 8601 date. Else None."""
    number: Any = as_number(time) if isinstance(time, str) else time
    if not isinstance(number, str):
        return number if is_time(number) else None
    try:
        date = datetime.fromisoformat(time)
    except ValueError:
        return None
    seconds = int(date.replace(microsecond=0, tzinfo=date.tzinfo or UTC).timestamp())
    fraction = re.search(r"[.,]([0-9]{1,9})", time)  # datetime drops nanoseconds
    return seconds * SECOND + (int(fraction[1].ljust(9, "0")) if fraction else 0)


class Clock:
    """The times of the clients' events so far.

    Jepsen gives an invocation the time at which it was planned, which may be long past. Its threads may also
    record two completions in the opposite order of their times. Neither changes which operations overlap.
    If a completion goes back further, times and file contradict each other, unless the file is `trusted`.
    """

    def __init__(self, trusted: bool) -> None:
        self._trusted = trusted
        self._has_times: bool | None = None
        self._last_ns, self._invoked = -SECOND, -math.inf
        self.latest: float = -math.inf
        """The latest time in the file so far."""
        self.timed = False
        """Whether the file has times in nanoseconds; otherwise each line is a second."""
        self.gone_back = 0
        self.doubt = ""
        """The first contradiction between the file and times that are text."""

    def tick(self, line: int, time: Any, since: float | None = None) -> int:
        """Return the time of the next event. For a completion, `since` is `latest` after its invocation."""
        if self.timed and type(time) is int and self._last_ns < time < MAX_NS:  # the usual case
            self._last_ns = self.latest = time
            if since is None:
                self._invoked = time
            return time
        has_time = is_time(time)
        if has_time is not self._has_times:
            if self._has_times is not None:
                raise LineError(
                    line, "must have a :time from 0 to below 2^62 nanoseconds, as must all events or none"
                )
            self._has_times, self.timed = has_time, has_time and type(time) is int
        if time is not None and (moment := moment_of(time)) is not None and not self._advance(moment, since):
            advice = "say which is right with --order-by time or --order-by line"
            if has_time:
                problem = f"completes an operation at {time}, before an earlier line's {self.latest}"
                raise LineError(line, f"{problem}; {advice}")
            self.doubt = self.doubt or f"the time of line {line} is before that of an earlier line; {advice}"
        if not self.timed:
            self._last_ns = max(line * SECOND, self._last_ns + SECOND)
        else:
            self._last_ns = int(time) if time >= self._last_ns + 1 else self._last_ns + 1
        return self._last_ns

    def _advance(self, moment: float, since: float | None) -> bool:
        """Note the time of an event, and return whether it agrees with the order of the file."""
        if since is None and moment > self._invoked:
            self._invoked = moment
        if moment >= self.latest:
            self.latest = moment
            return True
        self.gone_back += 1
        return since is None or self._trusted or moment >= max(since, self._invoked)
