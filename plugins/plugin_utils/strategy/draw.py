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

from .fault_plan import LEADER, Drawn, FaultPlan
from .space import BEFORE_MS, Space

SHORTEST_GAP_MS = 5
# Attempts to find a place for one fault.
TRIES = 12
# The share of the faults that are aimed at the leader, and of those that hit the previous fault's node again.
AT_LEADER, AT_SAME_NODE = 0.6, 0.15
# After the edge of a fault there may be no leader for this share of the episode, which would make it void.
UNSETTLED_SHARE = 0.3


def draw_plan(space: Space, seed: int, only: str = "") -> FaultPlan:
    """Return a plan with at least one fault; with `only`, it has just one, of that variant."""
    dice = random.Random(seed)
    for _round in range(100):
        plan = FaultPlan(dice.choices(list(space.durations_ms), list(space.durations_ms.values()))[0])
        names = [
            name
            for name, choice in space.choices.items()
            if (name == only if only else dice.random() < choice.variant.chance)
            and space.shortest_ms(name) <= space.longest_ms(name, plan.duration_ms)
        ]
        count = 1 if only else max(dice.randint(1, space.subject.search.max_faults) for _die in range(2))
        for _fault in range(count if names else 0):
            name = dice.choice(names)
            longer = [plan.with_fault(_draw_fault(space, plan, name, dice)) for _try in range(TRIES)]
            plan = next(filter(space.fits, longer), plan)
        if plan.faults:
            return _aimed_by_role(space, plan, dice)
    return space.sample(only or dice.choice(list(space.choices)))  # there is hardly room for any other


def _draw_fault(space: Space, plan: FaultPlan, name: str, dice: random.Random) -> Drawn:
    for_ms = _log_uniform(dice, space.shortest_ms(name), space.longest_ms(name, plan.duration_ms))
    nodes = tuple(sorted(dice.sample(space.members, space.choices[name].variant.count(len(space.members)))))
    gap_ms = _log_uniform(dice, SHORTEST_GAP_MS, plan.duration_ms // 3)
    at_ms = BEFORE_MS + gap_ms
    if plan.faults:
        last = plan.faults[-1]
        during_ms, anywhere_ms = dice.randint(last.at_ms, last.end_ms), dice.randrange(plan.duration_ms)
        starts_ms = [last.end_ms + gap_ms, last.end_ms - gap_ms, last.at_ms + gap_ms, during_ms, anywhere_ms]
        at_ms = dice.choices(starts_ms, [4, 2, 1, 1, 1])[0]
        if len(last.nodes) == len(nodes) and dice.random() < AT_SAME_NODE:
            nodes = last.nodes
    return Drawn(at_ms, for_ms, name, dice.randint(0, space.strongest(name)), nodes, len(plan.faults) + 1)


def _aimed_by_role(space: Space, plan: FaultPlan, dice: random.Random) -> FaultPlan:
    """Return the plan with some of the faults that start in a calm moment aimed at the leader."""
    faults = plan.faults
    for place, fault in enumerate(faults):
        edges_ms = (edge_ms for other in faults[:place] for edge_ms in (other.at_ms, other.end_ms))
        calm = not any(
            0 <= fault.at_ms - edge_ms < UNSETTLED_SHARE * plan.duration_ms for edge_ms in edges_ms
        )
        if calm and space.can_hit_leader(fault.variant) and dice.random() < AT_LEADER:
            aimed = plan.with_fault(fault._replace(nodes=LEADER))
            plan = aimed if space.fits(aimed) else plan
    return plan


def _log_uniform(dice: random.Random, least: int, most: int) -> int:
    return round(math.exp(dice.uniform(math.log(least), math.log(most))))
