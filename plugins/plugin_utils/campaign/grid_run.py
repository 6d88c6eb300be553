# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed grid` from its start to its summary: it runs episodes until no cell wants another."""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils.words import counted
from ..report.words import took
from ..strategy.grid.changes import mark_changes
from ..strategy.grid.grid_results import GridResults
from ..strategy.outcome import Outcome
from ..strategy.space import Space
from . import grid_words, words
from .episode import LabUnusable
from .fix_trials import NO_COPY, FixTrials
from .labs import Job, Labs
from .live import Live
from .search import Search
from .summary import Summary

UNLIMITED_S = 86_400.0
"""What the stages are told is left of the budget, as a grid has none."""
NOT_HELD = "An outage that lasts until the heal (≥) is measured in full only with `attach.long_faults`."
URL_RATE = 20
"""The default of a grid. It measures an outage to 50 ms, and the load is most of what a lab costs."""
BEGINNING_S = 60.0
"""The time for the first reset and episode, for the copies, and for the last reset."""


class GridRun(Search):
    """The work of `testbed grid`, in up to `most_labs`. It `tries_fixes` only if they include a twin's copy.

    The labs ask for work several times a second, but the answer changes only when an episode starts or ends.
    So it is worked out only then.
    """

    INTERRUPTED = "The grid was interrupted; --resume continues it."
    ENDED_EARLY = "The grid ended early."

    def __init__(
        self,
        space: Space,
        summary: Summary,
        folder: Path,
        live: Live,
        most_labs: int,
        tries_fixes: bool = False,
    ):
        super().__init__(space, summary, folder, live)
        self._most_labs = most_labs
        self._tries_fixes = tries_fixes
        self._is_finished = False
        self._has_nothing_beside: list[str] | None = None
        """The names of the running jobs beside which no episode was wanted."""
        self._announced: set[str] = set()

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Fill in the grid, and then try the remedies of its findings if its twin can be copied."""
        super().run(labs, interrupted)
        if not self._campaign.space.cluster.restores:
            return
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
        job = self._job(running, UNLIMITED_S, needs_reset)
        self._has_nothing_beside = None if job else names
        return job

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode; without a terminal, name each cell that has just been finished."""
        said = self._summary.grid.reach
        super().record(job, outcome, records)
        if self._summary.grid.reach != said:  # the first map is there, and no fault has come yet
            self._live.say("\n".join(self._summary.grid.reach))
        for cell in self._summary.grid.cells:
            if cell.text and not cell.is_open and cell.name not in self._announced:
                self._announced.add(cell.name)
                if not self._live.redraws:
                    self._live.say(f"  {cell.name}: {grid_words.cell_words(cell)}")

    def show(self, labs: int) -> None:
        """Show the grid as far as it is filled in, and the time that is left."""
        if not self._live.is_due:
            return
        grid = self._summary.grid
        expected_labs = labs if self._summary.totals.episodes > self._most_labs else self._most_labs
        state = (
            f"{took(self._spent_s())}, {counted(labs, 'lab')}: {grid_words.done_words(grid)}, "
            f"about {_minutes(wall_s(grid, expected_labs))} left"
        )
        running = {name for run in self._running.values() for name in self._campaign.cells_of(run.plan)}
        self._live.show([state, *grid_words.live_lines(grid, running)] if self._live.redraws else [state])

    def _grid(self) -> GridResults:
        grid = super()._grid()
        if self._summary.earlier:
            mark_changes(grid, self._summary.earlier)
        return grid

    def _save(self) -> None:
        super()._save()
        self._has_nothing_beside = None
        self._is_finished = self._campaign.wanted_episode([], UNLIMITED_S) is None

    def _notes(self) -> list[str]:
        space = self._campaign.space
        return [*space.subject.notes, *([] if space.profile.may_hold_faults else [NOT_HELD])]

    def _opening(self) -> list[str]:
        return [opening(self._campaign.space, self._summary, self._most_labs), *words.notes(self._summary)]

    def _show_measured(self) -> None:
        """Show nothing: the lengths of the cells follow from the promise, and say more."""


def opening(space: Space, summary: Summary, labs: int) -> str:
    """Return how many cells there are, and how long they should take."""
    cells = counted(sum(cell.is_open for cell in summary.grid.cells), "cell")
    connections = (
        "" if summary.totals.episodes or not summary.selection.is_whole else " and those that its map adds"
    )
    minutes = _minutes(BEGINNING_S + wall_s(summary.grid, labs))
    where = f"up to {labs} labs" if labs > 1 else "one lab"
    effect = (
        "This erases the data" if space.profile.resets_system else "It stops if the site does not recover"
    )
    return (
        f"Trying {cells} of {summary.scenario}{connections}, in {where}. {effect}.\n"
        f"That should take about {minutes} with resets, and longer if cells break or playbooks are slow."
    )


def work_s(grid: GridResults) -> float:
    """Return the seconds of one lab for the next run of each open cell. Pure."""
    return sum(cell.takes_s for cell in grid.cells if cell.is_open)


def wall_s(grid: GridResults, labs: int) -> float:
    """Return how long some labs need for the next run of each open cell. Pure.

    The cells of the playbooks run one at a time, and leave the other labs little of the machine.
    """
    open_cells = [cell for cell in grid.cells if cell.is_open]
    one_at_a_time_s = sum(cell.takes_s for cell in open_cells if cell.table == "playbook")
    side_by_side_s = (work_s(grid) - one_at_a_time_s) / max(labs, 1)
    return max([one_at_a_time_s + side_by_side_s, *(cell.takes_s for cell in open_cells)])


def _minutes(seconds: float) -> str:
    return f"{math.ceil(seconds / 60)} min"
