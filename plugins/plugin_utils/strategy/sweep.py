# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The sweep: list the crash points of a system in each state, then try them one by one. Pure."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from ...module_utils.tracing.points import CALLS
from .fault_plan import DrawnFault, FaultPlan
from .outcome import Outcome
from .space import Space
from .sweep_results import PointResult, SweepResults
from .traced import Traced
from .traced_states import CATCHING_UP, FOLLOWING, LEADING, RESTARTING, PointAction, TracedState, TracedStates

FEW_OCCURRENCES = 5
"""Every occurrence of a point is tried if it has no more than these."""
MAX_ATTEMPTS = 3
"""The most episodes for one target."""
MAX_MISSES = 2
"""A point that was never reached is given up after so many episodes."""
SIMILAR_ROLES = {FOLLOWING: LEADING, CATCHING_UP: RESTARTING}
"""A point of the first role can wait if the second has it too."""

# The rounds of a sweep. Each further action at a point gets a round of its own, from the last of these on.
FIRST_ROUND = 0
ROUND_OF_POINTS_THAT_CAN_WAIT = 1
ROUND_OF_OCCURRENCES = 2
ROUND_OF_THE_REST = 3


class Point(NamedTuple):
    """A crash point in one role. Its name, such as `write log after sync`, starts with a call and a file."""

    role: str
    name: str

    @property
    def call(self) -> str:
        """The file system call."""
        return self.name.split()[0]

    @property
    def file(self) -> str:
        """The file of the call."""
        return self.name.split()[1]


class Target(NamedTuple):
    """One action at one occurrence of a point. With only a state, it stands for listing its points."""

    state: TracedState
    point: str = ""
    occurrence: int = 0
    action: PointAction | None = None


class _Queued(NamedTuple):
    """A target and its place in the queue. `rank` is that of its point among the points of its state."""

    round: int
    rank: int
    target: Target


