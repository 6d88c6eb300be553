# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The column without a fault. Its run maps the site, and shows what fails anyway."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ....judge.disturbed import AFTERMATH_S
from ....records.run_options import RunOptions
from ....strategy.cell_id import ALL_HOSTS, NO_FAULT
from ....strategy.fault_plan import FaultPlan
from ....strategy.space import Space
from ....strategy.trial import Trial
from ..cell_progress import CellProgress, CellRun
from ..column import Cost, GridCell, Prior
from .under_load import UnderLoad

CALM_S = 60.0
CALM_PLAN = FaultPlan(round(1000 * (AFTERMATH_S + CALM_S)), ())


class NoFault(UnderLoad):
    """Runs only the load."""

    name = NO_FAULT
    title = "no fault"
    meaning = "only the load runs"
    place = 0
    cost = Cost.LONG

    def cells(self, space: Space) -> Iterator[GridCell]:
        """Yield one cell for the whole site."""
        yield GridCell("site", ALL_HOSTS, self, hits=(), is_needed=True)

    def prior(self, cell: GridCell, space: Space) -> Prior:
        """Return the first place, as all other cells wait for its map."""
        return Prior.NO_FAULT


def calm_run(without_fault: CellProgress, all_cells: Iterable[CellProgress]) -> CellRun | None:
    """Return a long run without a fault, which shows whether a server that has exited does so anyway.

    Nearly all of a grid's time lies just after a fault or a boot, which may explain an exit with an error. So
    a server that exits every minute would pass each cell.
    """
    has_run = any(episode.plan == CALM_PLAN for episode in without_fault.judged)
    if has_run or without_fault.failed or not without_fault.has_tries_left:
        return None
    outcomes = (episode.outcome for cell in all_cells for episode in cell.judged)
    # The exits of a unit that cannot boot are a finding already.
    if not any(one.site.has_tolerated_errors and not (one.site.helped and one.failures) for one in outcomes):
        return None
    # After a reset, nothing that an earlier fault has left behind can be the cause.
    return CellRun(Trial("recheck", CALM_PLAN), RunOptions(is_cell=True, needs_reset=True))
