# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed grid` and `testbed search` share: they run a campaign's episodes in labs, and store them."""

from __future__ import annotations

import math
import time
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils.mistake import Mistake
from ..inputs.full_disk import require_room
from ..plan.promises import promises_of
from ..strategy.drawable import leave_out
from ..strategy.durations import sample_plan
from ..strategy.episode_scenario import scenario_of
from ..strategy.outcome import Outcome
from ..strategy.redeploying import runs_playbooks
from ..strategy.trial import Episode
from . import journal, resuming, words
from .campaign import Campaign
from .certificates import open_hangs
from .episode import LabUnusable
from .job import Job
from .labs import Labs
from .live import Live
from .summary import MOST_ITEMS, Summary

# Violations are planted in the first passing episodes, and then in every so many.
PLANT_FIRST = 2
PLANT_EVERY = 25
HOPELESS = 20
"""A campaign ends early if it has nothing but inconclusive episodes after so many."""


class Runner[OwnCampaign: Campaign](ABC):
    """Hands the episodes of a campaign to the labs, and keeps its journal and its summary up to date.

    The campaign continues after the episodes in its folder, if there are any. The summary is written after
    each episode, so that even a campaign that is killed can be read and merged.

    A subclass says when the work ends, what the user sees, and how failures become findings.
    """

    def __init__(self, campaign: OwnCampaign, summary: Summary, folder: Path, live: Live):
        self._campaign = campaign
        self._summary = summary
        self._folder = folder
        self._live = live
        self._began_s = time.monotonic()
        self._started_s: dict[int, float] = {}
        """When each running episode was handed out, by its number."""
        self._running: dict[str, Episode] = {}
        """The episodes that the labs have, by their names."""
        self._inconclusive_in_a_row = 0

    @abstractmethod
    def left_s(self) -> float:
        """Return for how long the work may go on; 0 or less ends it."""

    @abstractmethod
    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return a job beside those that are running. `needs_reset` says that its lab is reset anyway."""

    @abstractmethod
    def show(self, labs: int) -> None:
        """Show the progress."""

    @abstractmethod
    def _notes(self) -> list[str]:
        """Return what a reader of the results must know about the campaign's settings."""

    @abstractmethod
    def _opening(self) -> list[str]:
        """Return the lines before the first episode."""

    @abstractmethod
    def _summarize(self) -> None:
        """Put the grid and the findings so far into the summary."""

    @abstractmethod
    def _store(self, episode: Episode, records: Path | None) -> None:
        """Write an episode into the journal, and keep its records if they are wanted."""

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Run all episodes, and complete the summary. Raises InputError or LabUnusable if none can start."""
        space = self._campaign.space
        summary = self._summary
        samples = {name: scenario_of(sample_plan(name, space), 1, space) for name in space.choices}
        leave_out(labs.check(samples), space)
        self._resume()
        self._describe()
        self._save()
        self._live.say("\n".join(self._opening()))
        try:
            labs.carry_out(self, interrupted)
            summary.ended_early = self._why_ended_early(interrupted())
        except LabUnusable as error:
            summary.ended_early = f"The {summary.command} ended early. {error.reason}"
            summary.early_status = error.status
        self._save()

    def _why_ended_early(self, was_interrupted: bool) -> str:
        return (
            f"The {self._summary.command} was interrupted; --resume continues it." if was_interrupted else ""
        )

    def _resume(self) -> None:
        space = self._campaign.space
        summary = self._summary
        if summary.variants not in ([], space.variants):
            given = f"a cluster that now supports {', '.join(space.variants)}"
            raise space.subject.source.refused(
                Mistake("resume", given=given, allowed=", ".join(summary.variants))
            )
        stored = resuming.restore(self._campaign, summary.inherited, self._folder)
        journal.prepare(self._folder)
        # The time counts from now: checking slow hosts can take minutes.
        spent_s = max([summary.inherited.spent_s, *(episode.at_s for episode in stored)])
        self._began_s = time.monotonic() - spent_s

    def _describe(self) -> None:
        """Put what is known before the first episode into the summary."""
        space = self._campaign.space
        summary = self._summary
        summary.variants = space.variants
        summary.notes = [*self._notes(), *words.inherited(summary)]
        summary.totals = self._campaign.totals
        summary.measured = self._campaign.measuring.words
        summary.longest_outage_s = space.subject.longest_outage_s
        summary.guessed_limit = space.subject.guessed_limit
        summary.resets_system = space.profile.resets_system
        summary.runs_commands = space.subject.parsed.workload.runs_commands
        if summary.runs_commands:
            promises = promises_of(space.system, space.cluster)
            summary.reads_back = promises.measures_losses
            summary.checks_data = bool(
                summary.reads_back or promises.checks or promises.verify or promises.antithesis
            )

    def _save(self) -> None:
        campaign = self._campaign
        summary = self._summary
        summary.spent_s = self._spent_s()
        summary.site_map = campaign.space.services.site_map
        summary.hangs = open_hangs(campaign, summary.inherited.hangs)
        summary.explained_hangs = campaign.hangs.explained
        summary.suspects = [*summary.inherited.suspects, *campaign.suspects.listed][:MOST_ITEMS]
        summary.accepted = campaign.accepting.listed
        summary.timing = campaign.space.timing
        self._summarize()
        summary.write(self._folder)

    def _spent_s(self) -> float:
        return round(time.monotonic() - self._began_s, 2)

    @property
    def _is_hopeless(self) -> bool:
        return self._inconclusive_in_a_row >= HOPELESS and not self._campaign.totals.passed

    @property
    def _inherited_records(self) -> list[str]:
        """The records that another release has kept."""
        inherited = self._summary.inherited
        return [finding.records for finding in inherited.findings] + [
            hang.records for hang in inherited.hangs
        ]

    def _job(
        self, running: Sequence[Job], needs_reset: bool, left_s: float = math.inf, may_plant: bool = True
    ) -> Job | None:
        """Return the episode that the campaign wants next as a job; the labs have `left_s` together."""
        campaign = self._campaign
        self._running = {job.name: job.about for job in running}  # a lab may have been lost with its job
        episode = campaign.next_episode(list(self._running.values()), left_s, needs_reset)
        if episode is None:
            return None
        name = f"{self._summary.scenario}-{episode.number}"
        self._running[name] = episode
        self._started_s[episode.number] = self._spent_s()
        is_due_to_plant = campaign.totals.passed < PLANT_FIRST or episode.number % PLANT_EVERY == 0
        variants = [campaign.space.choices[fault.variant].variant for fault in episode.plan.faults]
        return Job(
            name,
            campaign.scenario(episode),
            episode,
            episode.options,
            plant=may_plant and is_due_to_plant,
            chain=campaign.chain_length(episode),
            runs_playbooks=any(map(runs_playbooks, variants)),
            only_boots=episode.trial.purpose == "boot",
            site_map=campaign.space.services.site_map,
        )

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode; raises OSError if the disk is full, which may have spoiled it."""
        require_room(self._folder)
        episode = self._finished(job.about, outcome)
        self._campaign.record(episode)
        self._running.pop(job.name, None)
        self._store(episode, records)
        self._save()
        if episode.outcome.inconclusive and not episode.outcome.failures:
            self._inconclusive_in_a_row += 1
        else:
            self._inconclusive_in_a_row = 0

    def _finished(self, started: Episode, outcome: Outcome) -> Episode:
        """Return an episode with its outcome and its times, as the journal stores it."""
        episode = started.model_copy()
        episode.at_s = self._spent_s()
        episode.took_s = round(episode.at_s - self._started_s.pop(episode.number), 2)
        episode.follows = int(outcome.follows.rpartition("-")[2] or 0)  # see the name in `_job`
        episode.outcome = outcome.model_copy(update={"follows": ""})
        if episode.trial.purpose != "measure":  # no stage reads its timing, so the journal need not have it
            episode.outcome.search = outcome.search.model_copy(update={"timing": None})
        return episode
