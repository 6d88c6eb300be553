# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that fills the grid in `testbed grid`. Pure."""

from __future__ import annotations

from typing import NamedTuple

from ...records.run_options import RunOptions
from ..grid.cell_progress import MAX_VOID_RUNS
from ..grid.cells import cells_of, plan_of
from ..grid.columns.column import GridCell
from ..grid.full_measure import next_measuring_run
from ..grid.grid_results import CellResult
from ..grid.repeats import CellRun
from ..trial import Trial
from .cells import Cells, needs_reset
from .stage import Slot


class _Rank(NamedTuple):
    stops_other_labs: bool
    is_without_playbooks: bool
    suits_another_lab: bool
    can_wait: bool
    is_optional: bool
    is_short: bool
    void_runs: int


class GridCells(Cells):
    """Measures every cell in full, in an order that ends soonest.

    The playbook cells begin at once, as they are long and run one at a time. A lab that is reset anyway gets
    the other runs that need a reset. The longer cells of each group go first, so that none is left alone at
    the end. A run that stops the other labs comes last.
    """

    def _may_run(self, slot: Slot) -> bool:
        has_ended_a_run = bool(self._budget.spent_s)
        return has_ended_a_run or not slot.running

    def _rank(self, cell: GridCell, slot: Slot) -> _Rank:
        has_resets = self._space.profile.resets_system
        progress = self._progress_of(cell)
        return _Rank(
            stops_other_labs=progress.suspect is not None,
            is_without_playbooks=has_resets and not cell.column.runs_playbooks,
            suits_another_lab=has_resets and needs_reset(cell, self._next_run(cell)) != slot.needs_reset,
            can_wait=not self._has_just_failed(cell),
            is_optional=not cell.is_needed,
            is_short=not cell.column.is_long,
            void_runs=len(progress.void),
        )

    def _wanted_run(self, cell: GridCell) -> CellRun | None:
        run = next_measuring_run(cell, self._progress_of(cell), self._space)
        if run is None and not cell.hits and self._wants_a_reset():  # the cheapest cell brings that reset
            return CellRun(Trial("recheck", plan_of(cell, self._space)), RunOptions(needs_reset=True))
        return run

    def _wants_a_reset(self) -> bool:
        runs = len(self._without_fault.judged) + len(self._without_fault.void)
        if runs > MAX_VOID_RUNS:
            return False
        return any(cell.column.wants_a_reset(self._space) for cell in cells_of(self._space))

    def _result(self, cell: GridCell) -> CellResult:
        result = super()._result(cell)
        cell.column.complete(result, self._space)
        return result
