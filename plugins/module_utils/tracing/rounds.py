# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which phase a fault with `point: any` traces next, and which points it arms there. Pure."""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Iterable, Sequence
from typing import Optional

from .hits import ACTION, LOAD, MAX_LISTED, MAX_OCCURRENCE, START, Hit
from .points import CALLS, Armed, without_previous

MAX_HITS_IN_A_ROW = 10
"""A phase then waits for the others, so that one with endless points cannot take all the time."""


class Rounds:
    """The progress of one fault through the points of a server.

    A round goes through the load and each action. A phase is repeated until it passes without a hit. The
    start is no part of a round, as it follows each kill.

    The first round arms the points that were never tried in their phase. During an action, it leaves out
    those that the load causes too. Later rounds arm the next occurrence of every point. With `only`, all
    rounds arm just these hits, each once.

    A start can have dozens of points, which would keep the actions waiting. So if there are actions, the
    start and the other phases take turns. Only points that the first complete start lacked are armed out of
    turn: they may belong to the repair of the last hit, and never come again.
    """

    def __init__(
        self,
        actions: Iterable[str] = (),
        skip: Iterable[str] = (),
        only: Sequence[str] = (),
        calls: Collection[str] = CALLS,
    ):
        self.hits: list[Hit] = []
        self.pending = [Hit.parse(text) for text in only]
        """The hits of `only` that have not come yet."""
        self.seen: set[Hit] = set()
        self.completed = 0
        """The number of complete rounds."""
        self._has_only = bool(only)
        self._calls = calls
        self._phases = [LOAD, *(ACTION + name for name in actions)]
        self._waiting = deque(self._phases)
        self._hits_in_a_row = 0
        self._calm_phases = 0
        """The phases of a running server since the last hit."""
        self._owes_start = True
        self._is_turn_of_start = True
        self._of_usual_start: Optional[set[str]] = None
        """The points of the first complete start."""
        self._tried = {hit.first: hit.occurrence for hit in sorted(map(Hit.parse, skip))}
        """The last occurrence that was tried of each point."""

    @property
    def phase(self) -> str:
        """The phase that is next for a running server."""
        return self._waiting[0]

    @property
    def needs_start(self) -> bool:
        """Whether the points of the start are due, although no hit leads to one."""
        is_armed = not self._has_only or any(hit.phase == START for hit in self.pending)
        return is_armed and self._owes_start and self._calm_phases >= len(self._phases)

    def armed(self, phase: str, led: bool) -> Armed:
        """Return the points at which the tracer may act in a phase."""
        if self._has_only:
            earliest_last = sorted(self._pending_in(phase, led), reverse=True)
            return Armed({hit.point: hit.occurrence for hit in earliest_last})
        of_load = self._points_of_load() if phase.startswith(ACTION) else set()
        named: dict[str, Optional[int]] = {} if self.completed else dict.fromkeys(of_load)
        for hit, last in self._tried.items():
            if hit.phase == phase and hit.led == led:
                is_open = last < MAX_OCCURRENCE and hit.point not in of_load
                has_call = hit.point.split()[0] in self._calls
                named[hit.point] = last + 1 if self.completed and is_open and has_call else None
        if phase == START and not self._is_turn_of_start:
            if self._of_usual_start is None:
                return Armed({})
            named.update(dict.fromkeys(self._of_usual_start))
        return Armed(named, self._calls, needs_previous=phase == LOAD and not self.completed)

    def see(self, phase: str, led: bool, points: Iterable[str]) -> None:
        """Note the points that have occurred in a phase."""
        for point in points:
            if len(self.seen) < MAX_LISTED:
                self.seen.add(Hit(phase, point, led=led))

    def record(self, phase: str, hit: Optional[Hit]) -> None:
        """Note that a phase has ended, with or without a hit."""
        if hit:
            self.hits.append(hit)
            self._calm_phases = 0
            self._tried[hit.first] = hit.occurrence
            if same := [wanted for wanted in self._pending_in(phase, hit.led) if wanted.point == hit.point]:
                self.pending.remove(min(same))
        if phase == START:
            self._record_start(hit)
        elif hit:
            self._repeat_phase()
        else:
            self._end_phase()

    def _record_start(self, hit: Optional[Hit]) -> None:
        if hit:
            self._is_turn_of_start = self._has_only or self._phases == [LOAD]
            return
        self._owes_start = not self._is_turn_of_start
        self._is_turn_of_start = True
        if self._of_usual_start is None:
            self._of_usual_start = {seen.point for seen in self.seen if seen.phase == START}

    def _repeat_phase(self) -> None:
        self._hits_in_a_row += 1
        if self._hits_in_a_row >= MAX_HITS_IN_A_ROW:
            self._hits_in_a_row = 0
            self._waiting.rotate(-1)

    def _end_phase(self) -> None:
        self._hits_in_a_row = 0
        self._calm_phases += 1
        self._waiting.popleft()
        if not self._waiting:
            self.completed += 1
            self._waiting.extend(self._phases)

    def _pending_in(self, phase: str, led: bool) -> list[Hit]:
        return [hit for hit in self.pending if hit.phase == phase and (led or not hit.led)]

    def _points_of_load(self) -> set[str]:
        """Return the points under load. Any of them lacks its `after` if it is the first of a phase."""
        points = {hit.point for hit in (*self.seen, *self._tried) if hit.phase == LOAD}
        return points | set(map(without_previous, points))
