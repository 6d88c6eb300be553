# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Send the request of a site's load at a rising rate, until the site fails. It keeps only counts."""

from __future__ import annotations

import asyncio
import resource
import secrets
import time
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable, Optional

from ..linux import own_limits
from ..load.client_variables import without_values
from .http_request import HttpChannel

FIRST_RATE = 50.0
GROWTH = 1.4
STEP_S = 3.0
HOLD_S = 10.0
"""The overload goes on for so long, so that queues fill up and clients give up."""
LONGEST_S = 60.0
TIMEOUT_S = 5.0
TICK_S = 0.01
MAX_IN_FLIGHT = 5000
TLS_CONNECTION_BYTES = 350 * 1024
"""asyncio gives each such connection a buffer of 256 KiB, and OpenSSL has its own."""
FAILING_SHARE = 0.2
"""A step fails if a greater share of its requests fails or is slow."""
LATE_S = 0.25
"""A generator that is so late measures itself."""


@dataclass
class Step:
    """One rate. Each request counts for the step in which it was sent."""

    rate: float
    sent: int = 0
    good: int = 0
    """The requests that have succeeded, and were not slow."""
    ended_s: float = float("inf")
    is_late: bool = False
    idle: float = 1.0
    """The share of the machine's processors that had nothing to do."""
    errors: Counter[str] = field(default_factory=Counter)

    @property
    def has_failed(self) -> bool:
        """Whether the site has not kept up, once all its requests have had their time."""
        return self.sent - self.good > FAILING_SHARE * self.sent


def most_in_flight(has_tls: bool, memory_bytes: Optional[int]) -> int:
    """Return how many requests may be open, so that the host has half its memory for the usual load. Pure."""
    if not (has_tls and memory_bytes):
        return MAX_IN_FLIGHT
    return min(MAX_IN_FLIGHT, memory_bytes // 2 // TLS_CONNECTION_BYTES)


class Surge:
    """Requests are sent on time, whether or not answers come. Like browsers, they use idle connections again.

    `report` gets the first step that has failed or was late, and whether the load has ended.
    """

    def __init__(self, request: Mapping[str, Any], slow_s: float, report: Callable[[Step, bool], None]):
        self._request = request
        self._slow_s = slow_s
        self._report = report
        self._most_in_flight = most_in_flight(request["tls"], own_limits.memory_limit())
        self._idle: list[HttpChannel] = []
        self._in_flight: set[asyncio.Future[None]] = set()

    async def run(self) -> None:
        """Raise the rate, hold the overload, and end within `LONGEST_S`."""
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        last_rise_s = time.monotonic() + LONGEST_S - HOLD_S - STEP_S
        steps: list[Step] = []
        decisive = None
        while decisive is None:
            steps.append(Step(FIRST_RATE * GROWTH ** len(steps)))
            await self._send(steps[-1], STEP_S)
            now_s = time.monotonic()
            known = (step for step in steps if step.ended_s + self._slow_s <= now_s)
            decisive = next((step for step in known if step.has_failed), None)
            if decisive is None and (steps[-1].is_late or now_s >= last_rise_s):
                decisive = steps[-1]
                decisive.is_late = True
        self._report(decisive, False)
        await self._send(Step(steps[-1].rate, errors=decisive.errors), HOLD_S)
        for request in self._in_flight:
            request.cancel()
        self._report(decisive, True)

    async def _send(self, step: Step, seconds: float) -> None:
        began_s = time.monotonic()
        idle_before, all_before = _machine_ticks()
        while (passed_s := time.monotonic() - began_s) < seconds:
            due = int(passed_s * step.rate) - step.sent
            room = self._most_in_flight - len(self._in_flight)
            step.is_late |= due / step.rate > LATE_S
            for _number in range(min(due, room, int(LATE_S * step.rate))):
                request = asyncio.ensure_future(self._send_one(step))
                self._in_flight.add(request)
                request.add_done_callback(self._in_flight.discard)
            step.sent += due
            await asyncio.sleep(TICK_S)
        idle_after, all_after = _machine_ticks()
        step.idle = (idle_after - idle_before) / max(all_after - all_before, 1)
        step.ended_s = time.monotonic()

    async def _send_one(self, step: Step) -> None:
        while self._idle and self._idle[-1].was_closed_by_server:
            self._idle.pop().close()
        channel = self._idle.pop() if self._idle else HttpChannel(self._request, None, TIMEOUT_S)
        began_s = time.monotonic()
        if error := await channel.send(f"{secrets.token_hex(4)}-0", TIMEOUT_S):
            channel.close()
            step.errors[without_values(error)] += 1
        else:
            self._idle.append(channel)
            step.good += time.monotonic() - began_s <= self._slow_s


def _machine_ticks() -> tuple[int, int]:
    """Return the idle time and the whole time of all processors. A container sees those of its machine."""
    with Path("/proc/stat").open(encoding="ascii") as file:
        ticks = [int(word) for word in file.readline().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)
