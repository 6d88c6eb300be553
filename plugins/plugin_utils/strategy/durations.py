# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How long a plan must last, so that the system can recover from its faults. Pure."""

from __future__ import annotations

from ...module_utils.fault import POWER
from ...module_utils.fault_variant import FAILOVER
from ..plan.faults import BOOT_S
from .fault_plan import DrawnFault, FaultPlan
from .promised_faults import has_promised_faults
from .space import SHORT_MS, Space


def sample_plan(name: str, space: Space) -> FaultPlan:
    """Return a plan with one short fault of a variant."""
    return with_duration(FaultPlan(0, (space.sample_fault(name),)), space)


def with_duration(plan: FaultPlan, space: Space) -> FaultPlan:
    """Return the plan with the duration that its faults and the recovery need."""
    return plan._replace(duration_ms=space.pace.episode_ms or needed_ms(plan, space))


def needed_ms(plan: FaultPlan, space: Space) -> int:
    """Return the time until the system can have recovered from all faults of a plan."""
    recovered_ms = max((_recovered_ms(fault, space) for fault in plan.faults), default=0)
    rounded_up_ms = round(recovered_ms + space.pace.after_ms + 50, -2)
    if space.promise and plan.faults and has_promised_faults(plan, space):
        rounded_up_ms = max(rounded_up_ms, plan.end_ms + space.promise.after_ms)
    return max(SHORT_MS, rounded_up_ms)


def over_ms(fault: DrawnFault, space: Space) -> int:
    """Return when a fault has ended, and the nodes that it switched off have booted."""
    if POWER in space.choices[fault.variant].kind.disables:
        return fault.end_ms + round(1000 * BOOT_S)
    return fault.end_ms


def _recovered_ms(fault: DrawnFault, space: Space) -> int:
    """Return when a fault is over, and the servers that it ended have started again."""
    only_holds_up = space.choices[fault.variant].variant.measures == FAILOVER
    if space.takes_down(fault.variant) and not only_holds_up:
        return over_ms(fault, space) + space.pace.restart_ms
    return over_ms(fault, space)
