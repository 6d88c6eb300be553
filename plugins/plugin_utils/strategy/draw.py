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
from collections.abc import Sequence
from itertools import permutations

from .durations import sample_plan, with_duration
from .fault_plan import LEADER, DrawnFault, FaultPlan, Load
from .fitting import fits
from .loads import draw_load, within_bytes
from .pace import AFTER_MS, Band
from .second_step import with_second_step
from .space import Space

MIN_GAP_MS = 5
TRIES_PER_PLAN = 100
TRIES_PER_FAULT = 12
AT_LEADER_SHARE = 0.6
"""The share of the faults that are aimed at the leader, where that is possible."""
AT_SAME_NODE_SHARE = 0.15
"""The share of the faults that hit the nodes of the previous one again."""
ADDING_UP_SHARE = 0.15
"""The share of the plans in which single faults may add up to an outage."""
BURST_SHARE = 0.15
"""The share of the plans with a burst of load."""
WINDOW_FACTOR = 1.5
"""The faults of a plan end within this many times its longest one."""
MIN_WINDOW_MS = 2500
CONTENDED_MS = 6000
"""Users who contend for keys need no faults to show a bug, so they get this time without any."""
MAX_CONTENDED_FAULTS = 2


def draw_plan(space: Space, seed: int, only: str = "", among: Sequence[str] = ()) -> FaultPlan:
    """Return a plan with at least one fault; with `only`, it has just one, of that variant.

    `among` takes the place of the random subset of the variants.
    """
    rng = random.Random(seed)
    for _try in range(TRIES_PER_PLAN):
        if only:
            names = [name for name in space.variants if name == only]
            count = 1
        else:
            names = list(among) or _draw_subset(space, rng)
            count = _draw_fault_count(space, rng)
        load = draw_load(space.subject, space.cluster, rng)
        names = [name for name in names if space.shortest_ms(name, load) <= space.longest_ms(name)]
        if not names:
            continue
        plan = _PlanDrawer(space, rng, names, load).draw(count)
        if plan.faults:
            plan = _aim_at_leader(space, with_duration(plan, space), rng)
            plan = _add_burst(space, plan, rng)
            if not only:
                plan = with_second_step(space, plan, rng)
            return within_bytes(plan, space.subject)
    # There is hardly room for any other plan.
    return sample_plan(only or rng.choice(among or space.variants), space)


def _draw_subset(space: Space, rng: random.Random) -> list[str]:
    return [name for name in space.variants if rng.random() < space.choices[name].variant.chance]


def _draw_fault_count(space: Space, rng: random.Random) -> int:
    """Return the greater of two draws, so that long plans are more common than short ones."""
    max_faults = space.subject.search.max_faults
    return max(rng.randint(1, max_faults), rng.randint(1, max_faults))


