# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A search from its start to its summary: it spends a budget on the episodes that a campaign wants."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from pathlib import Path

from ...module_utils.mistake import Mistake
from ...module_utils.words import counted, listed
from ..plan.own_tests import tests_of
from ..report.words import took
from ..scenario.search import SWEEPING
from ..strategy.campaign import Campaign
from ..strategy.chains import draw_length
from ..strategy.coverage import not_drawn, variants_needed
from ..strategy.drawable import leave_out, left_out_words
from ..strategy.durations import sample_plan
from ..strategy.episode_scenario import scenario_of
from ..strategy.findings.short_waits import after_short_wait
from ..strategy.first_start import synced_first
from ..strategy.grid.grid_results import GridResults
from ..strategy.opening import promised_variants
from ..strategy.outcome import Outcome, as_failure, finding_name
from ..strategy.plan_words import plan_words
from ..strategy.real_times import with_real_times
from ..strategy.redeploying import redeploys
from ..strategy.space import Space
from ..strategy.sweep.traced_states import TracedStates
from ..strategy.trial import Episode
from . import compared_runs, journal, resuming, words
from .activity import activity
from .cell_certificates import cell_certificates
from .certificates import certificates, open_hangs
from .episode import LabUnusable
from .labs import Job, Labs
from .live import Live
from .summary import MOST_ITEMS, Summary

# Violations are planted in the first passing episodes, and then in every so many.
PLANT_FIRST, PLANT_EVERY = 2, 25
# A search ends early if it has nothing but void episodes after so many.
HOPELESS = 20
STOPPED = "The search stopped at its first confirmed finding; --resume without --fail-fast continues it."


