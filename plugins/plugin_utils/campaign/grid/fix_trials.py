# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Try the remedies of a grid's findings in copies of its twin. These runs never count for the grid."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path

from ....module_utils.words import counted
from ...diagnosis.diagnosis import Remedy, TriedFix
from ...strategy.boots import Missing
from ...strategy.outcome import Outcome
from ...strategy.trial import Episode, Trial
from ..cause_words import safe_remedy
from ..job import Job
from ..live import Live
from ..summary import Certificate, Part
from .cell_progress import MAX_INCONCLUSIVE_RUNS, CellProgress, cell_records_name
from .cells import cells_of
from .column import plan_of
from .columns import all_columns
from .columns.cold_start import ColdStart
from .display.grid_tables import cell_name
from .grid_campaign import GridCampaign
from .repeats import needed_stretch
from .stages.boots import boot_trial

RUNS_TO_PASS = 2
TRIED_UNITS = 3
"""Of the units that share a finding, only so many get a cell tried. All get the fix."""
NO_COPY = "that needs a copy of the twin beside it"
BOOT = "a boot of all hosts"
RUN_S = 60.0
"""About how long one run keeps a lab busy, with its reset and its tasks."""


@dataclass
class _Trial:
    """The runs of one cell with all `remedies` of its finding; each repeats the `failing` episode's plan.

    If that episode is a boot, they only have to bring one `part` back.
    """

    owner: Certificate | Part
    """What gets the result."""
    remedies: Sequence[Remedy]
    failing: Episode
    part: Missing | None = None
    passed: list[Episode] = field(default_factory=list)
    failed: list[Episode] = field(default_factory=list)
    inconclusive: list[Episode] = field(default_factory=list)

    def tries_same_fix(self, other: _Trial) -> bool:
        """Return whether two trials apply the same remedies, for the sake of the same one."""
        return (self.remedies, self.own_remedy) == (other.remedies, other.own_remedy)

    @property
    def own_remedy(self) -> Remedy | None:
        """The one of the `remedies` that its cell needs."""
        return self.owner.diagnosis.remedy if self.owner.diagnosis else None

    @property
    def has_passed(self) -> bool:
        """Whether enough runs have passed. One is enough if the remedy corrects a recorded setting."""
        return not self.failed and len(self.passed) >= self._runs_to_pass

    @property
    def _runs_to_pass(self) -> int:
        diagnosis = self.owner.diagnosis
        return 1 if diagnosis and diagnosis.is_recorded_setting else RUNS_TO_PASS

    @property
    def missing_runs(self) -> int:
        """How many more runs it needs, if they pass."""
        is_over = self.failed or len(self.inconclusive) >= MAX_INCONCLUSIVE_RUNS
        return 0 if is_over else self._runs_to_pass - len(self.passed)


