# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenes in which a sweep traces a server, and their plans. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ...module_utils.fault import POWER
from ...module_utils.fault_variant import BEFORE_POWER_CUT, LISTS, RESTART
from .fault_plan import LEADER, USUAL, Drawn, FaultPlan, Own
from .loads import BURST_MS, writing_load
from .space import Space

LEADING, FOLLOWING, SERVING, RESTARTING, CATCHING_UP = ROLES = (
    "leader",
    "follower",
    "server",
    "restarting",
    "catching up",
)
"""A `server` is the only one, or one of a system without a leader."""
# Milliseconds of load before the first scene, of tracing the load alone, and between two steps.
LEAD_MS, WINDOW_MS, GAP_MS = 1000, 2500, 400
# A traced server takes so many times as long to start.
SLOWDOWN = 3
# Milliseconds in which a node's evidence reaches its disk.
SYNCED_MS = 2500


class Scene(NamedTuple):
    """The role of the traced node, and the variant of the action that runs on it, if any."""

    role: str
    action: str = ""


class Way(NamedTuple):
    """What is done at a point."""

    variant: str
    level: int = 0


class Scenes:
    """The scenes that the variants of a space allow."""

    def __init__(self, space: Space):
        self._space, endpoints = space, space.cluster.endpoints(space.subject.parsed.system)
        self._servers = [name for name in space.members if name in endpoints] or space.members
        variants = [space.choices[name].variant for name in space.variants]
        self._actions = [
            each.name for each in variants if each.is_action and space.fits_any_server(each.name)
        ]
        self._kill = next((each.name for each in variants if each.measures == RESTART), "")
        cuts = (each for each in variants if POWER in space.choices[each.name].kind.disables)
        self._cut = next((each.name for each in cuts if not each.is_outage), "")
        swept = [each.variant for each in space.choices.values() if each.variant.in_sweep]
        self.listing = Way(next((each.name for each in swept if each.in_sweep == LISTS), ""))
        self._acting = [each for each in swept if each.in_sweep != LISTS]
        self._has_roles = space.has_leader and len(self._servers) > 1

    def groups(self) -> Iterator[tuple[Scene, ...]]:
        """Yield the scenes whose points are listed in one episode."""
        if not (self.listing.variant and self._acting):
            return
        quiet = [name for name in self._actions if not self._space.takes_down(name)]
        for role in (LEADING, FOLLOWING) if self._has_roles else (SERVING,):
            yield Scene(role), *(Scene(role, name) for name in quiet)
        if self._kill:
            yield (Scene(RESTARTING),)
        yield from ((Scene(RESTARTING, name),) for name in self._actions if name not in quiet)
        if self._kill and len(self._servers) > 1:  # last, as its burst would change the rest of a chain
            yield (Scene(CATCHING_UP),)

    def ways(self, scene: Scene) -> list[Way]:
        """Return what can be done at a scene's points. A power cut needs a node's name, and a calm node."""
        can_cut = self._cut and scene.role in (FOLLOWING, SERVING)
        variants = (each for each in self._acting if can_cut or each.in_sweep != BEFORE_POWER_CUT)
        return [Way(each.name, level) for each in variants for level in range(len(each.levels))]

    def plan(self, scenes: Sequence[Scene], way: Way, own: Own = (), attempt: int = 0) -> FaultPlan:
        """Return the plan of some scenes in turn; each attempt has another node, and more time."""
        space, node = self._space, self._servers[-1 - attempt % len(self._servers)]
        faults, at_ms = list[Drawn](), space.pace.before_ms + LEAD_MS
        for scene in scenes:
            nodes = LEADER if scene.role == LEADING else (node,)
            faults += self._faults(scene, Drawn(at_ms, WINDOW_MS, *way, nodes, 0, own=own), 1 + attempt / 2)
            at_ms = max(each.end_ms for each in faults) + GAP_MS
        plan = FaultPlan(0, tuple(each._replace(number=n) for n, each in enumerate(sorted(faults), 1)))
        load = writing_load(space.subject) if scenes[0].role == CATCHING_UP else USUAL
        return plan._replace(duration_ms=space.needed_ms(plan), load=load)

    def _faults(self, scene: Scene, point: Drawn, stretch: float) -> Iterator[Drawn]:
        space, other = self._space, point._replace(level=0, own=())
        starts = scene.role in (RESTARTING, CATCHING_UP)
        start_ms = round(stretch * (WINDOW_MS + SLOWDOWN * space.pace.restart_ms)) * starts
        if scene.action:
            count = space.choices[scene.action].variant.count(len(space.members))
            for_ms = round(stretch * space.shortest_ms(scene.action) / count)
            yield other._replace(variant=scene.action, for_ms=for_ms).moved(GAP_MS)
            point = point._replace(for_ms=for_ms + 2 * GAP_MS + start_ms)
        elif starts:
            is_long = scene.role == CATCHING_UP
            for_ms = self._down_ms + BURST_MS * is_long
            yield other._replace(
                variant=self._kill, for_ms=for_ms, burst=is_long and space.subject.draws_load
            )
            point = point._replace(for_ms=GAP_MS + start_ms + 2 * WINDOW_MS * is_long).moved(for_ms - GAP_MS)
        if space.choices[point.variant].variant.in_sweep == BEFORE_POWER_CUT:
            at_ms = point.end_ms + SYNCED_MS
            yield other._replace(variant=self._cut, at_ms=at_ms, for_ms=space.shortest_ms(self._cut))
            point = point._replace(for_ms=point.for_ms + SYNCED_MS + space.shortest_ms(self._cut))
        yield point

    @property
    def _down_ms(self) -> int:
        return max(2 * GAP_MS, self._space.shortest_ms(self._kill))

    def of(self, plan: FaultPlan) -> Iterator[tuple[Scene, Drawn]]:
        """Yield each scene of one of these plans, with its crash point."""
        for point in filter(self._space.is_swept, plan.faults):
            role = (LEADING if point.nodes == LEADER else FOLLOWING) if self._has_roles else SERVING
            scene = Scene(role)
            for other in (each for each in plan.faults if point.at_ms < each.end_ms < point.end_ms):
                if other.variant == self._kill:
                    scene = Scene(CATCHING_UP if other.for_ms > self._down_ms else RESTARTING)
                else:
                    scene = Scene(
                        RESTARTING if self._space.takes_down(other.variant) else role, other.variant
                    )
            yield scene, point
