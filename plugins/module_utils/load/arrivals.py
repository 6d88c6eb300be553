# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""When the next operation is due: at a rate (open loop), or once a user has its answer (closed loop)."""

from __future__ import annotations

import heapq
import math
from itertools import takewhile
from typing import Any, Optional, cast

from .schedule import NS, intended_times, next_active_s, stream


class OpenLoop:
    """Operations are due at a rate, whether or not earlier ones were answered."""

    def __init__(self, program: dict[str, Any]) -> None:
        self._times = intended_times(program)
        self.due_ns = next(self._times, None)

    def take(self) -> tuple[int, None]:
        """Return the time of the operation that is due next, and go on to the one after it."""
        due_ns, self.due_ns = self.due_ns, next(self._times, None)
        return cast(int, due_ns), None

    def ended(self, user: Optional[int], now_ns: int) -> None:
        """Ignore the end of an operation."""

    def end_at(self, end_ns: int) -> None:
        """Let nothing be due from an instant on."""
        self._times = takewhile(lambda due_ns: due_ns < end_ns, self._times)
        if self.due_ns is not None and self.due_ns >= end_ns:
            self.due_ns = None


class ClosedLoop:
    """Each user sends an operation, waits for its end, thinks, and sends the next."""

    def __init__(self, program: dict[str, Any]) -> None:
        self._levels, self._think_s = program["levels"], program["think_time_s"]
        self._rng = stream(program, "think")
        self._due: list[tuple[int, int]] = []
        self._end_ns = math.inf
        most = max(level for _at_s, level in self._levels)
        for user in range(program["index"], int(-(-most // 1)), program["generators"]):
            self.ended(user, 0)

    @property
    def due_ns(self) -> Optional[int]:
        """When the next operation is due; None while all users wait, and at the end."""
        return self._due[0][0] if self._due else None

    def take(self) -> tuple[int, int]:
        """Return when the next operation is due, and its user."""
        return heapq.heappop(self._due)

    def ended(self, user: Optional[int], now_ns: int) -> None:
        """Let a user think, then go on, if the load still has this user."""
        number = cast(int, user)
        think_s = self._rng.expovariate(1 / self._think_s) if self._think_s else 0.0
        due_s = next_active_s(self._levels, number, now_ns / NS + think_s)
        if due_s is not None and due_s * NS < self._end_ns:
            heapq.heappush(self._due, (int(due_s * NS), number))

    def end_at(self, end_ns: int) -> None:
        """Let nothing be due from an instant on."""
        self._end_ns = end_ns
        self._due = sorted(due for due in self._due if due[0] < end_ns)


def arrivals_of(program: dict[str, Any]) -> OpenLoop | ClosedLoop:
    """Return the loop of a generator's program."""
    return ClosedLoop(program) if program["closed"] else OpenLoop(program)