class FixTrials:
    """The work for a grid's idle copies: one cell of each finding runs with its remedy, from a reset.

    Only a confirmed finding gets a trial. A single failure ends that, as a remedy must pass every time.
    """

    def __init__(self, campaign: GridCampaign, live: Live):
        self._campaign = campaign
        self._live = live
        self._trials: list[_Trial] = []
        self._jobs = 0

    def follow(self, findings: Sequence[Certificate]) -> None:
        """Take the present findings. A trial keeps its cell and its runs while its remedies stay."""
        earlier = self._trials
        self._trials = []
        for wanted in _trials_of(self._campaign, findings):
            trial = next((trial for trial in earlier if trial.tries_same_fix(wanted)), wanted)
            earlier = [other for other in earlier if other is not trial]
            trial.owner = wanted.owner
            self._trials.append(trial)

    def left_s(self) -> float:
        """Return for how long the missing runs will keep one lab busy."""
        return RUN_S * sum(trial.missing_runs for trial in self._trials)

    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return a missing run; those of the trial with the fewest running ones go first."""

        def running_runs(trial: _Trial) -> int:
            return sum(job.about is trial for job in running)

        for trial in sorted(self._trials, key=running_runs):
            if running_runs(trial) < trial.missing_runs:
                self._jobs += 1
                scenario = self._campaign.scenario(self._episode_of(trial))
                return Job(
                    f"fix-{self._jobs}", scenario, trial, remedies=trial.remedies, only_boots=bool(trial.part)
                )
        return None

    def _episode_of(self, trial: _Trial) -> Episode:
        """Return the episode to run, with faults that are long enough for a pass.

        A failure needs less time: a crash need not wait for a restart, nor a reboot for a slow shutdown.
        """
        space = self._campaign.space
        episode = trial.failing
        ids = self._campaign.cells_of(episode.plan)
        cell = next((cell for cell in cells_of(space) if cell.id in ids), None)
        if cell is None or trial.part:
            return episode
        too_short = CellProgress(space, inconclusive=[episode, *trial.inconclusive])
        plan = plan_of(cell, space, needed_stretch(cell, too_short))
        if plan.duration_ms <= episode.plan.duration_ms:
            return episode
        return episode.model_copy(update={"trial": Trial(episode.trial.purpose, plan)})

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count a run."""
        trial: _Trial = job.about
        episode = trial.failing.model_copy(update={"outcome": outcome})
        if _missing_part(trial, episode) or not all(
            self._campaign.accepting.covers(kind, episode.plan) or _is_other_finding(trial, outcome, kind)
            for kind in outcome.failures
        ):
            trial.failed.append(episode)
        elif outcome.inconclusive or outcome.site.began_in_outage:
            trial.inconclusive.append(episode)
        else:
            trial.passed.append(episode)

    def show(self, labs: int) -> None:
        """Show how many remedies are still being tried."""
        open_trials = sum(trial.missing_runs > 0 for trial in self._trials)
        self._live.show([f"{counted(labs, 'lab')}: fixes of {counted(open_trials, 'cell')} left to try"])

    def complete_findings(self, obstacle: str) -> None:
        """Give each finding the result of its trial; `obstacle` says why one has not come to its end."""
        for trial in self._trials:
            cells = self._campaign.cells_of(trial.failing.plan)
            fix = TriedFix(cell=BOOT if trial.part else " and ".join(map(cell_name, cells)))
            if trial.failed:
                fix.has_failed = True
                fix.text = self._text_of(trial, trial.failed)
            elif trial.has_passed:
                fix.has_passed = True
                fix.text = self._text_of(trial, trial.passed)
            elif trial.missing_runs:
                fix.obstacle = obstacle
            else:
                fix.obstacle = trial.inconclusive[-1].outcome.reason or "the site was already down"
            trial.owner.fix = fix

    def _text_of(self, trial: _Trial, runs: list[Episode]) -> str:
        """Return what some runs of a trial have shown, in the words of a cell."""
        if trial.part:
            missing = _missing_part(trial, runs[0])
            return missing.words if missing else f"{trial.part.part} came back"
        outcome = runs[0].outcome
        if outcome.failures and all(_is_other_finding(trial, outcome, kind) for kind in outcome.failures):
            return "only its other finding is left"
        column = all_columns()[self._campaign.cells_of(trial.failing.plan)[0].fault]
        return column.words(runs[0], runs, self._campaign.space)


def _is_other_finding(trial: _Trial, outcome: Outcome, kind: str) -> bool:
    """Return whether a cell has failed in the same way without the fix, for a cause that is not the fix's."""
    before = trial.failing.outcome.explanations.diagnoses.get(kind)
    now = outcome.explanations.diagnoses.get(kind)
    if not (before and now and now.cause and now.cause == before.cause):
        return False
    own = trial.owner.diagnosis
    has_two_sources = len(trial.failing.outcome.failures) > 1 and kind in trial.failing.outcome.failures
    return has_two_sources and own is not None and own.cause != now.cause and now.remedy not in trial.remedies


def _missing_part(trial: _Trial, episode: Episode) -> Missing | None:
    """Return what a boot still lacks of a trial's unit, such as the unit itself or one of its ports."""
    boot = episode.outcome.site.boot
    if not (boot and trial.part):
        return None
    return next((missing for missing in boot.missing if missing.unit == trial.part.unit), None)


def _trials_of(campaign: GridCampaign, findings: Sequence[Certificate]) -> Iterator[_Trial]:
    for finding in findings:
        yield from islice(_trials_of_finding(campaign, finding), TRIED_UNITS)


def _trials_of_finding(campaign: GridCampaign, finding: Certificate) -> Iterator[_Trial]:
    """Yield a trial for each part that has a remedy. One confirmed cell stands for all of its cause."""
    remedies = list(filter(None, map(safe_remedy, finding.parts)))
    episodes = {cell_records_name(found.episode): found.episode for found in campaign.cell_findings.findings}
    for part in filter(safe_remedy, finding.parts):
        owner = part if finding.units else finding
        episode = episodes.get(part.records)
        if finding.rate.failed and episode and campaign.cells_of(episode.plan):
            yield _Trial(owner, remedies, episode)
            continue
        space = campaign.space
        for lack in filter(space.boots.is_confirmed, ColdStart.of(space).failed_parts(space)):
            if lack.missing.diagnosis == part.diagnosis:
                yield _Trial(
                    owner, remedies, Episode(number=0, trial=boot_trial(space), seed=1), lack.missing
                )