class Sweep:
    """Lists the crash points of a system, and tries each.

    It first traces a server in each state, to list the points that occur there and count them. Then it acts
    at the points in rounds: once at every point, then at their other occurrences, then in other states and
    with other actions. Within a round, the states take turns. An attempt that decides nothing moves its
    target to the next round. A point that has failed once is left to its finding.

    Each shard lists all points, and tries only its own share of them.
    """

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1)):
        self._space = space
        self._shard = shard
        self._counts: dict[Point, dict[TracedState, int]] = {}
        """How often each point occurred in each state."""
        self._results: dict[Point, PointResult] = {}
        self._attempts = Counter[Target]()
        self._done: set[Target] = set()
        self._notes: set[str] = set()

    @cached_property
    def _states(self) -> TracedStates:
        """Made on first use, after the hosts have said which variants they support."""
        return TracedStates(self._space)

    @property
    def results(self) -> SweepResults:
        """The points so far, and what became of each."""
        states = [state for group in self._states.groups() for state in group]
        return SweepResults(
            points=[result.model_copy() for result in self._results.values()],
            unlisted=[state.words for state in states if Target(state) not in self._done],
            notes=sorted(self._notes),
        )

    def next_plan(self, running: Sequence[FaultPlan]) -> FaultPlan | None:
        """Return the most useful plan besides those that are running; None if there is none."""
        busy = {_target_of(state, fault) for plan in running for state, fault in self._states.of(plan)}
        given_up = {target for target, attempts in self._attempts.items() if attempts >= MAX_ATTEMPTS}
        skipped = busy | given_up | self._done
        for plans in (self._listing_plans(skipped), self._acting_plans(skipped)):
            for plan in plans:
                if self._space.fits(plan):
                    return plan
        return None

    def record(self, plan: FaultPlan, outcome: Outcome) -> None:
        """Take the outcome of one of the sweep's plans."""
        for state, fault in self._states.of(plan):
            target = _target_of(state, fault)
            self._attempts[target] += 1
            traced = outcome.traced.get(fault.id)
            if traced is None:
                continue
            if state.role == FOLLOWING and traced.led:  # the next attempt takes another node
                continue
            if traced.note:
                self._notes.add(traced.note)
            if target.point:
                self._record_attempt(target, traced, outcome)
            else:
                self._add_points(state, traced.points)
                if not _was_refused(state.action, plan, outcome):
                    self._done.add(target)

    def _listing_plans(self, skipped: set[Target]) -> Iterator[FaultPlan]:
        """Yield a plan for each group of states whose points are not listed yet."""
        states = self._states
        for group in states.groups():
            unlisted = [
                state
                for state in group
                if Target(state) not in skipped and self._space.fits(states.plan([state], states.listing))
            ]
            if unlisted:
                yield states.plan(unlisted, states.listing, attempt=self._attempts[Target(unlisted[0])])

    def _acting_plans(self, skipped: set[Target]) -> Iterator[FaultPlan]:
        """Yield a plan for each target at a point, the most useful first."""
        queue = [queued for queued in self._queue() if queued.target not in skipped]
        queue.sort(key=lambda queued: (queued.round, queued.rank))
        for _round, _rank, target in queue:
            parameters = (("point", target.point), ("occurrence", target.occurrence))
            action = target.action or self._states.listing
            yield self._states.plan([target.state], action, parameters, self._attempts[target])

    def _queue(self) -> Iterator[_Queued]:
        """Yield the targets at this shard's open points."""
        ranks = Counter[tuple[TracedState, bool]]()
        for point in sorted(self._counts, key=self._order):
            # A point is first tried without an operator's action, if it also occurs without one.
            states = sorted(self._counts[point], key=lambda state: bool(state.action))
            can_wait = self._can_wait(point, states[0])
            ranks[states[0], can_wait] += 1
            if not self._is_in_shard(point) or not self._is_open(point):
                continue
            for round_number, target in self._targets_at(point, states, can_wait):
                yield _Queued(round_number + self._attempts[target], ranks[states[0], can_wait], target)

    def _targets_at(
        self, point: Point, states: Sequence[TracedState], can_wait: bool
    ) -> Iterator[tuple[int, Target]]:
        """Yield the targets at a point, each with its round. Each differs from the first in one respect."""
        counts = self._counts[point]
        state, *other_states = states
        occurrence, *other_occurrences = occurrences(counts[state])
        action, *other_actions = self._states.point_actions(state)
        first = Target(state, point.name, occurrence, action)
        yield ROUND_OF_POINTS_THAT_CAN_WAIT if can_wait else FIRST_ROUND, first
        for number in other_occurrences:
            yield ROUND_OF_OCCURRENCES, first._replace(occurrence=number)
        for other_state in other_states:
            for number in occurrences(counts[other_state]):
                yield ROUND_OF_THE_REST, first._replace(state=other_state, occurrence=number)
        for round_number, other_action in enumerate(other_actions, ROUND_OF_THE_REST):
            yield round_number, first._replace(action=other_action)

    def _order(self, point: Point) -> tuple[int, int]:
        """Sort points by their calls, and then the most frequent first."""
        return CALLS.index(point.call), -max(self._counts[point].values())

    def _is_in_shard(self, point: Point) -> bool:
        number, count = self._shard
        return zlib.crc32(f"{point.role} {point.name}".encode()) % count == number - 1

    def _is_open(self, point: Point) -> bool:
        """Return whether a point has neither failed, nor been given up as unreachable."""
        result = self._results[point]
        is_unreachable = result.unreached >= MAX_MISSES and not result.tried
        return not result.failed and not is_unreachable

    def _can_wait(self, point: Point, state: TracedState) -> bool:
        """Return whether a point is also tried in a similar role, or is on a scratch file."""
        similar_role = SIMILAR_ROLES.get(point.role, "")
        similar_states = self._counts.get(Point(similar_role, point.name), {})
        return TracedState(similar_role, state.action) in similar_states or self._is_scratch(point)

    def _is_scratch(self, point: Point) -> bool:
        """Return whether a point is on a file that the server removes again without ever syncing it."""
        removals = (Point(point.role, f"unlink {point.file} after {call}") for call in ("create", "write"))
        return any(removal in self._counts for removal in removals)

    def _record_attempt(self, target: Target, traced: Traced, outcome: Outcome) -> None:
        """Count an episode that was to act at a point. A void one counts only if it failed."""
        result = self._results[Point(target.state.role, target.point)]
        if not traced.reached:
            result.unreached += 1
        elif outcome.failures or not outcome.void:
            self._done.add(target)
            result.tried += 1
            if outcome.failures:
                result.failed += 1

    def _add_points(self, state: TracedState, counts: dict[str, int]) -> None:
        """Add the points that a tracer has listed in a state."""
        names = [*counts, *(point.name for point in self._counts if point.role == state.role)]
        for name, count in counts.items():
            # A call lacks its `after` if the tracer came too late to see the call before it.
            if any(other.startswith(f"{name} after ") for other in names):
                continue
            point = Point(state.role, name)
            self._counts.setdefault(point, {})[state] = count
            if point not in self._results:
                self._results[point] = PointResult(point=name, role=state.role, action=state.action)
            if not state.action:  # so the point needs none
                self._results[point].action = ""


def occurrences(count: int) -> list[int]:
    """Return which occurrences of a point are tried. The next run may have far fewer than the listed one."""
    if count <= FEW_OCCURRENCES:
        return list(range(1, count + 1))
    late = count // 4
    early = min(late, FEW_OCCURRENCES)
    return list(dict.fromkeys([early, 1, late]))


def _target_of(state: TracedState, fault: DrawnFault) -> Target:
    parameters = dict(fault.extra_parameters)
    if not parameters:
        return Target(state)
    action = PointAction(fault.variant, fault.level)
    return Target(state, parameters["point"], parameters["occurrence"], action)


def _was_refused(variant: str, plan: FaultPlan, outcome: Outcome) -> bool:
    """Return whether the system refused an operator's action of a plan."""
    return any(fault.variant == variant and fault.id in outcome.refused for fault in plan.faults)
