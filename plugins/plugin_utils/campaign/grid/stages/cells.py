# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the stages that fill a grid have in common, in `testbed grid` and in a search. Pure."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Sequence

from ....plan.promises import promises_of
from ....records.spelling import column_in_files
from ....strategy.budget import Budget
from ....strategy.cell_id import CellId
from ....strategy.fault_plan import FaultPlan
from ....strategy.limits import MAX_CELLS
from ....strategy.space import Space
from ....strategy.stages.stage import Slot
from ....strategy.trial import Episode, Trial
from ..cell_progress import CellProgress, CellRun, belongs_to
from ..cells import CellKey, cells_of, key_of
from ..column import GridCell, plan_of
from ..grid_results import CellResult, CellState, GridResults, worst_of
from ..load_reach import is_shallow, reach_sentences, unreached_groups


class Cells(ABC):
    """Tries each cell once, and each failed one again from a reset.

    An inconclusive cell is tried again later, and for longer if that may decide it. If a starved machine has
    excused its failure, that run comes from a reset, with the other labs idle. Only one cell at a time runs
    the playbooks, which fill the machine. The cell without a fault comes first, as its map decides what the
    other cells hit. Shards divide the cells among themselves, except for that one.

    A subclass says when cells may run, in which order, and how often.
    """

    def __init__(self, space: Space, budget: Budget, shard: tuple[int, int], counts_only_fresh_runs: bool):
        self._space = space
        self._budget = budget
        self._shard = shard
        self._progress = defaultdict[CellKey, CellProgress](
            lambda: CellProgress(space, counts_only_fresh_runs)
        )

    @abstractmethod
    def _may_run(self, slot: Slot) -> bool:
        """Return whether a cell may have this slot."""

    @abstractmethod
    def _rank(self, cell: GridCell, slot: Slot) -> tuple[int, ...]:
        """Return a cell's place in the queue; the lowest rank runs first."""

    @abstractmethod
    def _wanted_run(self, cell: GridCell) -> CellRun | None:
        """Return the run that a cell of this shard needs next, if any."""

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return the next run of the cell with the lowest rank that needs one."""
        if slot.is_measuring or not self._may_run(slot):
            return None
        free = self._free_cells(slot)
        for cell in sorted(free, key=lambda cell: self._rank(cell, slot)):
            run = self._next_run(cell)
            if run and not self._must_wait(run, slot):
                return slot.fill(self._shared_trial(cell, free) or run.trial, run.options)
        return None

    def _must_wait(self, run: CellRun, slot: Slot) -> bool:
        """Return whether a run should get a later slot."""
        return False

    def _shared_trial(self, cell: GridCell, free: Sequence[GridCell]) -> Trial | None:
        """Return a trial that tries some other `free` cells together with this one, if there is any."""
        return None

    def _free_cells(self, slot: Slot) -> list[GridCell]:
        """Return the cells that may run beside those in the other labs."""
        running = [*slot.running_plans("cell"), *slot.running_plans("recheck")]
        taken = {key_of(plan.faults, self._space) for plan in running}
        cells = cells_of(self._space)
        sharing = {cell_id for trial in slot.running for cell_id in trial.cells}
        taken.update(self._key(cell) for cell in cells if cell.id in sharing)
        is_redeploying = any(cell.column.runs_playbooks and self._key(cell) in taken for cell in cells)
        free = []
        for cell in cells:
            is_blocked = self._key(cell) in taken or (is_redeploying and cell.column.runs_playbooks)
            if not (is_blocked or self._waits_for_baseline(cell)):
                free.append(cell)
        return free

    def _waits_for_baseline(self, cell: GridCell) -> bool:
        if cell.is_baseline:
            return False
        # A failure is a fault's own only once it is known what the system does without any.
        if self._progress_of(cell).failed and self._without_fault.is_open:
            return True
        return not self.has_baseline

    def record(self, episode: Episode) -> None:
        """Take the result of a cell."""
        if episode.trial.purpose in ("cell", "recheck") and not self._space.has_calls(episode.plan):
            self._progress[key_of(episode.plan.faults, self._space)].record(episode)

    @property
    def _without_fault(self) -> CellProgress:
        return self._progress[()]

    @property
    def has_baseline(self) -> bool:
        """Whether the cell without a fault has had its answer, or will get none."""
        return bool(self._without_fault.judged) or not self._without_fault.has_tries_left

    @property
    def shown(self) -> list[Episode]:
        """The episodes that the grid links to."""
        return [progress.shown for progress in self._progress.values() if progress.shown]

    @property
    def results(self) -> GridResults:
        """All cells, with what is known about each."""
        unreached = unreached_groups(self._space)
        by_id = defaultdict[CellId, list[CellResult]](list)
        for cell in cells_of(self._space):
            result = self._result(cell)
            result.is_unreached = cell.group in unreached
            by_id[cell.id].append(result)
        cells = [worst_of(parts) for parts in by_id.values()][:MAX_CELLS]
        return GridResults(
            cells=cells,
            reach=list(reach_sentences(self._space)),
            is_shallow=is_shallow(self._space),
            return_limits_s=dict(promises_of(self._space.system, self._space.cluster).single_points),
        )

    def ids_of(self, plan: FaultPlan) -> list[CellId]:
        """Return the cells that a plan tries."""
        key = key_of(plan.faults, self._space)
        return list(dict.fromkeys(cell.id for cell in cells_of(self._space) if self._key(cell) == key))

    def _next_run(self, cell: GridCell) -> CellRun | None:
        if not self._is_own(cell):
            return None
        may_run = self._progress_of(cell).has_run or not cell.column.obstacle(cell, self._space)
        return self._wanted_run(cell) if may_run else None

    def _key(self, cell: GridCell) -> CellKey:
        return key_of(cell.hits, self._space)

    def _progress_of(self, cell: GridCell) -> CellProgress:
        return self._progress[self._key(cell)]

    def _is_own(self, cell: GridCell) -> bool:
        name = f"{cell.table} {cell.row.label} {column_in_files(cell.column.title)}"
        return cell.is_baseline or belongs_to(self._shard, name)

    def _result(self, cell: GridCell) -> CellResult:
        """Return the column's result, with the work that is left."""
        progress = self._progress_of(cell)
        result = cell.column.result(cell, progress)
        run = self._next_run(cell)
        result.is_open |= run is not None
        if run or progress.has_run or result.state == CellState.NOT_TRIED:  # else it may have no plan
            result.takes_s = round(self._takes_s(cell, run), 1)
        return result

    def _takes_s(self, cell: GridCell, run: CellRun | None) -> float:
        """Estimate a cell's next run, or else its first."""
        plan = run.trial.plan if run else plan_of(cell, self._space)
        return self._budget.cost_s(plan) + (self._budget.reset_s if needs_reset(cell, run) else 0.0)


def needs_reset(cell: GridCell, run: CellRun | None) -> bool:
    """Return whether a cell's next run must follow a reset, as the playbooks and rehearsals always do."""
    return cell.column.is_of_controller or (run is not None and run.options.needs_reset)
