# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Draw the plan of an episode from a seed. Pure.

Each round draws from its own random subset of the variants (swarm testing): with all of them at once, a long
series of one kind would be rare. Most faults start a random gap away from an edge of the previous one,
because bugs live in the time that a system needs to react.
"""

from __future__ import annotations

import math
import random
from itertools import permutations

from .fault_plan import LEADER, Drawn, FaultPlan, Load
from .loads import draw_load, within_bytes
from .pace import AFTER_MS, Band
from .space import Space

SHORTEST_GAP_MS = 5
# Attempts to find a place for one fault.
TRIES = 12
# The share of the faults that are aimed at the leader, and of those that hit the previous fault's node again.
AT_LEADER, AT_SAME_NODE = 0.6, 0.15
# The share of the plans in which single faults may add up to an outage, and of those with a burst of load.
ADDING_UP, WITH_BURST = 0.15, 0.15
# The faults of a plan end within this many times its longest one, but have at least so many milliseconds.
WINDOW, LEAST_WINDOW_MS = 1.5, 2500
# Users who contend for keys need no faults to show a bug: they get time without any, and then only a few.
CONTENDED_MS, CONTENDED_FAULTS = 6000, 2


def draw_plan(space: Space, seed: int, only: str = "") -> FaultPlan:
    """Return a plan with at least one fault; with `only`, it has just one, of that variant."""
    dice = random.Random(seed)
    for _round in range(100):
        names = [
            name
            for name in space.variants
            if (name == only if only else dice.random() < space.choices[name].variant.chance)
        ]
        count = 1 if only else max(dice.randint(1, space.subject.search.max_faults) for _die in range(2))
        load = draw_load(space.subject, space.cluster, dice)
        names = [name for name in names if space.shortest_ms(name, load) <= space.longest_ms(name)]
        if names and (plan := _Round(space, dice, names, load).draw(count)).faults:
            plan = _with_burst(space, _aimed_by_role(space, space.ended(plan), dice), dice)
            return within_bytes(plan, space.subject)
    return space.sample(only or dice.choice(space.variants))  # there is hardly room for any other


class _Round:
    """The limits of one plan. Its first fault has a length from its band; the others may be shorter."""

    def __init__(self, space: Space, dice: random.Random, names: list[str], load: Load):
        self._space, self._dice, self._names, self._load, pace = space, dice, names, load, space.pace
        bands = pace.bands[:1] if load.users else pace.bands
        (self._band,) = dice.choices(bands, [each.share for each in bands])
        self._shorter = bands[: bands.index(self._band) + 1]
        self._from_ms = pace.before_ms + CONTENDED_MS * bool(load.users and not pace.episode_ms)
        longest_ms = max(self._band.most_ms, *(space.shortest_ms(name, load) for name in names))
        window_ms = max(LEAST_WINDOW_MS, round(WINDOW * longest_ms))
        self._duration_ms = pace.episode_ms or self._from_ms + window_ms + AFTER_MS
        self._may_add_up = dice.random() < ADDING_UP

    def draw(self, count: int) -> FaultPlan:
        """Return a plan with up to so many faults."""
        plan = FaultPlan(self._duration_ms, load=self._load)
        for _fault in range(min(count, CONTENDED_FAULTS) if self._load.users else count):
            name, band = self._dice.choice(self._names), self._dice.choice(self._shorter)
            faults = (self._fault(plan, name, band if plan.faults else self._band) for _try in range(TRIES))
            plan = next(filter(self._is_useful, map(plan.with_fault, faults)), plan)
        return plan

    def _is_useful(self, plan: FaultPlan) -> bool:
        """Whether a plan fits, repeats no active fault, and starts none once its outage has begun."""
        space, faults = self._space, plan.faults
        may_end_in_outage = (
            self._may_add_up or len(faults) == 1 or space.choices[faults[-1].variant].variant.is_outage
        )
        return (
            faults[0].at_ms >= self._from_ms
            and not any(_repeats(space, one, other) for one, other in permutations(faults, 2))
            and space.fits(plan)
            and not space.is_outage(plan.having(faults[:-1]) if may_end_in_outage else plan)
        )

    def _fault(self, plan: FaultPlan, name: str, band: Band) -> Drawn:
        space, dice, room_ms = self._space, self._dice, self._duration_ms - self._from_ms
        least_ms = min(max(band.least_ms, space.shortest_ms(name, self._load)), space.longest_ms(name))
        for_ms = _log_uniform(dice, least_ms, max(least_ms, min(band.most_ms, space.longest_ms(name))))
        nodes = tuple(
            sorted(dice.sample(space.nodes_for(name), space.choices[name].variant.count(len(space.members))))
        )
        gap_ms = _log_uniform(dice, SHORTEST_GAP_MS, room_ms // 3)
        at_ms = self._from_ms + min(gap_ms, LEAST_WINDOW_MS)
        if plan.faults:
            last = plan.faults[-1]
            during_ms, anywhere_ms = dice.randint(last.at_ms, last.end_ms), dice.randrange(plan.duration_ms)
            starts_ms = [
                last.end_ms + gap_ms,
                last.end_ms - gap_ms,
                last.at_ms + gap_ms,
                during_ms,
                anywhere_ms,
            ]
            at_ms = dice.choices(starts_ms, [4, 2, 1, 1, 1])[0]
            if len(last.nodes) == len(nodes) and dice.random() < AT_SAME_NODE:
                nodes = last.nodes if set(last.nodes) <= set(space.nodes_for(name)) else nodes
        if space.choices[name].variant.is_pair and space.services.connections:
            nodes = dice.choice(space.services.connections)
        return Drawn(at_ms, for_ms, name, dice.randint(0, space.strongest(name)), nodes, len(plan.faults) + 1)


def _repeats(space: Space, active: Drawn, other: Drawn) -> bool:
    """Whether a fault starts while one of its type is active on the same nodes, and adds nothing new."""
    is_alike = space.choices[active.variant].type == space.choices[other.variant].type
    is_covered = active.variant == other.variant or other.end_ms <= active.end_ms
    return (
        is_alike
        and is_covered
        and active.nodes == other.nodes
        and active.at_ms <= other.at_ms < active.end_ms
    )


def _aimed_by_role(space: Space, plan: FaultPlan, dice: random.Random) -> FaultPlan:
    """Return the plan with some of the faults that start in a calm moment aimed at the leader."""
    faults = plan.faults
    for place, fault in enumerate(faults):
        is_calm = all(fault.at_ms >= other.end_ms + space.pace.unsettled_ms for other in faults[:place])
        if is_calm and space.can_hit_leader(fault.variant) and dice.random() < AT_LEADER:
            aimed = plan.with_fault(fault._replace(nodes=LEADER))
            plan = aimed if space.fits(aimed) and space.is_outage(aimed) == space.is_outage(plan) else plan
    return plan


def _with_burst(space: Space, plan: FaultPlan, dice: random.Random) -> FaultPlan:
    """Now and then, return the plan with a burst of load during the longest absence of one node."""
    away = [each for each in plan.faults if space.choices[each.variant].variant.measures]
    is_plain = space.subject.draws_load and not (plan.load.users or plan.load.value_size)
    if away and is_plain and len(space.members) > 1 and dice.random() < WITH_BURST:
        return plan.with_fault(max(away, key=lambda each: each.for_ms)._replace(burst=True))
    return plan


def _log_uniform(dice: random.Random, least: int, most: int) -> int:
    return round(math.exp(dice.uniform(math.log(least), math.log(most))))
