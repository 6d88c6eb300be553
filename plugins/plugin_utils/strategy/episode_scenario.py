# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenario that an episode runs, and the timers that it may set back to their defaults. Pure."""

from __future__ import annotations

from typing import Any

from ..records.plan_criteria import LONGEST_OUTAGE
from ..scenario.search import LONGEST_EPISODE_S
from .fault_plan import FaultPlan
from .loads import workload_of
from .pace import MAX_PATIENCE_S
from .promised_faults import judges_outage
from .redeploying import with_time_limit
from .space import Space

OUTAGE_PATIENCE = 3
"""A system that must recover from an outage without a `recovery_step` gets so many times as long."""
MAX_STRETCH = 20.0
"""The greatest factor by which a plan is slowed down for the default timers."""


def scenario_of(plan: FaultPlan, seed: int, space: Space) -> dict[str, Any]:
    """Return the scenario of an episode, as a user would write it."""
    is_outage = not space.outage_refusal and space.is_outage(plan)
    conditions = [space.condition(fault, is_outage) for fault in plan.faults]
    workload = workload_of(plan, space.subject, space.cluster)
    patience_s = space.pace.patience_s
    if is_outage and space.system not in space.cluster.with_recovery_step:
        patience_s = min(OUTAGE_PATIENCE * patience_s, MAX_PATIENCE_S)
    scenario = space.subject.scenario(plan.duration_ms, workload, conditions, seed, patience_s)
    if space.promise and judges_outage(plan, space):
        criterion = {LONGEST_OUTAGE: f"{space.promise.allowed_ms / 1000:g}s"}
        scenario["success_criteria"] = scenario.get("success_criteria", {}) | criterion
    if plan.default_timers:
        changed = changed_timers(space)
        options = scenario["options"].items()
        scenario["options"] = {name: value for name, value in options if name not in changed}
    return with_time_limit(scenario, space.cluster, space.system)


def changed_timers(space: Space) -> dict[str, float]:
    """Return the options that change a duration, each with the factor from its value to its default."""
    factors = {}
    for name, given in space.subject.parsed.options.items():
        option = space.cluster.options[space.system][name]
        if option.type == "duration" and option.parse(given) != option.default:
            factors[name] = option.default / max(option.parse(given), 1)
    return factors


def stretch_of(plan: FaultPlan, space: Space) -> float:
    """Return the factor by which a plan must be slower to meet the default timers."""
    factor = max([1.0, *changed_timers(space).values()])
    return min(factor, MAX_STRETCH, 1000 * LONGEST_EPISODE_S / plan.duration_ms)
