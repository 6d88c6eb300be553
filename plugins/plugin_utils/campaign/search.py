# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A search from its start to its summary: it spends a budget on the episodes that a campaign wants."""

from __future__ import annotations

import math
import time
from collections import deque
from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils.words import counted
from ..report.words import took
from ..strategy.campaign import Campaign
from ..strategy.coverage import not_drawn, variants_needed
from ..strategy.outcome import Outcome, title_of
from ..strategy.space import Space
from . import journal, resuming, words
from .episode import LabUnusable
from .labs import Job, Labs
from .live import Live
from .summary import Summary, certificates, open_hangs, slug

# Violations are planted in the first passing episodes, and then in every so many.
PLANT_FIRST, PLANT_EVERY = 2, 25
# A search ends early if it has nothing but void episodes after so many.
HOPELESS = 20
# The rate of episodes is that of the latest so many.
RECENT = 30


class Search:
    """The work of a search. It continues after the episodes in its folder, if there are any."""

    def __init__(self, space: Space, summary: Summary, folder: Path, live: Live):
        self._summary, self._folder, self._live = summary, folder, live
        certified = [each.kind for each in summary.inherited.findings if each.is_done and each.rate.failed]
        self._campaign = Campaign(space, (summary.shards[0], summary.of_shards), certified)
        self._began_s, self._ends_s = time.monotonic(), deque[float](maxlen=RECENT)
        self._void_in_a_row = 0

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Search, and complete the summary. Raises InputError or LabUnusable if nothing can be started."""
        space, summary = self._campaign.space, self._summary
        space.leave_out(labs.check({name: space.scenario(space.sample(name), 1) for name in space.choices}))
        self._begin()
        try:
            labs.carry_out(self, interrupted)
            summary.ended_early = "The search was interrupted; --resume continues it." * interrupted()
        except LabUnusable as error:
            summary.ended_early = f"The search ended early. {error.reason}"
            summary.early_status = error.status
        self._save()

    def _save(self) -> None:
        """Write the summary, so that even a search that is killed can be merged."""
        self._summary.spent_s = self._spent_s()
        self._summary.findings = certificates(self._campaign, self._summary.inherited.findings)
        self._summary.hangs = open_hangs(self._campaign, self._summary.inherited.hangs)
        self._summary.explained_hangs = self._campaign.explained_hangs
        self._summary.write(self._folder)

    def _begin(self) -> None:
        space, summary = self._campaign.space, self._summary
        if summary.variants not in ([], list(space.choices)):
            given = f"given a cluster that now supports {', '.join(space.choices)}"
            raise space.subject.source.refused([f"resume: {given}; allowed: {', '.join(summary.variants)}"])
        self._ends_s += (
            each.at_s for each in resuming.restore(self._campaign, summary.inherited, self._folder)
        )
        journal.prepare(self._folder)
        # The budget starts now: checking slow hosts can take minutes.
        self._began_s = time.monotonic() - max([summary.inherited.spent_s, *self._ends_s])
        summary.variants, summary.notes = list(space.choices), [*notes_of(space), *words.inherited(summary)]
        summary.totals, summary.not_drawn = self._campaign.totals, not_drawn(space)
        self._save()
        start = (
            f"Searching {summary.scenario} for {took(max(self.left_s(), 0))}. Every episode erases the data."
        )
        self._live.say("\n".join([start, *summary.notes, minimum_words(space, summary)]))

    def _spent_s(self) -> float:
        return round(time.monotonic() - self._began_s, 2)

    def left_s(self) -> float:
        """Return what is left of the budget."""
        is_hopeless = self._void_in_a_row >= HOPELESS and not self._campaign.totals.passed
        return 0.0 if is_hopeless else self._summary.budget_s - self._spent_s()

    def next_job(self, running: Sequence[Job]) -> Job:
        """Return the episode that the campaign wants next."""
        campaign, ends_s = self._campaign, self._ends_s
        # The first episodes are slow, as labs are being created.
        is_known = len(ends_s) > (RECENT // 2 if self.left_s() > self._spent_s() else 2)
        per_s = (len(ends_s) - 1) / max(self._spent_s() - ends_s[0], 1.0) if is_known else math.inf
        episode = campaign.next_episode([job.about for job in running], per_s * self.left_s())
        plant = not campaign.findings and (
            campaign.totals.passed < PLANT_FIRST or episode.number % PLANT_EVERY == 0
        )
        name, alone = f"{self._summary.scenario}-{episode.number}", episode.trial.purpose == "repeat"
        return Job(name, campaign.scenario(episode), episode, plant and not alone, alone)

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode."""
        episode = job.about.model_copy(update={"outcome": outcome, "at_s": self._spent_s()})
        self._ends_s.append(episode.at_s)
        self._campaign.record(episode)
        inherited = self._summary.inherited
        kept = [each.records for each in inherited.findings] + [each.records for each in inherited.hangs]
        journal.store(self._folder, self._campaign, episode, records, kept)
        self._save()
        self._void_in_a_row = self._void_in_a_row + 1 if outcome.void and not outcome.failures else 0

    def show(self, labs: int) -> None:
        """Show the time, the rate, the void episodes, the coverage and the findings."""
        summary = self._summary
        summary.spent_s = self._spent_s()
        lines = [f"{took(summary.spent_s)} of {took(summary.budget_s)}, {counted(labs, 'lab')}"]
        lines += [
            words.headline(summary),
            *[f"void: {words.void_words(summary)}"] * bool(summary.totals.void),
        ]
        lines += [
            f"{slug(title_of(each.kind))}: {each.stage}, {counted(len(each.plan.faults), 'fault')}"
            for each in self._campaign.findings.values()
        ]
        lines += [f"{counted(len(summary.hangs), 'open hang')}"] * bool(summary.hangs)
        self._live.show(lines)


def minimum_words(space: Space, summary: Summary) -> str:
    """Return what a pass needs."""
    count = len(space.choices)
    variants = f"{variants_needed(summary.min_episodes, count)} of {counted(count, 'variant')}"
    return f"A pass needs {counted(summary.min_episodes, 'judged episode')}, with {variants}."


def notes_of(space: Space) -> list[str]:
    """Return what a search changes in its scenario, and what it draws."""
    durations = " to ".join(dict.fromkeys(f"{end(space.durations_ms) / 1000:g}" for end in (min, max)))
    most = counted(space.subject.search.max_faults, "fault")
    drawn = f"An episode has {durations} s of load and up to {most}: {', '.join(space.choices)}."
    return [*space.subject.notes, drawn, *filter(None, [space.left_out_words])]
