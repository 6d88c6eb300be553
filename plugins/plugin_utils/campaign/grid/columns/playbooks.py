# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The three columns that run a twin's playbooks again under load."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterator, Sequence

from pydantic import ValidationError

from .....module_utils.fault_variant import BOOTS, ISOLATES, REDEPLOYS
from ....inputs.printable import printable
from ....judge.faults import UNSETTLED_S
from ....records.outage import FaultCost
from ....strategy.cell_id import Row
from ....strategy.fault_plan import CellFault, DrawnFault, ExtraParameters
from ....strategy.outcome import Outcome
from ....strategy.redeploying import Redeployed, grid_action
from ....strategy.space import Space
from ..cell_progress import CellProgress
from ..column import Cost, GridCell, variant_for
from ..grid_results import CellResult
from ..rows import busiest
from ..sharing.playbooks import PlaybooksOnce
from .under_load import UnderLoad

TWICE: ExtraParameters = (("twice", True),)
"""The restore of a twin boots its hosts, so only a second run shows what changes in every run."""


class _Playbooks(UnderLoad):
    """Runs the playbooks after some other faults, and shows only what the playbooks cost and change."""

    cost = Cost.PLAYBOOKS
    sharing = PlaybooksOnce()

    @abstractmethod
    def faults_before(self, space: Space) -> list[CellFault] | None:
        """Return the faults before the playbooks; None if the column does not apply."""

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield one cell for all playbooks of a twin."""
        action = grid_action(space.cluster, space.system)
        if not action or (before := self.faults_before(space)) is None:
            return
        first, *further = action["playbook"]
        row = Row(name=printable(f"{first} and {len(further)} more" if further else first, 60))
        playbooks = CellFault(variant_for(REDEPLOYS, space), tuple(space.members), () if before else TWICE)
        yield GridCell("playbook", row, self, (*before, playbooks))

    def arrange(self, faults: list[DrawnFault]) -> list[DrawnFault]:
        """Return the faults with playbooks that begin only when no earlier fault can excuse their failure."""
        *before, playbooks = faults
        settled_ms = before[-1].end_ms + round(1000 * UNSETTLED_S) if before else 0
        return [*before, playbooks._replace(at_ms=max(playbooks.at_ms, settled_ms))]

    def judge(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return the usual result, with the tasks that have changed something."""
        result = super().judge(cell, runs)
        if runs.shown and (redeployed := runs.shown.outcome.site.redeployed):
            result.facts = redeployed.model_dump(include={"changes", "changes_again"}, exclude_none=True)
        return result

    def cost_of(self, outcome: Outcome) -> FaultCost | None:
        """Return the cost of the playbooks alone, if they have run."""
        return outcome.site.redeployed.cost if outcome.site.redeployed else outcome.site.cost

    def notes_on(self, outcome: Outcome) -> list[str]:
        """Return how many tasks have changed something, unless the cell had failed before."""
        redeployed = outcome.site.redeployed
        if redeployed and redeployed.has_failed_before:
            return ["before the playbooks"]
        return [f"{len(redeployed.changes)} changed"] if redeployed and redeployed.changes else []


class Playbooks(_Playbooks):
    """Finds tasks that change something in every run, and handlers that cause an outage."""

    name = "playbooks"
    title = "unchanged"
    meaning = "the playbooks run again under load, twice"
    place = 3

    def faults_before(self, space: Space) -> list[CellFault]:
        """Return no fault."""
        return []


class PlaybooksAfterFailover(_Playbooks):
    """Finds tasks that undo an election."""

    name = "playbooks-after-failover"
    title = "after a failover"
    meaning = "the playbooks run again after one host of each tier was cut off"
    place = 8

    def faults_before(self, space: Space) -> list[CellFault] | None:
        """Return a cut in each tier with several hosts; None if no tier has several."""
        replicated = [hosts for hosts in _tiers(space) if len(hosts) > 1]
        return _on_busiest_hosts(ISOLATES, replicated, space) or None


class PlaybooksAfterReboot(_Playbooks):
    """Finds settings that do not survive a reboot."""

    name = "playbooks-after-reboot"
    title = "after a reboot"
    meaning = "the playbooks run again after one host of each tier was rebooted"
    place = 9

    def faults_before(self, space: Space) -> list[CellFault]:
        """Return a reboot in each tier."""
        return _on_busiest_hosts(BOOTS, _tiers(space), space)


def changes_in(cell: CellResult) -> Redeployed:
    """Return what the playbooks of any cell have changed."""
    try:
        return Redeployed.model_validate(cell.facts)
    except ValidationError:  # those of another column, or of a damaged shard
        return Redeployed()


def _tiers(space: Space) -> list[list[str]]:
    return [space.services.hosts(tier) for tier in space.services.targets(is_pair=False)]


def _on_busiest_hosts(part: str, tiers: Sequence[list[str]], space: Space) -> list[CellFault]:
    """Return a fault on each tier's active host, or the holder of its address, or else its first host."""
    return [CellFault(variant_for(part, space), busiest(hosts[:1], space.services)) for hosts in tiers]
