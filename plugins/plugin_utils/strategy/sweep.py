# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The sweep: list the crash points of a system in each scene, then try them one by one. Pure."""

from __future__ import annotations

import zlib
from collections import Counter
from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import NamedTuple

from ...module_utils.tracing.points import CALLS
from .fault_plan import Drawn, FaultPlan
from .outcome import Outcome
from .scenes import CATCHING_UP, FOLLOWING, LEADING, RESTARTING, Scene, Scenes, Way
from .space import Space
from .sweep_results import PointResult, SweepResults

RARE = 5
"""Every occurrence of a point is tried if it has no more than these."""
# The episodes for one list or target, and those after which a point that was never reached is given up.
MOST_ATTEMPTS, MOST_MISSES = 3, 2
# A point comes later in a role if it is also one of this similar role.
SIMILAR = {FOLLOWING: LEADING, CATCHING_UP: RESTARTING}


class Target(NamedTuple):
    """One way to act at one occurrence of a point. With only a scene, it stands for the scene's list."""

    scene: Scene
    point: str = ""
    occurrence: int = 0
    way: Way | None = None


class Sweep:
    """Each shard lists all points, and tries its own."""

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1)):
        self._space = space
        self._shard = shard
        self._counts: dict[tuple[str, str], dict[Scene, int]] = {}
        """By role and point, how often the point occurred in each scene."""
        self._results: dict[tuple[str, str], PointResult] = {}
        self._attempts, self._done, self._notes = Counter[Target](), set[Target](), set[str]()

    @cached_property
    def _scenes(self) -> Scenes:
        """Made on first use, after the hosts have said which variants they support."""
        return Scenes(self._space)

    def next_plan(self, running: Sequence[FaultPlan]) -> FaultPlan | None:
        """Return the most useful plan besides those that are running; None if there is none."""
        busy = {_target(*each) for plan in running for each in self._scenes.of(plan)}
        return next(filter(self._space.fits, self._plans(busy | self._done)), None)

    def _plans(self, skipped: set[Target]) -> Iterator[FaultPlan]:
        scenes, attempts = self._scenes, self._attempts
        skipped |= {target for target, count in attempts.items() if count >= MOST_ATTEMPTS}
        for group in scenes.groups():
            due = (scene for scene in group if Target(scene) not in skipped)
            if rest := [scene for scene in due if self._space.fits(scenes.plan([scene], scenes.listing))]:
                yield scenes.plan(rest, scenes.listing, attempt=attempts[Target(rest[0])])
        targets = (each for each in self._targets() if each[-1] not in skipped)
        for _round, _rank, target in sorted(targets, key=lambda each: each[:2]):
            own = (("point", target.point), ("occurrence", target.occurrence))
            yield scenes.plan([target.scene], target.way or scenes.listing, own, attempts[target])

    def _targets(self) -> Iterator[tuple[int, int, Target]]:
        """Yield the targets with their rounds: points, those that can wait, occurrences, the rest.

        Within a round, the scenes take turns by the ranks of their points.
        """
        ranks = Counter[tuple[Scene, bool]]()
        for role, point in sorted(self._counts, key=self._order):
            (scene, count), *elsewhere = sorted(
                self._counts[role, point].items(), key=lambda each: bool(each[0].action)
            )
            result = self._results[role, point]
            similar = Scene(SIMILAR.get(role, ""), scene.action)
            can_wait = similar in self._counts.get((similar.role, point), ()) or self._is_scratch(role, point)
            ranks[scene, can_wait] += 1
            is_own = zlib.crc32(f"{role} {point}".encode()) % self._shard[1] == self._shard[0] - 1
            if result.failed or (result.unreached >= MOST_MISSES and not result.tried) or not is_own:
                continue
            (first, *later), (way, *others) = occurrences(count), self._scenes.ways(scene)
            main = Target(scene, point, first, way)
            rounds = [
                (int(can_wait), main),
                *((2, main._replace(occurrence=each)) for each in later),
                *(
                    (3, Target(other, point, each, way))
                    for other, times in elsewhere
                    for each in occurrences(times)
                ),
                *((number, main._replace(way=each)) for number, each in enumerate(others, 3)),
            ]
            for number, target in rounds:
                yield number + self._attempts[target], ranks[scene, can_wait], target

    def _order(self, key: tuple[str, str]) -> tuple[int, int]:
        """Sort points by their calls, and then the most frequent first."""
        return CALLS.index(key[1].split()[0]), -max(self._counts[key].values())

    def _is_scratch(self, role: str, point: str) -> bool:
        """Return whether a point is on a file that the server removes again without ever syncing it."""
        file = point.split()[1]
        return any((role, f"unlink {file} after {call}") in self._counts for call in ("create", "write"))

    def record(self, plan: FaultPlan, outcome: Outcome) -> None:
        """Take the outcome of one of the sweep's plans."""
        for scene, fault in self._scenes.of(plan):
            target, traced = _target(scene, fault), outcome.traced.get(fault.id)
            self._attempts[target] += 1
            if traced is None or (scene.role == FOLLOWING and traced.led):
                continue
            self._notes |= {traced.note} - {""}
            if not target.point:
                self._add_points(scene, traced.points)
                if not any(
                    each.variant == scene.action and each.id in outcome.refused for each in plan.faults
                ):
                    self._done.add(target)
            elif not traced.reached:
                self._results[scene.role, target.point].unreached += 1
            elif outcome.failures or not outcome.void:
                self._done.add(target)
                self._results[scene.role, target.point].tried += 1
                self._results[scene.role, target.point].failed += bool(outcome.failures)

    def _add_points(self, scene: Scene, counts: dict[str, int]) -> None:
        """Add the new points of a role. A call may lack its `after` only because the tracer came late."""
        known = [*counts, *(point for role, point in self._counts if role == scene.role)]
        for point, count in counts.items():
            key = scene.role, point
            if not any(each.startswith(f"{point} after ") for each in known):
                self._counts.setdefault(key, {})[scene] = count
                result = self._results.setdefault(
                    key, PointResult(point=point, role=scene.role, action=scene.action)
                )
                result.action = scene.action and result.action

    @property
    def results(self) -> SweepResults:
        """The points so far, and what became of each."""
        scenes = (scene for group in self._scenes.groups() for scene in group)
        return SweepResults(
            points=[each.model_copy() for each in self._results.values()],
            unlisted=[" with ".join(filter(None, each)) for each in scenes if Target(each) not in self._done],
            notes=sorted(self._notes),
        )


def occurrences(count: int) -> list[int]:
    """Return which occurrences of a point are tried. The next run may have far fewer than the listed one."""
    return list(
        range(1, count + 1) if count <= RARE else dict.fromkeys([min(count // 4, RARE), 1, count // 4])
    )


def _target(scene: Scene, fault: Drawn) -> Target:
    own, way = dict(fault.own), Way(fault.variant, fault.level)
    return Target(scene, own["point"], own["occurrence"], way) if own else Target(scene)
