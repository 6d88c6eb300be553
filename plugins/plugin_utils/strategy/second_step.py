# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Follow an action or an outage with a fault that needs what the first may have damaged. Pure.

A server can run for a long time on a broken file, or lag without anybody asking it. That shows only when it
starts again, when the action meets its own leftovers, or when the leader is gone and the server must serve.
"""

from __future__ import annotations

import random
from collections.abc import Iterator

from ...module_utils.fault_variant import FAILOVER, RESTART
from .durations import needed_ms, with_duration
from .fault_plan import LEADER, DrawnFault, FaultPlan
from .fitting import fits
from .space import Space

SECOND_STEP_SHARE = 0.75
"""The share of the plans with an action or an outage that get a second step."""


def with_second_step(space: Space, plan: FaultPlan, rng: random.Random) -> FaultPlan:
    """Return the plan with one more fault after its recovery, if it has an action or an outage."""
    first = _damaging_fault(space, plan)
    is_full = len(plan.faults) >= space.subject.search.max_faults
    if first is None or is_full or rng.random() >= SECOND_STEP_SHARE:
        return plan
    # A fault for the leader needs a leader, and a kill needs a server that has started.
    at_ms = needed_ms(plan, space)
    if space.is_outage(plan):
        at_ms += space.pace.unsettled_ms
    repeated = first._replace(at_ms=at_ms, number=len(plan.faults) + 1, burst=False)
    longer = (with_duration(plan.with_fault(step), space) for step in _steps(space, plan, repeated, rng))
    fitting = [one for one in longer if fits(one, space) and space.is_outage(one) == space.is_outage(plan)]
    return rng.choice(fitting) if fitting else plan


def _damaging_fault(space: Space, plan: FaultPlan) -> DrawnFault | None:
    """Return the fault that completes a plan's outage, or else its last action."""
    if space.is_outage(plan):
        # The operator's step runs only after the last fault.
        needs_step = space.system in space.cluster.with_recovery_step
        return None if needs_step else plan.faults[-1]
    actions = [fault for fault in plan.faults if space.choices[fault.variant].variant.is_action]
    return actions[-1] if actions else None


def _steps(space: Space, plan: FaultPlan, repeated: DrawnFault, rng: random.Random) -> Iterator[DrawnFault]:
    """Yield a repeat of the action, a restart of one of its nodes, and the removal of the leader."""
    if space.choices[repeated.variant].variant.is_action:
        yield repeated
    by_reaction = {space.choices[name].variant.measures: name for name in reversed(space.variants)}
    if name := by_reaction.get(RESTART):
        nodes = (rng.choice(repeated.nodes),) if repeated.nodes else LEADER
        if set(nodes) <= set(space.nodes_for(name)):
            yield repeated._replace(
                variant=name, level=0, nodes=nodes, for_ms=space.shortest_ms(name, plan.load)
            )
    if (name := by_reaction.get(FAILOVER)) and space.can_hit_leader(name):
        for_ms = max(space.pace.beyond_failover.min_ms, space.shortest_ms(name, plan.load))
        yield repeated._replace(variant=name, level=0, nodes=LEADER, for_ms=for_ms)