class _PlanDrawer:
    """Draws the faults of one plan, from some variants and under one load.

    It first draws a band of lengths, which decides the window in which all faults lie. The first fault has a
    length from that band; the others may be shorter. A fault for which no place is found is dropped.
    """

    def __init__(self, space: Space, rng: random.Random, names: list[str], load: Load):
        self._space = space
        self._rng = rng
        self._names = names
        self._load = load
        pace = space.pace
        bands = pace.bands[:1] if load.users else pace.bands
        (self._band,) = rng.choices(bands, [band.share for band in bands])
        self._bands_up_to_own = bands[: bands.index(self._band) + 1]
        self._from_ms = pace.before_ms
        if load.users and not pace.episode_ms:
            self._from_ms += CONTENDED_MS
        longest_ms = max(self._band.max_ms, *(space.shortest_ms(name, load) for name in names))
        window_ms = max(MIN_WINDOW_MS, round(WINDOW_FACTOR * longest_ms))
        self._duration_ms = pace.episode_ms or self._from_ms + window_ms + AFTER_MS
        self._may_add_up = rng.random() < ADDING_UP_SHARE

    def draw(self, count: int) -> FaultPlan:
        """Return a plan with up to so many faults."""
        if self._load.users:
            count = min(count, MAX_CONTENDED_FAULTS)
        plan = FaultPlan(self._duration_ms, load=self._load)
        for _fault in range(count):
            plan = self._add_fault(plan)
        return plan

    def _add_fault(self, plan: FaultPlan) -> FaultPlan:
        """Return the plan with one more fault, or unchanged if no place was found for it."""
        name = self._rng.choice(self._names)
        any_band = self._rng.choice(self._bands_up_to_own)
        band = any_band if plan.faults else self._band
        for _try in range(TRIES_PER_FAULT):
            longer = plan.with_fault(self._draw_fault(plan, name, band))
            if self._is_useful(longer):
                return longer
        return plan

    def _is_useful(self, plan: FaultPlan) -> bool:
        """Return whether a plan fits, repeats no active fault, and starts none once its outage has begun."""
        space = self._space
        faults = plan.faults
        if faults[0].at_ms < self._from_ms:
            return False
        if any(_repeats(space, one, other) for one, other in permutations(faults, 2)):
            return False
        if not fits(plan, space):
            return False
        ends_with_outage_fault = space.choices[faults[-1].variant].variant.is_outage
        if self._may_add_up or len(faults) == 1 or ends_with_outage_fault:
            return not space.is_outage(plan.having(faults[:-1]))
        return not space.is_outage(plan)

    def _draw_fault(self, plan: FaultPlan, name: str, band: Band) -> DrawnFault:
        space = self._space
        rng = self._rng
        variant = space.choices[name].variant
        for_ms = self._draw_length_ms(name, band)
        nodes = tuple(sorted(rng.sample(space.nodes_for(name), variant.count(len(space.members)))))
        at_ms = self._draw_start_ms(plan)
        if plan.faults:
            previous = plan.faults[-1].nodes
            hits_again = len(previous) == len(nodes) and rng.random() < AT_SAME_NODE_SHARE
            if hits_again and set(previous) <= set(space.nodes_for(name)):
                nodes = previous
        if variant.is_pair and space.services.connections:
            nodes = rng.choice(space.services.connections)
        level = rng.randint(0, space.strongest(name))
        return DrawnFault(at_ms, for_ms, name, level, nodes, number=len(plan.faults) + 1)

    def _draw_length_ms(self, name: str, band: Band) -> int:
        """Return a length from a band, as far as the variant allows."""
        longest_ms = self._space.longest_ms(name)
        min_ms = min(max(band.min_ms, self._space.shortest_ms(name, self._load)), longest_ms)
        max_ms = max(min_ms, min(band.max_ms, longest_ms))
        return _log_uniform(self._rng, min_ms, max_ms)

    def _draw_start_ms(self, plan: FaultPlan) -> int:
        """Return the start of a further fault: mostly near an edge of the last one."""
        rng = self._rng
        gap_ms = _log_uniform(rng, MIN_GAP_MS, (self._duration_ms - self._from_ms) // 3)
        if not plan.faults:
            return self._from_ms + min(gap_ms, MIN_WINDOW_MS)
        last = plan.faults[-1]
        weighted_starts = [
            (last.end_ms + gap_ms, 4),
            (last.end_ms - gap_ms, 2),
            (last.at_ms + gap_ms, 1),
            (rng.randint(last.at_ms, last.end_ms), 1),
            (rng.randrange(plan.duration_ms), 1),
        ]
        starts_ms = [start_ms for start_ms, _weight in weighted_starts]
        weights = [weight for _start_ms, weight in weighted_starts]
        return rng.choices(starts_ms, weights)[0]


def _repeats(space: Space, active: DrawnFault, other: DrawnFault) -> bool:
    """Return whether a fault starts while one of its type is active on the same nodes, and adds nothing."""
    has_same_type = space.choices[active.variant].type == space.choices[other.variant].type
    starts_during = active.at_ms <= other.at_ms < active.end_ms
    adds_nothing = active.variant == other.variant or other.end_ms <= active.end_ms
    return has_same_type and active.nodes == other.nodes and starts_during and adds_nothing


def _aim_at_leader(space: Space, plan: FaultPlan, rng: random.Random) -> FaultPlan:
    """Return the plan with some of the faults that start in a calm moment aimed at the leader."""
    faults = plan.faults
    for place, fault in enumerate(faults):
        is_calm = all(fault.at_ms >= earlier.end_ms + space.pace.unsettled_ms for earlier in faults[:place])
        if is_calm and space.can_hit_leader(fault.variant) and rng.random() < AT_LEADER_SHARE:
            aimed = plan.with_fault(fault._replace(nodes=LEADER))
            if fits(aimed, space) and space.is_outage(aimed) == space.is_outage(plan):
                plan = aimed
    return plan


def _add_burst(space: Space, plan: FaultPlan, rng: random.Random) -> FaultPlan:
    """Now and then, return the plan with a burst of load during the longest absence of one node."""
    absences = [fault for fault in plan.faults if space.choices[fault.variant].variant.measures]
    has_plain_load = space.subject.draws_load and not plan.load.users and not plan.load.value_size
    if absences and has_plain_load and len(space.members) > 1 and rng.random() < BURST_SHARE:
        longest = max(absences, key=lambda fault: fault.for_ms)
        return plan.with_fault(longest._replace(burst=True))
    return plan


def _log_uniform(rng: random.Random, low: int, high: int) -> int:
    return round(math.exp(rng.uniform(math.log(low), math.log(high))))
