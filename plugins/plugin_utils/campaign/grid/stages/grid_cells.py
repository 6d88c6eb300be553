# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that fills the grid in `testbed grid`. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from enum import IntEnum, auto
from typing import NamedTuple

from .....module_utils.fault_variant import BOOTS, COLD
from ....records.judgement import Doubt
from ....strategy.budget import INITIAL_RESET_S, Budget
from ....strategy.cell_id import CONFIRMING_FAILURES, CellId
from ....strategy.fault_plan import FaultPlan
from ....strategy.redeploying import runs_playbooks
from ....strategy.space import Space
from ....strategy.stages.stage import Slot
from ....strategy.trial import Episode, Trial
from ..cell_progress import CellRun
from ..cells import cells_of, key_of
from ..column import Cost, GridCell, plan_of
from ..columns.no_fault import calm_run
from ..grid_results import GridResults
from .cell_findings import CellFindings
from .cells import Cells, needs_reset
from .shared_runs import SharedRuns

MANY_LABS = 4


class _Turn(IntEnum):
    """The groups of runs, in the order in which they get the labs."""

    LONGEST = auto()
    """A run of the playbooks, if many labs work. These runs follow each other, so they decide the end."""
    LIKELY = auto()
    """The first run of a cell that often fails, and is short."""
    DECIDING = auto()
    """The repeat of a cell whose first run has left open whether it fails."""
    LONG = auto()
    """A run of the playbooks, or one that is long or may be repeated, if other labs go on with new cells."""
    NEW = auto()
    REPEAT = auto()


class _Rank(NamedTuple):
    """A run's place in the queue; the lowest rank is first."""

    # What would hold up the other cells
    stops_other_labs: bool
    holds_up_only_lab: bool
    causes_slow_reset: bool
    # What is likely to find something
    turn: _Turn
    prior: int
    has_no_hint: bool
    # What lets the grid end soonest
    is_without_playbooks: bool
    suits_another_lab: bool
    is_optional: bool
    is_short: bool
    inconclusive_runs: int


