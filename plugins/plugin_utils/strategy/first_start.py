# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Whether a power cut may lose what the servers left unsynced at their first start. Pure.

That is possible only right after a reset. Such a loss tends to break the whole system, and then hides what
the cut has lost of the load. So the two are tried apart, and a plan says which one it means.
"""

from __future__ import annotations

from ...module_utils.fault_variant import Cell
from .fault_plan import DrawnFault, ExtraParameters, FaultPlan
from .space import Space

SYNC_FIRST = ("sync_first", True)


def is_power_cut(fault: DrawnFault, space: Space) -> bool:
    """Return whether a fault loses unsynced writes."""
    return bool(space.parameters(fault).get("lose_unsynced"))


def risks_first_start(plan: FaultPlan, space: Space) -> bool:
    """Return whether a plan, run after a reset, can lose what the first start has written."""
    cuts = [fault for fault in plan.faults if is_power_cut(fault, space)]
    return bool(cuts) and not any(SYNC_FIRST in space.parameters(cut).items() for cut in cuts)


def synced_first(plan: FaultPlan, space: Space) -> FaultPlan:
    """Return a plan whose power cuts lose only the writes of its own run, as they do within a chain."""
    return _with_parameters(plan, (SYNC_FIRST,), space)


def without_sync(plan: FaultPlan, space: Space) -> FaultPlan:
    """Return a plan whose power cuts can also lose what the first start has written."""
    return _with_parameters(plan, (), space)


def _with_parameters(plan: FaultPlan, parameters: ExtraParameters, space: Space) -> FaultPlan:
    def has_a_choice(fault: DrawnFault) -> bool:
        """The cut of a cell always syncs first, and its cell is known by its parameters."""
        return is_power_cut(fault, space) and not isinstance(space.choices[fault.variant].variant, Cell)

    return plan.having(
        fault._replace(extra_parameters=parameters) if has_a_choice(fault) else fault for fault in plan.faults
    )
