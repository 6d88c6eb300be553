# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that fills an application's grid. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from ..budget import Budget
from ..fault_plan import FaultPlan
from ..grid.cell_progress import MAX_VOID_RUNS, CellProgress, belongs_to
from ..grid.grid import CellKey, GridCell, cells_of, is_cold_start, key_of, plan_of
from ..grid.grid_results import MAX_CELLS, CellResult, CellState, GridResults, worst_of
from ..grid.load_reach import is_shallow, reach_sentences, unreached_groups
from ..grid.repeats import CellRun, next_run
from ..space import Space
from ..trial import Episode, Trial
from .stage import Slot


class _CellRank(NamedTuple):
    """A cell's place in the queue; the lowest rank runs first."""

    stops_other_labs: bool
    is_without_playbooks: bool
    suits_another_lab: bool
    can_wait: bool
    is_optional: bool
    is_short: bool
    void_runs: int


class Grid:
    """Tries each cell once, and each broken one again from a reset. It goes before the work on findings.

    A void cell is tried again later, and for longer if that may decide it. If a starved machine has excused
    its failure, that run comes last, from a reset and with the other labs idle. Only one cell at a time runs
    the playbooks, which fill the machine. The cell without a fault comes first, as its map decides what the
    other cells hit.

    Shards divide the cells among themselves, except for the one without a fault.
    """

    def __init__(self, space: Space, budget: Budget, shard: tuple[int, int], seen_kinds: Collection[str]):
        self._space = space
        self._budget = budget
        self._shard = shard
        self._progress = defaultdict[CellKey, CellProgress](lambda: CellProgress(space))
        self._seen_kinds = seen_kinds
        self._spent_s = 0.0
        self._calls_s = 0.0

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return the repeat of a broken cell, or else the first run of the next cell."""
        if not self._space.columns or slot.is_measuring or not self._may_begin(slot):
            return None
        if self._has_had_its_share(slot):
            return None
        running = [*slot.running_plans("cell"), *slot.running_plans("recheck")]
        taken = {key_of(plan.faults, self._space) for plan in running}
        is_redeploying = any(cell.table == "playbook" and self._key(cell) in taken for cell in self._cells())
        # A failure is a fault's own only once it is known what the system does without any.
        knows_no_fault = not self._progress[()].is_open
        cells = self._cells() if self.has_baseline else [cell for cell in self._cells() if not cell.hits]
        for cell in sorted(cells, key=lambda cell: self._rank(cell, slot)):
            if self._key(cell) in taken or (is_redeploying and cell.table == "playbook"):
                continue
            if self._progress_of(cell).failed and cell.hits and not knows_no_fault:
                continue
            if run := self._next_run(cell):
                episode = slot.fill(run.trial)
                episode.needs_reset = run.needs_reset
                episode.runs_alone = run.runs_alone
                episode.heal_from_s = run.heal_from_s
                episode.watches = run.watches
                return episode
        return None

    def record(self, episode: Episode) -> None:
        """Take the result of a cell."""
        if episode.trial.purpose not in ("cell", "call", "recheck"):
            return
        if self._space.has_calls(episode.plan):
            self._calls_s += self._budget.took_s(episode)
            return
        self._spent_s += self._budget.took_s(episode)
        self._progress[key_of(episode.plan.faults, self._space)].record(episode)

    @property
    def has_baseline(self) -> bool:
        """Whether the cell without a fault has had its answer, or will get none."""
        without_fault = self._progress[()]
        return bool(without_fault.judged) or not without_fault.has_tries_left

    @property
    def shown(self) -> list[Episode]:
        """The episodes that the grid links to."""
        return [progress.shown for progress in self._progress.values() if progress.shown]

    @property
    def results(self) -> GridResults:
        """All cells, with what is known about each."""
        unreached = unreached_groups(self._space)
        by_place = defaultdict[tuple[str, str, str], list[CellResult]](list)
        for cell in self._cells():
            result = self._result(cell)
            result.is_unreached = cell.group in unreached
            by_place[cell.table, cell.row, cell.column].append(result)
        cells = [worst_of(parts) for parts in by_place.values()][:MAX_CELLS]
        return GridResults(
            cells=cells, reach=list(reach_sentences(self._space)), is_shallow=is_shallow(self._space)
        )

    def names_of(self, plan: FaultPlan) -> list[str]:
        """Return the name of the cell that a plan tries, if there is one."""
        key = key_of(plan.faults, self._space)
        return list(dict.fromkeys(cell.name for cell in self._cells() if self._key(cell) == key))

    def _cells(self) -> list[GridCell]:
        return cells_of(self._space) if self._space.columns else []

    def _may_begin(self, slot: Slot) -> bool:
        """Return whether a first episode has ended; a grid that will be finished begins with a cell."""
        return bool(self._budget.spent_s) or (self._space.profile.finishes_grid and not slot.running)

    def _has_had_its_share(self, slot: Slot) -> bool:
        share = self._space.profile.shares.grid
        if share is None:
            return False
        # Once something has failed, the calls count towards this share, so that findings keep theirs.
        spent_s = self._spent_s + (self._calls_s if self._seen_kinds else 0.0)
        return spent_s >= share * self._budget.total_s(slot.left_s)

    def _next_run(self, cell: GridCell) -> CellRun | None:
        progress = self._progress_of(cell)
        has_run = progress.state != CellState.NOT_TRIED
        if not self._is_own(cell) or (not has_run and self._obstacle(cell)):
            return None
        run = next_run(cell, progress, self._space)
        if run is None and not cell.hits and self._wants_a_reset(progress):
            return CellRun(Trial("recheck", plan_of(cell, self._space)), needs_reset=True)
        return run

    def _wants_a_reset(self, without_fault: CellProgress) -> bool:
        """Return whether the cell of the cold start waits for a second reset, which any cell can bring."""
        has_tries_left = len(without_fault.judged) + len(without_fault.void) <= MAX_VOID_RUNS
        if not (
            self._space.profile.finishes_grid and self._space.cold_starts.needs_another and has_tries_left
        ):
            return False
        return any(is_cold_start(cell, self._space) for cell in self._cells())

    def _rank(self, cell: GridCell, slot: Slot) -> _CellRank:
        """Put a new failure first. Void runs wait, as their cause may pass.

        A grid that will be finished is planned for the shortest time. The playbook cells begin at once, as
        they are long and run one at a time. A lab that is reset anyway gets the other runs that need a reset.
        The longer cells of each group go first, so that none is left alone at the end.
        """
        finishes_grid = self._space.profile.finishes_grid
        saves_resets = finishes_grid and self._space.profile.resets_system
        progress = self._progress_of(cell)
        is_suspected = progress.suspect is not None
        is_repeat_void = any(run.trial.purpose == "recheck" for run in progress.void)
        has_just_failed = not is_repeat_void if progress.failed else is_suspected and len(progress.void) == 1
        is_long = len(cell.hits) != 1 or cell.table in ("playbook", "site")
        return _CellRank(
            stops_other_labs=is_suspected and finishes_grid,
            is_without_playbooks=saves_resets and cell.table != "playbook",
            suits_another_lab=saves_resets and _needs_reset(cell, self._next_run(cell)) != slot.needs_reset,
            can_wait=not has_just_failed,
            is_short=finishes_grid and not is_long,
            is_optional=not cell.is_needed,
            void_runs=len(progress.void),
        )

    def _key(self, cell: GridCell) -> CellKey:
        return key_of(cell.hits, self._space)

    def _progress_of(self, cell: GridCell) -> CellProgress:
        return self._progress[self._key(cell)]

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
        else:
            self._progress_of(cell).fill_in(result)
            run = self._next_run(cell)
            result.is_open = run is not None
            result.takes_s = round(self._takes_s(cell, run), 1)
        if self._space.profile.finishes_grid and is_cold_start(cell, self._space):
            self._space.cold_starts.fill_in(result)
        return result

    def _takes_s(self, cell: GridCell, run: CellRun | None) -> float:
        """Estimate a cell's next run, or else its first."""
        plan = run.trial.plan if run else plan_of(cell, self._space)
        return self._budget.cost_s(plan) + (self._budget.reset_s if _needs_reset(cell, run) else 0.0)


def _needs_reset(cell: GridCell, run: CellRun | None) -> bool:
    """Return whether a cell's next run must follow a reset, as the playbooks always do."""
    return cell.table == "playbook" or (run is not None and run.needs_reset)
