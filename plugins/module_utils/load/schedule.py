# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""When operations are due, and what they are: pure functions of a generator's program and its seed.

`levels` are points `[seconds, level]`, joined by straight lines. A level is the rate of an open loop, in
operations per second, or the number of users of a closed one, for all generators of a workload together.
"""

from __future__ import annotations

import math
import random
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate
from typing import Any, NamedTuple, Optional

NS = 1_000_000_000
Levels = Sequence[Sequence[float]]


class Op(NamedTuple):
    """One intended operation; `intended_ns` counts from the start instant, `user` is set in a closed loop."""

    number: int
    intended_ns: int
    client: str
    f: str
    key: str
    user: Optional[int] = None


def total(levels: Levels) -> float:
    """Return the area below the levels: the operations of an open loop."""
    return sum((level + after) / 2 * (to_s - at_s) for (at_s, level), (to_s, after) in _segments(levels))


def intended_times(program: dict[str, Any]) -> Iterator[int]:
    """Yield the intended times of an open loop in ns from the start instant.

    Together, the generators of a workload send at exactly the times at which a single one would.
    """
    wanted, before = program["index"] + 0.5, 0.0
    for (at_s, level), (to_s, after) in _segments(program["levels"]):
        slope, until = (after - level) / (to_s - at_s), before + (level + after) / 2 * (to_s - at_s)
        while wanted < until:
            due = wanted - before
            mean_level = (level + math.sqrt(max(0.0, level**2 + 2 * slope * due))) / 2
            yield int((at_s + (due / mean_level if due else 0.0)) * NS)
            wanted += program["generators"]
        before = until


def level_at(levels: Levels, now_s: float) -> float:
    """Return the level at a time; after the end, the last one."""
    for (at_s, level), (to_s, after) in _segments(levels):
        if now_s < to_s:
            return level + (after - level) * (now_s - at_s) / (to_s - at_s)
    return levels[-1][1]


def next_active_s(levels: Levels, user: int, now_s: float) -> Optional[float]:
    """Return when a user of a closed loop is active again, at the earliest `now_s`; users count from 0."""
    for (at_s, level), (to_s, after) in _segments(levels):
        if to_s > now_s:
            slope = (after - level) / (to_s - at_s)
            if level + slope * max(0.0, now_s - at_s) > user:
                return max(at_s, now_s)
            if after > user:
                return max(now_s, at_s + (user - level) / slope)
    return None


def _segments(levels: Levels) -> Iterator[tuple[Sequence[float], Sequence[float]]]:
    """Yield the ends of each straight line that lasts for some time."""
    return ((start, end) for start, end in zip(levels, levels[1:]) if end[0] > start[0])


class Choice:
    """Draw names by weight, using nothing but `random()`, whose values no Python version changes."""

    def __init__(self, weights: dict[str, float], what: str) -> None:
        self._names = [name for name, weight in weights.items() if weight > 0]
        self._bounds = list(accumulate(weights[name] for name in self._names))
        if not self._names:
            raise ValueError(f"{what}: no entry has a weight above 0; given {weights}")

    def draw(self, rng: random.Random) -> str:
        """Return one name."""
        at = bisect_right(self._bounds, rng.random() * self._bounds[-1])
        return self._names[min(at, len(self._names) - 1)]


def stream(program: dict[str, Any], name: str) -> random.Random:
    """Return an independent, seeded source of randomness for one purpose."""
    return random.Random(f"{program['seed']}:{program['generator']}:{name}")


class Operations:
    """Draws the operations of a generator, one after the other.

    A key serves about `operations_per_key` operations and is then replaced, so that the history of each key
    stays short enough to check.
    """

    def __init__(self, program: dict[str, Any]) -> None:
        self.drawn = 0
        self._groups = Choice({c["name"]: c["weight"] for c in program["clients"]}, "clients")
        self._mixes = {c["name"]: Choice(c.get("mix") or program["mix"], "mix") for c in program["clients"]}
        self._rng, self._keys = stream(program, "operations"), program["keys"]
        self._per_generation = self._keys * program["operations_per_key"]

    def draw(self, intended_ns: int, user: Optional[int] = None) -> Op:
        """Return the next operation."""
        number, rng = self.drawn, self._rng
        self.drawn += 1
        client = self._groups.draw(rng)
        f, slot = self._mixes[client].draw(rng), int(rng.random() * self._keys)
        return Op(number, intended_ns, client, f, f"r{number // self._per_generation}-{slot}", user)
