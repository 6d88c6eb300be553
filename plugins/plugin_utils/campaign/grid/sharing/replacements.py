# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The first hosts of several tiers get new disks together, so that the playbooks run only once. Pure."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from ....plan.rehearsals import needs_only_playbooks
from ....strategy.fault_plan import FaultPlan
from ....strategy.outcome import Outcome
from ....strategy.space import Space
from ....strategy.trial import Episode
from ..cell_progress import was_too_long
from ..column import GridCell, Sharing, plan_of


class ReplacedTogether(Sharing):
    """Each host keeps its old peers, so these still show what a new host does to the old ones."""

    def circle(self, cell: GridCell, space: Space) -> Hashable | None:
        """Return one circle for all hosts that have peers, and no steps of their own."""
        return "with peers" if needs_only_playbooks(_host(cell), space.system, space.cluster) else None

    def are_independent(self, cell: GridCell, other: GridCell, space: Space) -> bool:
        """Return whether no unit has both hosts as peers, which might then lose their majority."""
        return not any({_host(cell), _host(other)} <= set(group.nodes) for group in space.services.groups)

    def plan(self, cells: Sequence[GridCell], space: Space) -> FaultPlan:
        """Return the plan of one replacement, with all their hosts."""
        plan = plan_of(cells[0], space)
        return plan.having(fault._replace(nodes=tuple(map(_host, cells))) for fault in plan.faults)

    def own_outcome(
        self, cell: GridCell, passed: Episode, alone: Sequence[Episode], space: Space
    ) -> Outcome | None:
        """Return the outcome if all hosts have rejoined, with an outage that one alone would be allowed."""
        site = passed.outcome.site
        has_rejoined = site.rehearsed is not None and site.rehearsed.is_checked
        is_measured = site.cost is not None and not (site.cost.during and site.cost.during.is_cut_short)
        return passed.outcome if has_rejoined and is_measured and not was_too_long(passed, space) else None


def _host(cell: GridCell) -> str:
    return cell.hits[0].nodes[0]
