# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`testbed grid` from its start to its summary: it runs episodes until no cell wants another."""

from __future__ import annotations

import math
import textwrap
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from ....module_utils.words import counted
from ...records.judgement import FAILED_AFTER_DEPLOYMENT
from ...report.words import took
from ...strategy.cell_id import CellId
from ...strategy.outcome import Outcome
from ...strategy.space import Space
from ...strategy.trial import Episode
from ...twin.deployed_units import FailedRow
from .. import journal, words
from ..activity import lab_activities
from ..certificates import simplest_of_each_cause
from ..episode import LabUnusable
from ..finding_words import early_text
from ..job import Job
from ..labs import Labs
from ..live import Live
from ..runner import Runner
from ..summary import MOST_ITEMS
from . import failed_unit_cells
from .cell_certificates import cell_certificates
from .cell_progress import cell_records_name
from .changes import mark_changes
from .columns.alerted import why_no_alerts
from .columns.cold_start import ColdStart
from .display import grid_tables, one_screen
from .display.grid_pace import wall_s, work_s
from .fix_trials import NO_COPY, FixTrials
from .grid_campaign import GridCampaign
from .stages.boots import TwinFacts
from .summary import GridSummary

SLOW_RESETS = "The site does not survive a boot, so each reset runs the playbooks."
URL_RATE = 20
"""The default of a grid. It measures an outage to 50 ms, and the load is most of what a lab costs."""
BEGINNING_S = 60.0
"""The time for the first reset and episode, for the copies, and for the last reset."""