class GridCells(Cells):
    """Measures every cell in full, in an order that finds most, soonest.

    The cells whose columns have a `prior` come first. A single lab then tries all other new cells, and then
    the repeats. Several labs begin with what takes long, so that short cells are left for the end.
    Within these turns, a lab that is reset anyway gets the runs that need a reset. If resets need the
    playbooks, the runs that would cause one come after the others. A run that stops other labs comes last.
    """

    def __init__(self, space: Space, budget: Budget, shard: tuple[int, int], findings: CellFindings):
        # Nothing shrinks or certifies a grid's findings, so their cells must fail twice from a reset.
        super().__init__(space, budget, shard, counts_only_fresh_runs=space.profile.resets_system)
        self._boots = space.boots
        self._findings = findings
        self._shared = SharedRuns(space, self._progress_of)

    def _shared_trial(self, cell: GridCell, free: Sequence[GridCell]) -> Trial | None:
        company = next((company for company in self._companies(free) if cell in company), None)
        trial = self._shared.trial(company) if company else None
        return None if trial and self._space.problem(trial.plan) else trial

    def _companies(self, cells: Iterable[GridCell]) -> list[list[GridCell]]:
        """Return those of some cells that can share their first run. On attached hosts, none do."""
        if not self._space.profile.resets_system:
            return []
        new = (cell for cell in cells if cell.column.sharing and not self._progress_of(cell).has_run)
        return self._shared.companies(cell for cell in new if self._next_run(cell))

    def record(self, episode: Episode) -> None:
        """Take the result of a cell, or of all that have shared a run."""
        super().record(episode)
        if episode.trial.cells:
            by_id = {cell.id: cell for cell in cells_of(self._space)}
            company = [by_id[cell_id] for cell_id in episode.trial.cells]
            always_open = [line for run in self._without_fault.judged for line in run.outcome.left_open]
            self._shared.record(episode, company, always_open)
        self._shared.answer_cells()

    @property
    def results(self) -> GridResults:
        """All cells. Those that will share a run also share its time."""
        results = super().results
        shares_s: dict[CellId, float] = {}
        for company in self._companies(cells_of(self._space)):
            run_s = self.run_s(self._shared.trial(company).plan, company[0].column.is_of_controller)
            shares_s |= {cell.id: round(run_s / len(company), 1) for cell in company}
        for result in results.cells:
            result.takes_s = shares_s.get(result.id, result.takes_s)
        return results

    def _may_run(self, slot: Slot) -> bool:
        has_ended_a_run = bool(self._budget.spent_s)
        return has_ended_a_run or not slot.running_plans("cell")

    def _must_wait(self, run: CellRun, slot: Slot) -> bool:
        """Keep back a run that must be alone: while it waited, no lab would start the others' repeats."""
        return run.options.runs_alone and bool(slot.running)

    def _rank(self, cell: GridCell, slot: Slot) -> _Rank:
        has_resets = self._space.profile.resets_system
        progress = self._progress_of(cell)
        run = self._next_run(cell)
        turn = self._turn(cell, labs=slot.running.total() + 1)
        hinted = self._boots.not_restarted
        return _Rank(
            stops_other_labs=bool(run and run.options.runs_alone),
            holds_up_only_lab=cell.column.cost == Cost.NEW_HOST and not slot.running,
            causes_slow_reset=self._boots.resets_need_playbooks and self._causes_reset(cell, run),
            turn=turn,
            prior=cell.column.prior(cell, self._space) if turn == _Turn.LIKELY else 0,
            has_no_hint=not (turn == _Turn.LIKELY and cell.group and cell.group.name in hinted),
            is_without_playbooks=has_resets and not cell.column.runs_playbooks,
            suits_another_lab=has_resets and needs_reset(cell, run) != slot.needs_reset,
            is_optional=not cell.is_needed,
            is_short=cell.column.cost == Cost.SHORT,
            inconclusive_runs=len(progress.inconclusive),
        )

    def _turn(self, cell: GridCell, labs: int) -> _Turn:
        progress = self._progress_of(cell)
        if cell.column.runs_playbooks and labs >= MANY_LABS:
            return _Turn.LONGEST
        may_be_followed = bool(progress.failed) and not cell.is_baseline
        if labs > 1 and (cell.column.is_of_controller or may_be_followed or self._will_wait_in_vain(cell)):
            return _Turn.LONG
        if progress.judged:
            # Other failures count as their faults' own only once this one is settled.
            return _Turn.DECIDING if cell.is_baseline else _Turn.REPEAT
        if progress.inconclusive:
            is_undecided = progress.inconclusive[-1].outcome.inconclusive == Doubt.UNDECIDED
            return _Turn.DECIDING if is_undecided or cell.is_baseline else _Turn.NEW
        # A boot of all hosts has shown most of what a reboot of one would.
        is_covered_by_boot = self._boots_hosts(cell) and self._boots.can_be_watched
        return _Turn.LIKELY if cell.column.prior(cell, self._space) and not is_covered_by_boot else _Turn.NEW

    def _will_wait_in_vain(self, cell: GridCell) -> bool:
        """Return whether a cell boots a host that is known not to bring all its units back."""
        services = self._space.services
        lacking = {lack.missing.unit for lack in self._boots.lacks}
        hosts = {node for group in services.groups if group.name in lacking for node in group.nodes}
        hit = {node for fault in cell.hits for node in services.nodes_of(fault.nodes)}
        return self._boots_hosts(cell) and not hosts.isdisjoint(hit)

    def _boots_hosts(self, cell: GridCell) -> bool:
        return cell.has_part(BOOTS, self._space) or cell.has_part(COLD, self._space)

    def _waits_for_baseline(self, cell: GridCell) -> bool:
        """Let reboots wait for the first boot too, which shows the units that only the seal stops.

        So do the playbooks, which may share their run with reboots.
        """
        needs_first_boot = self._boots_hosts(cell) or cell.column.runs_playbooks
        return super()._waits_for_baseline(cell) or (self._boots.awaits_first and needs_first_boot)

    def _causes_reset(self, cell: GridCell, run: CellRun | None) -> bool:
        """Return whether a run needs a reset before it, or after it on a site that cannot boot."""
        return needs_reset(cell, run) or self._boots_hosts(cell)

    def _wanted_run(self, cell: GridCell) -> CellRun | None:
        progress = self._progress_of(cell)
        if self._findings.is_explained_elsewhere(progress.failed, self._is_open):
            return None
        run = cell.column.next_run(cell, progress)
        if run is None and cell.is_baseline:
            return calm_run(progress, self._progress.values())
        return run

    def _is_open(self, plan: FaultPlan) -> bool:
        """Return whether a plan is that of a cell whose failure is still to be repeated."""
        progress = self._progress.get(key_of(plan.faults, self._space))
        return bool(progress and progress.failed and progress.is_open)

    def _takes_s(self, cell: GridCell, run: CellRun | None) -> float:
        """Estimate all runs that a cell will probably still have."""
        usual = plan_of(cell, self._space)
        is_slow = self._boots.resets_need_playbooks
        has_reset = self._causes_reset(cell, run) if is_slow else needs_reset(cell, run)
        takes_s = self.run_s(run.trial.plan if run else usual, has_reset)
        progress = self._progress_of(cell)
        if progress.unconfirmed and progress.fresh_failures + 1 < CONFIRMING_FAILURES:
            takes_s += self.run_s(usual, has_reset=True)
        return takes_s

    def run_s(self, plan: FaultPlan, has_reset: bool) -> float:
        """Estimate one run. A plan has only a placeholder for the time of the playbooks."""
        budget = self._budget
        run_s = budget.cost_s(plan)
        for fault in plan.faults:
            if budget.playbook_s and runs_playbooks(self._space.choices[fault.variant].variant):
                run_s += budget.playbook_s - fault.for_ms / 1000
        if has_reset and self._boots.resets_need_playbooks:
            return run_s + max(budget.reset_s, INITIAL_RESET_S + budget.playbook_s)
        return run_s + budget.reset_s if has_reset else run_s

    @property
    def cells_with_resets(self) -> list[CellId]:
        """The open cells that will cause a reset on a site that cannot boot."""
        runs = ((cell, self._next_run(cell)) for cell in cells_of(self._space))
        return [cell.id for cell, run in runs if run and self._causes_reset(cell, run)]
