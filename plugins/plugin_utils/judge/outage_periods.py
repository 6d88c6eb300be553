# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the outages among the requests of a run. Pure.

A request is *bad* if it fails or is slow. A window is a second's worth of consecutive requests, and at least
ten. A bad request belongs to an outage if some window around it has more bad ones than are allowed, and an
outage ends at a whole window without such a request. So its edges are as exact as the rate of the load, and
a backend that fails one request in five gives one long outage, not many short ones.

Users who wait for their answers send little during an outage. Their requests give a lower bound. The upper
bound takes the share of the users that are held up by a bad request, fifty times a second.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

import numpy as np

from ..records.columns import Bools, Floats

WINDOW_S = 1.0
MIN_WINDOW = 10
TICK_S = 0.02
MAX_TICKS = 2_000_000


class Period(NamedTuple):
    """The start and the end of an outage, in seconds since the start instant."""

    from_s: float
    to_s: float

    @property
    def length_s(self) -> float:
        """The seconds from its start to its end."""
        return self.to_s - self.from_s


@dataclass(frozen=True)
class Requests:
    """Requests in the order in which they were due. `free_s` is when a waiting user could send the next."""

    due_s: Floats
    end_s: Floats
    answered: Bools
    free_s: Floats

    def bad(self, slow_s: float) -> Bools:
        """Return which requests failed, or took longer than `slow_s`."""
        bad: Bools = ~self.answered | (self.end_s - self.due_s > slow_s)
        return bad


def sent_outages(requests: Requests, failing: float, slow_s: float, *, at_rate: bool) -> list[Period]:
    """Return the outages that the requests prove. `at_rate`, each stands for the time until the next."""
    due_s = requests.due_s
    if len(due_s) < 2:
        return []
    step_s = float(due_s[-1] - due_s[0]) / (len(due_s) - 1)
    size = max(MIN_WINDOW, round(WINDOW_S / max(step_s, 1e-6)))
    until_s = np.append(due_s[1:], due_s[-1] + step_s) if at_rate else due_s
    stretches = _stretches(requests.bad(slow_s).astype(np.float64), failing, size)
    return [Period(float(due_s[first]), float(until_s[last])) for first, last in stretches]


def waited_outages(requests: Requests, failing: float, slow_s: float, duration_s: float) -> list[Period]:
    """Return the outages of waiting users, as if each had kept sending what it was waiting for."""
    tick_s, shares = held_up(requests, slow_s, duration_s)
    stretches = _stretches(np.nan_to_num(shares), failing, max(MIN_WINDOW, round(WINDOW_S / tick_s)))
    return [Period(first * tick_s, (last + 1) * tick_s) for first, last in stretches]


def held_up(requests: Requests, slow_s: float | Floats, duration_s: float) -> tuple[float, Floats]:
    """Return a step in seconds, and at each step the share of the users whose request fails or is slow.

    A request that is answered counts as slow until `slow_s` before its answer. Without users, it is NaN.
    """
    tick_s = max(TICK_S, duration_s / MAX_TICKS)
    ticks_s = np.arange(0.0, duration_s, tick_s)
    bad_until_s = np.where(requests.answered, requests.end_s - slow_s, requests.free_s)
    waiting = _open_at(ticks_s, requests.due_s, np.maximum(requests.due_s, bad_until_s))
    users = _open_at(ticks_s, requests.due_s, requests.free_s)
    return tick_s, np.divide(waiting, users, out=np.full(len(ticks_s), np.nan), where=users > 0)


def _open_at(ticks_s: Floats, from_s: Floats, to_s: Floats) -> Floats:
    """Return how many periods include each instant."""
    begun = np.searchsorted(np.sort(from_s), ticks_s, side="right")
    ended = np.searchsorted(np.sort(to_s), ticks_s, side="right")
    return (begun - ended).astype(np.float64)


def _stretches(badness: Floats, failing: float, size: int) -> list[tuple[int, int]]:
    """Return the first and the last index of each outage, given how bad each request is, from 0 to 1."""
    size = min(size, len(badness))
    is_crowded = _window_sums(badness, size) > failing * size + 1e-6
    margin = np.zeros(size - 1)
    is_covered = _window_sums(np.concatenate((margin, is_crowded, margin)), size) > 0
    members = np.flatnonzero(is_covered & (badness > 0))
    groups = np.split(members, np.flatnonzero(np.diff(members) > size) + 1)
    return [(int(group[0]), int(group[-1])) for group in groups if len(group)]


def _window_sums(values: Floats, size: int) -> Floats:
    totals = np.concatenate(([0.0], np.cumsum(values)))
    return totals[size:] - totals[:-size]