class GridRun(Runner[GridCampaign]):
    """The work of `testbed grid`, in up to `most_labs`. It `tries_fixes` only if they include a twin's copy.

    The labs ask for work several times a second, but the answer changes only when an episode starts or ends.
    So it is worked out only then.
    """

    _summary: GridSummary

    def __init__(
        self,
        space: Space,
        summary: GridSummary,
        folder: Path,
        live: Live,
        most_labs: int,
        tries_fixes: bool = False,
        twin: TwinFacts | None = None,
        failed_rows: Sequence[FailedRow] = (),
    ):
        super().__init__(GridCampaign(space, summary.shard, twin), summary, folder, live)
        self._most_labs = most_labs
        self._failed_rows = failed_rows
        self._tries_fixes = tries_fixes
        self._fixes = FixTrials(self._campaign, live)
        self._is_finished = False
        self._fruitless: set[tuple[bool, tuple[str, ...]]] = set()
        """The offers that found no episode: whether the lab needed a reset, and the running jobs."""
        self._announced: set[CellId] = set()
        self._said: set[object] = set()
        """The causes of the findings and the notes that have been shown."""

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Fill in the grid, and try the fixes of its findings if its twin can be copied."""
        super().run(labs, interrupted)
        if self._campaign.space.cluster.restores:
            self._try_fixes(labs, interrupted)

    def _try_fixes(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Run the trials for which no copy was idle during the grid, and add all results to the findings."""
        trials = self._fixes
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
        if self._is_hopeless or (self._is_finished and not self._running):
            return 0.0
        return max(work_s(self._summary.grid), 1.0)

    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return the next run of a cell beside those that are running, or else the trial of a fix."""
        episodes = [job for job in running if not job.remedies]
        self._running = {job.name: job.about for job in episodes}  # a lab may have been lost with its job
        offer = (needs_reset, tuple(job.name for job in episodes))
        if offer not in self._fruitless and (job := self._job(episodes, needs_reset)):
            return job
        self._fruitless.add(offer)
        is_measuring = any(episode.trial.purpose == "measure" for episode in self._running.values())
        has_lab_to_spare = self._tries_fixes and self._campaign.grid.has_baseline and not is_measuring
        return self._fixes.next_job(running) if has_lab_to_spare else None

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode; show each new finding, and without a terminal each finished cell."""
        if job.remedies:
            self._fixes.record(job, outcome, records)
            return
        before = self._summary.grid
        super().record(job, outcome, records)
        grid = self._summary.grid
        if grid.reach != before.reach:  # the first map is there, and no fault has come yet
            self._live.say("\n".join(grid.reach))
        if (added := len(grid.possible) - len(before.possible)) > 0:
            self._live.say(f"The map adds {counted(added, 'cell')}.")
        if why := why_no_alerts(self._campaign.space):
            self._say_once(why, why)
        self._show_news()
        for cell in self._summary.grid.cells:
            if cell.text and not cell.is_open and cell.id not in self._announced:
                self._announced.add(cell.id)
                if not self._live.redraws:
                    self._live.say(f"  {grid_tables.cell_name(cell.id)}: {grid_tables.cell_words(cell)}")

    def _show_news(self) -> None:
        """Show the findings and the notes on a boot that have not been shown yet."""
        for finding in self._summary.findings:
            if finding.kind == FAILED_AFTER_DEPLOYMENT:  # it needs no repeat, and its cell is shown at once
                continue
            self._say_once(finding.named_cause or (finding.kind, finding.cause), early_text(finding))
        for note in self._summary.boot_notes:
            self._say_once(note, note)
        if self._campaign.space.boots.resets_need_playbooks and self._campaign.grid.has_baseline:
            self._say_once(SLOW_RESETS, self._slow_resets())

    def _say_once(self, topic: object, text: str) -> None:
        if topic not in self._said:
            self._said.add(topic)
            self._live.say(text)

    def _slow_resets(self) -> str:
        """Return what it costs that each reset runs the playbooks."""
        slow = set(self._campaign.grid.cells_with_resets)
        cells = [cell for cell in self._summary.grid.cells if cell.is_open and cell.id in slow]
        if not cells:
            return SLOW_RESETS
        minutes = _minutes(sum(cell.takes_s for cell in cells))
        return (
            f"{SLOW_RESETS} Last come the {counted(len(cells), 'cell')} that need one, for about {minutes}."
        )

    def show(self, labs: int) -> None:
        """Show the grid as far as it is filled in."""
        if not self._live.is_due:
            return
        grid = self._summary.grid
        lines = [f"{took(self._spent_s())}, {counted(labs, 'lab')}: {grid_tables.done_words(grid)}"]
        doing = "; ".join(self._doing())
        lines += textwrap.wrap(doing, grid_tables.WIDTH) if self._live.redraws else filter(None, [doing])
        if self._live.redraws:
            running: set[CellId] = set()
            for episode in self._running.values():
                running.update(self._campaign.cells_in(episode))
            lines += one_screen.grid_lines(grid, running)
        self._live.show(lines)

    def _doing(self) -> Iterator[str]:
        """Yield what each busy lab does, in a few words."""
        for lab in lab_activities(self._folder):
            episode = self._running.get(lab.episode)
            if lab.run is None:
                yield f"lab {lab.number} {lab.step}"
            elif episode and episode.trial.purpose == "boot":
                yield f"lab {lab.number} booting all hosts"
            elif episode:
                cells = map(grid_tables.cell_name, self._campaign.cells_in(episode))
                company = f" and {len(episode.trial.cells) - 1} more" if episode.trial.cells else ""
                yield f"lab {lab.number} {lab.step} {next(cells, 'a measurement')}{company}"

    def _summarize(self) -> None:
        summary = self._summary
        summary.grid = self._campaign.whole_grid
        of_cells = list(cell_certificates(self._campaign, summary.grid))
        summary.grid.cells = [*map(failed_unit_cells.cell_of, self._failed_rows), *summary.grid.cells]
        if summary.earlier:
            mark_changes(summary.grid, summary.earlier)
        of_units = failed_unit_cells.findings_of(self._failed_rows)
        summary.findings = simplest_of_each_cause([*of_units, *of_cells, *summary.inherited.findings])
        space = self._campaign.space
        summary.boot_notes = list(ColdStart.of(space).notes(space))[:MOST_ITEMS]

    def _save(self) -> None:
        super()._save()
        self._fruitless.clear()
        if self._campaign.space.cluster.restores:
            self._fixes.follow(self._summary.findings)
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
        return [*space.subject.notes, *filter(None, [why_no_alerts(space)])]

    def _opening(self) -> list[str]:
        return [opening(self._campaign.space, self._summary, self._most_labs), *words.notes(self._summary)]


def opening(space: Space, summary: GridSummary, labs: int) -> str:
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


def _minutes(seconds: float) -> str:
    return f"{math.ceil(seconds / 60)} min"