class Search:
    """The work of a search. It continues after the episodes in its folder, if there are any."""

    INTERRUPTED = "The search was interrupted; --resume continues it."
    ENDED_EARLY = "The search ended early."

    def __init__(self, space: Space, summary: Summary, folder: Path, live: Live, fail_fast: bool = False):
        self._fail_fast = fail_fast
        self._summary, self._folder, self._live = summary, folder, live
        certified = [each.kind for each in summary.inherited.findings if each.is_done and each.rate.failed]
        self._campaign = Campaign(space, (summary.shards[0], summary.of_shards), certified)
        self._began_s = time.monotonic()
        self._started_s: dict[int, float] = {}
        """When each running episode was handed out, by its number."""
        self._running: dict[str, Episode] = {}
        """The episodes that the labs have, by their names."""
        self._void_in_a_row = 0

    def run(self, labs: Labs, interrupted: Callable[[], bool]) -> None:
        """Search, and complete the summary. Raises InputError or LabUnusable if nothing can be started."""
        space, summary = self._campaign.space, self._summary
        samples = {name: scenario_of(sample_plan(name, space), 1, space) for name in space.choices}
        leave_out(labs.check(samples), space)
        self._begin()
        try:
            labs.carry_out(self, interrupted)
            summary.ended_early = self.INTERRUPTED if interrupted() else ""
            if self._has_enough:
                summary.ended_early = STOPPED
        except LabUnusable as error:
            summary.ended_early = f"{self.ENDED_EARLY} {error.reason}"
            summary.early_status = error.status
        self._save()
        for finding in (finding for finding in summary.findings if finding.records):
            finding.leads = compared_runs.leads_for(self._folder, finding) or finding.leads
        summary.write(self._folder)

    def _save(self) -> None:
        """Write the summary, so that even a search that is killed can be merged."""
        self._summary.spent_s = self._spent_s()
        self._summary.grid = self._grid()
        self._summary.site_map = self._campaign.space.services.site_map
        of_cells = cell_certificates(self._campaign, self._summary.grid)
        self._summary.findings = certificates(self._campaign, self._summary.inherited.findings, of_cells)
        self._summary.hangs = open_hangs(self._campaign, self._summary.inherited.hangs)
        self._summary.explained_hangs = self._campaign.hangs.explained
        self._summary.suspects = [*self._summary.inherited.suspects, *self._campaign.suspects.listed][
            :MOST_ITEMS
        ]
        self._summary.accepted = self._campaign.accepting.listed
        self._summary.timing = self._campaign.space.timing
        self._summary.sweep = self._campaign.sweep.results
        self._summary.write(self._folder)

    def _grid(self) -> GridResults:
        return self._campaign.whole_grid

    def _begin(self) -> None:
        space, summary = self._campaign.space, self._summary
        if summary.variants not in ([], space.variants):
            given = f"a cluster that now supports {', '.join(space.variants)}"
            raise space.subject.source.refused(
                Mistake("resume", given=given, allowed=", ".join(summary.variants))
            )
        ends_s = [each.at_s for each in resuming.restore(self._campaign, summary.inherited, self._folder)]
        journal.prepare(self._folder)
        # The budget starts now: checking slow hosts can take minutes.
        self._began_s = time.monotonic() - max([summary.inherited.spent_s, *ends_s])
        summary.variants, summary.notes = space.variants, [*self._notes(), *words.inherited(summary)]
        summary.totals, summary.not_drawn = self._campaign.totals, not_drawn(space)
        summary.workloads, summary.measured = list(space.subject.workloads), self._campaign.measuring.words
        summary.longest_outage_s = space.subject.longest_outage_s
        summary.promised = [] if summary.is_grid else promised_variants(space)
        summary.runs_commands = space.subject.parsed.workload.runs_commands
        if summary.runs_commands:
            tests = tests_of(space.system, space.cluster)
            summary.reads_back = any(load.store for load in tests.named_loads.values())
            summary.checks_data = bool(summary.reads_back or tests.checks or tests.verify or tests.antithesis)
        summary.resets_system = space.profile.resets_system
        self._save()
        self._live.say("\n".join(self._opening()))

    def _notes(self) -> list[str]:
        return notes_of(self._campaign.space)

    def _opening(self) -> list[str]:
        space, summary = self._campaign.space, self._summary
        effect = (
            "This erases the data" if space.profile.resets_system else "It stops if the site does not recover"
        )
        start = f"Searching {summary.scenario} for {took(max(self.left_s(), 0))}. {effect}."
        return [start, *words.notes(summary), minimum_words(space, summary)]

    def _spent_s(self) -> float:
        return round(time.monotonic() - self._began_s, 2)

    @property
    def _has_enough(self) -> bool:
        return self._fail_fast and any(finding.shrinker for finding in self._campaign.findings)

    @property
    def _is_hopeless(self) -> bool:
        return self._void_in_a_row >= HOPELESS and not self._campaign.totals.passed

    def left_s(self) -> float:
        """Return what is left of the budget. The controls of accepted failures may exceed it."""
        if self._is_hopeless or self._has_enough:
            return 0.0
        left_s = self._summary.budget_s - self._spent_s()
        return max(left_s, 1.0) if self._campaign.accepting.wants_runs else left_s

    def next_job(self, running: Sequence[Job], needs_reset: bool = False) -> Job | None:
        """Return the episode that the campaign wants next; after the budget, only one at a time."""
        if running and self._spent_s() >= self._summary.budget_s:
            return None
        return self._job(running, (len(running) + 1) * self.left_s(), needs_reset)

    def _job(self, running: Sequence[Job], left_s: float, needs_reset: bool) -> Job | None:
        campaign = self._campaign
        self._running = {job.name: job.about for job in running}  # a lab may have been lost with its job
        episode = campaign.next_episode(list(self._running.values()), left_s, needs_reset)
        if episode is None:
            return None
        self._started_s[episode.number] = self._spent_s()
        if all(each.trial.purpose != "measure" for each in (episode, *(job.about for job in running))):
            self._show_measured()
        plant = not campaign.findings and (
            campaign.totals.passed < PLANT_FIRST or episode.number % PLANT_EVERY == 0
        )
        name = f"{self._summary.scenario}-{episode.number}"
        self._running[name] = episode
        return Job(
            name,
            campaign.scenario(episode),
            episode,
            plant=plant,
            chain=draw_length(campaign.space, episode),
            exploring=campaign.is_exploring(episode),
            heal_from_s=episode.heal_from_s,
            watches=episode.watches,
            runs_alone=episode.runs_alone,
            site_map=campaign.space.services.site_map,
            runs_playbooks=any(
                redeploys(campaign.space.choices[fault.variant].variant) for fault in episode.plan.faults
            ),
        )

    def _show_measured(self) -> None:
        if (measured := self._campaign.measuring.words) != self._summary.measured:
            self._summary.measured = measured
            self._live.say(measured)

    def record(self, job: Job, outcome: Outcome, records: Path | None) -> None:
        """Count and store an episode."""
        if job.about.short_wait_s:
            outcome = after_short_wait(outcome, job.about.trial.kind)
        at_s, follows = self._spent_s(), int(outcome.follows.rpartition("-")[2] or 0)
        timing = outcome.timing if job.about.trial.purpose == "measure" else None
        own = {
            "outcome": outcome.model_copy(update={"timing": timing, "follows": ""}), "follows": follows,
            "at_s": at_s, "took_s": round(at_s - self._started_s.pop(job.about.number), 2),
        }  # fmt: skip
        episode = job.about.model_copy(update=own)
        if episode.trial.purpose == "search":  # the other stages know their plans by the planned times
            real = with_real_times(episode.plan, outcome.real_times, self._campaign.space)
            if follows:
                real = synced_first(real, self._campaign.space)
            episode.trial = episode.trial._replace(plan=real)
        self._campaign.record(episode)
        self._running.pop(job.name, None)
        inherited = self._summary.inherited
        kept = [each.records for each in inherited.findings] + [each.records for each in inherited.hangs]
        journal.store(self._folder, self._campaign, episode, records, kept)
        compared_runs.keep(self._folder, self._campaign, episode, records)
        self._save()
        self._void_in_a_row = self._void_in_a_row + 1 if outcome.void and not outcome.failures else 0

    def show(self, labs: int) -> None:
        """Show the time, the rate, the void episodes, the coverage and the findings."""
        summary = self._summary
        summary.spent_s = self._spent_s()
        lines = [f"{took(summary.spent_s)} of {took(summary.budget_s)}, {counted(labs, 'lab')}"]
        lines += words.progress(summary)
        for finding in self._campaign.findings:
            name = as_failure(finding.kind, finding_name(finding.kind))
            if not finding.is_first:
                name += ", another cause"
            lines.append(f"{name}: {finding.phase}, {counted(len(finding.plan.faults), 'fault')}")
        lines += [f"{counted(len(summary.hangs), 'open hang')}"] * bool(summary.hangs)
        self._live.show([*lines, *(activity(self._folder, self._doing()) if self._live.is_due else ())])

    def _doing(self) -> dict[str, str]:
        """Return the purpose and the plan of each running episode, by its name."""
        return {
            name: f"{episode.trial.purpose}: {plan_words(episode.plan, self._campaign.space) or 'no fault'}"
            for name, episode in self._running.items()
        }


def minimum_words(space: Space, summary: Summary) -> str:
    """Return what a pass needs."""
    if space.columns:
        cells = "the grid's crashes, pauses, cuts, reboots and rounds"
        return f"A pass needs {counted(summary.min_episodes, 'judged episode')}, with {cells}."
    count = len(space.variants)
    variants = f"{variants_needed(summary.min_episodes, count)} of {counted(count, 'variant')}"
    return f"A pass needs {counted(summary.min_episodes, 'judged episode')}, with {variants}."


def notes_of(space: Space) -> list[str]:
    """Return what a search changes in its scenario, and what it draws."""
    load = f"{space.short_ms / 1000:g} s of load and " * bool(space.pace.episode_ms)
    most = counted(space.subject.search.max_faults, "fault")
    drawn = f"An episode has {load}up to {most}: {', '.join(space.variants)}."
    if TracedStates(space).of_series():
        drawn += (
            f" Crash points get {100 * (space.subject.search.crash_points or SWEEPING):g} % of the searching."
        )
    if spared := sorted(space.services.spared):
        drawn += f" No fault hits {listed(spared)}."
    return [*space.subject.notes, drawn, *filter(None, [left_out_words(space)])]
