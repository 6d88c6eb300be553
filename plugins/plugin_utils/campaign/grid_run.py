# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed grid` from its start to its summary: it runs episodes until no cell wants another."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils.words import counted
from ..report.words import took
from ..strategy.grid.cell_id import CellId
from ..strategy.grid.cell_progress import cell_records_name
from ..strategy.grid.changes import mark_changes
from ..strategy.grid.columns import all_columns
from ..strategy.grid.grid_results import GridResults
from ..strategy.grid_campaign import GridCampaign
from ..strategy.outcome import Outcome
from ..strategy.space import Space
from ..strategy.trial import Episode
from . import grid_tables, journal, words
from .cell_certificates import cell_certificates
from .certificates import simplest_of_each_cause
from .episode import LabUnusable
from .fix_trials import NO_COPY, FixTrials
from .job import Job
from .labs import Labs
from .live import Live
from .runner import Runner
from .summary import Summary

NOT_EXTENDED = (
    "An outage that lasts until its fault ends (≥) is measured in full only with `attach.long_faults`."
)
URL_RATE = 20
"""The default of a grid. It measures an outage to 50 ms, and the load is most of what a lab costs."""
BEGINNING_S = 60.0
"""The time for the first reset and episode, for the copies, and for the last reset."""


class GridRun(Runner[GridCampaign]):
    """The work of `testbed grid`, in up to `most_labs`. It `tries_fixes` only if they include a twin's copy.

    The labs ask for work several times a second, but the answer changes only when an episode starts or ends.
    So it is worked out only then.
    """

    def __init__(
        self,
        space: Space,
        summary: Summary,
        folder: Path,
        live: Live,
        most_labs: int,
        tries_fixes: bool = False,
    ):
        super().__init__(GridCampaign(space, summary.shard), summary, folder, live)
        self._most_labs = most_labs
        self._tries_fixes = tries_fixes
        self._is_finished = False
        self._has_nothing_beside: list[str] | None = None
        """The names of the running jobs beside which no episode was wanted."""
        self._announced: set[CellId] = set()

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Fill in the grid, and then try the fixes of its findings if its twin can be copied."""
        super().run(labs, interrupted)
        if self._campaign.space.cluster.restores:
            self._try_fixes(labs, interrupted)

    def _try_fixes(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        trials = FixTrials(self._campaign, self._summary.findings, self._live)
        obstacle = NO_COPY
        if trials.left_s() and self._tries_fixes and not self._summary.ended_early:
            self._live.say("The grid is full. Trying fixes in copies of the twin.")
            try:
                labs.carry_out(trials, interrupted, in_copies=True)
            except LabUnusable as error:
                obstacle = error.reason
        if interrupted() or self._summary.ended_early:
            obstacle = "the grid has ended early; --resume continues it"
        trials.complete_findings(obstacle)
        self._summary.spent_s = self._spent_s()
        self._summary.write(self._folder)

    def left_s(self) -> float:
        """Return for how long the open cells will keep one lab busy."""
        if self._is_finished or self._is_hopeless:
            return 0.0
        return max(work_s(self._summary.grid), 1.0)

    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return the next run of a cell, if there is one beside those that are running."""
        names = [job.name for job in running]
        if names == self._has_nothing_beside:
            return None
        job = self._job(running, needs_reset)
        self._has_nothing_beside = None if job else names
        return job

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode; without a terminal, name each cell that has just been finished."""
        reach_before = self._summary.grid.reach
        super().record(job, outcome, records)
        if self._summary.grid.reach != reach_before:  # the first map is there, and no fault has come yet
            self._live.say("\n".join(self._summary.grid.reach))
        for cell in self._summary.grid.cells:
            if cell.text and not cell.is_open and cell.id not in self._announced:
                self._announced.add(cell.id)
                if not self._live.redraws:
                    self._live.say(f"  {grid_tables.cell_name(cell.id)}: {grid_tables.cell_words(cell)}")

    def show(self, labs: int) -> None:
        """Show the grid as far as it is filled in, and the time that is left."""
        if not self._live.is_due:
            return
        grid = self._summary.grid
        # At first, the copies are still being made.
        expected_labs = labs if self._summary.totals.episodes > self._most_labs else self._most_labs
        lines = [
            f"{took(self._spent_s())}, {counted(labs, 'lab')}: {grid_tables.done_words(grid)}, "
            f"about {_minutes(wall_s(grid, expected_labs))} left"
        ]
        if self._live.redraws:
            running: set[CellId] = set()
            for episode in self._running.values():
                running.update(self._campaign.cells_of(episode.plan))
            lines += grid_tables.live_lines(grid, running)
        self._live.show(lines)

    def _summarize(self) -> None:
        summary = self._summary
        summary.grid = self._campaign.whole_grid
        if summary.earlier:
            mark_changes(summary.grid, summary.earlier)
        of_cells = cell_certificates(self._campaign, summary.grid)
        summary.findings = simplest_of_each_cause([*of_cells, *summary.inherited.findings])

    def _save(self) -> None:
        super()._save()
        self._has_nothing_beside = None
        self._is_finished = self._campaign.is_finished

    def _store(self, episode: Episode, records: Path | None) -> None:
        of_findings = [
            cell_records_name(finding.episode) for finding in self._campaign.cell_findings.findings
        ]
        journal.store(
            self._folder, self._campaign, episode, records, [*self._inherited_records, *of_findings]
        )

    def _notes(self) -> list[str]:
        space = self._campaign.space
        return [*space.subject.notes, *([] if space.profile.may_extend_faults else [NOT_EXTENDED])]

    def _opening(self) -> list[str]:
        return [opening(self._campaign.space, self._summary, self._most_labs), *words.notes(self._summary)]


def opening(space: Space, summary: Summary, labs: int) -> str:
    """Return how many cells there are, and how long they should take."""
    cells = counted(sum(cell.is_open for cell in summary.grid.cells), "cell")
    connections = (
        "" if summary.totals.episodes or not summary.selection.is_whole else " and those that its map adds"
    )
    minutes = _minutes(BEGINNING_S + wall_s(summary.grid, labs))
    where = f"up to {labs} labs" if labs > 1 else "one lab"
    return (
        f"Trying {cells} of {summary.scenario}{connections}, in {where}. {words.effect(space)}\n"
        f"That should take about {minutes} with resets, and longer if cells fail or playbooks are slow."
    )


def work_s(grid: GridResults) -> float:
    """Return the seconds of one lab for the next run of each open cell. Pure."""
    return sum(cell.takes_s for cell in grid.cells if cell.is_open)


def wall_s(grid: GridResults, labs: int) -> float:
    """Return how long some labs need for the next run of each open cell. Pure.

    The cells of the playbooks run one at a time, and leave the other labs little of the machine.
    """
    open_cells = [cell for cell in grid.cells if cell.is_open]
    of_playbooks = {column.name for column in all_columns().values() if column.runs_playbooks}
    one_at_a_time_s = sum(cell.takes_s for cell in open_cells if cell.id.fault in of_playbooks)
    side_by_side_s = (work_s(grid) - one_at_a_time_s) / max(labs, 1)
    return max([one_at_a_time_s + side_by_side_s, *(cell.takes_s for cell in open_cells)])


def _minutes(seconds: float) -> str:
    return f"{math.ceil(seconds / 60)} min"
