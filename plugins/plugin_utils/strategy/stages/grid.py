# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that fills an application's grid. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from typing import NamedTuple

from ...records.judgement import Doubt
from ..budget import Budget
from ..grid.cell_progress import CellProgress, belongs_to
from ..grid.cell_words import was_too_long
from ..grid.grid import CellKey, GridCell, cells_of, key_of, plan_of
from ..grid.grid_results import MAX_CELLS, CellResult, CellState, GridResults
from ..space import Space
from ..trial import Episode, Trial
from .stage import Slot


class _CellRank(NamedTuple):
    """A cell's place in the queue; the lowest rank runs first."""

    can_wait: bool
    is_optional: bool
    void_runs: int


class Grid:
    """Tries each cell once, and each broken one again from a reset. It goes before the work on findings.

    Cells may follow each other without a reset, so only the second run shows that a failure is the cell's
    own. A void cell is tried again later, and for longer if that may decide it. The cells are known only
    after a first episode, which shows the connections and the holders of floating addresses.

    Shards divide the cells among themselves, except for the one without a fault.
    """

    def __init__(self, space: Space, budget: Budget, shard: tuple[int, int], seen_kinds: Collection[str]):
        self._space = space
        self._budget = budget
        self._shard = shard
        self._progress: dict[CellKey, CellProgress] = {}
        self._seen_kinds = seen_kinds
        self._spent_s = 0.0
        self._calls_s = 0.0

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return the second run of a broken cell, or else the first of the next cell."""
        if not self._space.columns or slot.is_measuring or not self._budget.spent_s:
            return None
        if self._has_had_its_share(slot):
            return None
        running = [*slot.running_plans("cell"), *slot.running_plans("recheck")]
        taken = {key_of(plan.faults, self._space) for plan in running}
        for trial in self._wanted():
            if key_of(trial.plan.faults, self._space) not in taken:
                return slot.fill(trial)
        return None

    def record(self, episode: Episode) -> None:
        """Take the result of a cell."""
        if episode.trial.purpose not in ("cell", "call", "recheck"):
            return
        if self._space.has_calls(episode.plan):
            self._calls_s += self._budget.took_s(episode)
            return
        self._spent_s += self._budget.took_s(episode)
        self._progress.setdefault(key_of(episode.plan.faults, self._space), CellProgress()).record(episode)

    @property
    def shown(self) -> list[Episode]:
        """The episodes that the grid links to."""
        return [progress.shown for progress in self._progress.values() if progress.shown]

    @property
    def results(self) -> GridResults:
        """All cells, with what is known about each."""
        if not self._space.columns:
            return GridResults()
        return GridResults(cells=[self._result(cell) for cell in cells_of(self._space)][:MAX_CELLS])

    def _has_had_its_share(self, slot: Slot) -> bool:
        share = self._space.profile.shares.grid
        if share is None:
            return False
        # Once something has failed, the calls count towards this share, so that findings keep theirs.
        spent_s = self._spent_s + (self._calls_s if self._seen_kinds else 0.0)
        return spent_s >= share * self._budget.total_s(slot.left_s)

    def _wanted(self) -> Iterator[Trial]:
        # A failure is a fault's own only once it is known what the system does without any.
        without_fault = self._progress.get((), CellProgress())
        for cell in sorted(cells_of(self._space), key=self._rank):
            progress = self._progress_of(cell)
            if not progress.is_open:
                continue
            if progress.answer:
                if not (cell.hits and without_fault.is_open):
                    yield Trial("recheck", progress.answer.plan)
            elif self._is_own(cell) and not self._obstacle(cell):
                too_short = [episode for episode in progress.void if self._was_too_short(episode)]
                yield Trial("cell", plan_of(cell, self._space, stretch=1 + len(too_short)))

    def _rank(self, cell: GridCell) -> _CellRank:
        """Put a new failure first, even an excused one. Other void runs wait, as their cause may pass."""
        progress = self._progress_of(cell)
        has_just_broken = progress.answer and not any(run.trial.purpose == "recheck" for run in progress.void)
        if not progress.answer and len(progress.void) == 1:
            has_just_broken = was_too_long(progress.void[0], self._space)
        return _CellRank(
            can_wait=not has_just_broken, is_optional=not cell.is_needed, void_runs=len(progress.void)
        )

    def _was_too_short(self, episode: Episode) -> bool:
        """Return whether more time may decide a void episode; not if its outage was already too long."""
        return episode.outcome.void == Doubt.UNDECIDED and not was_too_long(episode, self._space)

    def _progress_of(self, cell: GridCell) -> CellProgress:
        return self._progress.get(key_of(cell.hits, self._space), CellProgress())

    def _is_own(self, cell: GridCell) -> bool:
        return not cell.hits or belongs_to(self._shard, f"{cell.table} {cell.row} {cell.column}")

    def _obstacle(self, cell: GridCell) -> str:
        """Return why this cluster does not allow a cell; empty if it does."""
        for hit in cell.hits:
            if hit.variant in self._space.refused_columns:
                return self._space.refused_columns[hit.variant]
        return self._space.problem(plan_of(cell, self._space))

    def _result(self, cell: GridCell) -> CellResult:
        result = CellResult(
            table=cell.table, row=cell.row, column=cell.column, place=cell.place, is_needed=cell.is_needed
        )
        if obstacle := self._obstacle(cell):
            result.state = CellState.NOT_POSSIBLE
            result.detail = obstacle
            return result
        self._progress_of(cell).fill_in(result, self._space)
        result.takes_s = round(self._budget.cost_s(plan_of(cell, self._space)), 1)
        return result
