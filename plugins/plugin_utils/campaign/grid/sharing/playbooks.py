# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The playbooks run once, after the faults of all cells that run them. Pure."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from .....module_utils.fault_variant import BOOTS
from ....strategy.fault_plan import FaultPlan
from ....strategy.outcome import Outcome
from ....strategy.space import Space
from ....strategy.trial import Episode
from ..column import GridCell, Sharing, plan_of


class PlaybooksOnce(Sharing):
    """The run answers all its cells, unless a task changes something that one of its faults has undone."""

    def circle(self, cell: GridCell, space: Space) -> Hashable | None:
        """Return one circle for all, except for the reboots of a site that is known not to survive them."""
        return None if space.boots.lacks and cell.has_part(BOOTS, space) else "playbooks"

    def plan(self, cells: Sequence[GridCell], space: Space) -> FaultPlan:
        """Return the faults of the cells from left to right, and then the playbooks of the leftmost."""
        in_order = sorted(cells, key=lambda cell: cell.column.place)
        faults = [hit for cell in in_order for hit in cell.hits[:-1]]
        return plan_of(in_order[0]._replace(hits=(*faults, in_order[0].hits[-1])), space)

    def own_outcome(
        self, cell: GridCell, passed: Episode, alone: Sequence[Episode], space: Space
    ) -> Outcome | None:
        """Return the outcome if each change also comes without a fault: in a second run, or after a reset."""
        redeployed = passed.outcome.site.redeployed
        if redeployed is None or redeployed.changes is None:
            return None
        without_fault = set(redeployed.changes_again or ())
        for run in alone:
            if len(run.plan.faults) == 1 and run.outcome.site.redeployed:
                without_fault.update(run.outcome.site.redeployed.changes or ())
        return passed.outcome if without_fault.issuperset(redeployed.changes) else None
