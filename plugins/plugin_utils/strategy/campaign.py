# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a campaign knows, and which episode it wants next. Pure.

Everything follows from the episodes so far, so reading them again resumes a campaign.
"""

from __future__ import annotations

import itertools
from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence
from copy import copy
from functools import cached_property
from typing import Any

from ..inputs.seeds import sub_seed
from ..records.judgement import Doubt
from ..scenario.search import SWEEPING
from .budget import Budget
from .chains import Chains, replays
from .confirming import CONFIRMING_RUNS
from .coverage import FREE_EPISODES, MOST_ATTEMPTS
from .draw import draw_plan
from .fault_plan import FaultPlan
from .finding import Finding
from .hangs import Hang
from .measuring import Measuring
from .opening import on_each_service, opening_name, opening_plans
from .space import Space
from .sweep import Sweep
from .totals import Totals
from .trial import Episode, Trial


class Campaign:
    """Shard `k` of `n` draws the rounds `k`, `k + n`, and so on."""

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1), certified: Collection[str] = ()):
        self.space, self.totals = copy(space), Totals()  # measuring changes the space
        self.measuring, self._budget, self._chains = Measuring(self.space), Budget(), Chains()
        self.findings: dict[str, Finding] = {}
        self._number, self._shard, (self._round, self._shards) = 0, shard, shard
        self.seen_again = dict.fromkeys(certified, 0)
        """By kind, the failures that need no work, as another release has `certified` them."""
        self._unfinished: Mapping[str, FaultPlan] = {}
        self._retried = Counter[Trial]()
        self.hangs: dict[FaultPlan, Hang] = {}
        """The plans that hung for a reason that is not known."""
        self.explained_hangs = 0
        self._attempts, self._singles = Counter[str](), set[object]()

    def next_episode(self, running: Sequence[Episode], left_s: float) -> Episode:
        """Return the episode of the first stage that wants one; the labs have `left_s` together."""
        self._number += 1
        trials = Counter(each.trial for each in running)
        return (
            self._retry_inherited(trials)
            or self._measure(trials, left_s)
            or self._survey_the_services(trials, left_s)
            or self._work_on_findings(trials, left_s)
            or self._try_a_single_fault(trials)
            or self._sweep(trials)
            or self._search(running)
        )

    def _measure(self, running: Counter[Trial], left_s: float) -> Episode | None:
        plans = (plan for plan in self.measuring.wanted() if self._budget.can_measure(plan, left_s))
        trials = (Trial("measure", plan) for plan in plans)
        return self._episode(next((each for each in trials if not running[each]), None))

    def _retry_inherited(self, running: Counter[Trial]) -> Episode | None:
        """Run the plan of another release's unfinished finding, until it fails and so starts a new one."""
        trials = (
            Trial("retry", plan) for kind, plan in self._unfinished.items() if kind not in self.findings
        )
        due = (each for each in trials if self._retried[each] + running[each] < CONFIRMING_RUNS)
        return self._episode(next(due, None))

    def _survey_the_services(self, running: Counter[Trial], left_s: float) -> Episode | None:
        """Try the common faults on an application. What they find has one fault, so shrinking can wait."""
        return (
            self._single(on_each_service(self.space, common=True), running)
            if self._budget.can_survey(left_s)
            else None
        )

    def _work_on_findings(self, running: Counter[Trial], left_s: float) -> Episode | None:
        """Confirm, shrink or certify, unless searching is owed its share."""
        trial = self._budget.next_trial(self.findings.values(), running, left_s)
        if trial and trial.purpose != "timers" and self._budget.owes_search(list(running.elements())):
            return None  # between runs at the default timers, a search would cost two deployments
        return self._episode(trial)

    def _try_a_single_fault(self, running: Counter[Trial]) -> Episode | None:
        """Try the opening plans. The rarer single faults of an application take turns with random plans."""
        rarer = on_each_service(self.space, common=False) if self.totals.searched % 2 else ()
        return self._single(itertools.chain(opening_plans(self.space), rarer), running)

    def _single(self, plans: Iterable[FaultPlan], running: Counter[Trial]) -> Episode | None:
        if any(trial.purpose == "measure" for trial in running):
            return None
        space = self.space
        tried = self._singles | {
            opening_name(each.plan, space) for each in running if each.purpose == "single"
        }
        trials = (Trial("single", plan) for plan in plans if opening_name(plan, space) not in tried)
        return self._episode(next(trials, None))

    @cached_property
    def sweep(self) -> Sweep:
        """The sweep, which is made only after the hosts have said which variants they support."""
        return Sweep(self.space, self._shard)

    def _sweep(self, running: Counter[Trial]) -> Episode | None:
        plans = [trial.plan for trial in running if trial.purpose == "sweep"]
        is_owed = self._budget.owes_sweep(self.space.subject.search.crash_points or SWEEPING, plans)
        if not is_owed or any(trial.purpose == "measure" for trial in running):
            return None
        plan = self.sweep.next_plan(plans)
        return self._episode(Trial("sweep", plan) if plan else None)

    def _search(self, running: Sequence[Episode]) -> Episode:
        own, self._round = self._round, self._round + self._shards
        seed = sub_seed(self.space.subject.parsed.seed, f"round/{own}") % 10**9
        plan = draw_plan(self.space, seed, self._untried(running))
        return Episode(number=self._number, trial=Trial("search", plan), seed=seed, round=own)

    def _episode(self, trial: Trial | None) -> Episode | None:
        seed = sub_seed(self.space.subject.parsed.seed, f"run/{self._number}") % 10**9
        return Episode(number=self._number, trial=trial, seed=seed) if trial else None

    def _untried(self, running: Sequence[Episode]) -> str:
        """Return a variant that chance has left out, and that a pass needs; empty if there is none."""
        if self.findings or self.totals.searched < FREE_EPISODES:
            return ""
        drawn = {fault.variant for each in running for fault in each.plan.faults}
        names = (name for name in self.space.variants if not self.totals.proved[name] and name not in drawn)
        hopeful = (name for name in names if self._attempts[name] < MOST_ATTEMPTS)
        return min(hopeful, key=self._attempts.__getitem__, default="")

    def scenario(self, episode: Episode) -> dict[str, Any]:
        """Return the scenario of an episode."""
        return self.space.scenario(episode.plan, episode.seed)

    def retry(self, unfinished: Mapping[str, FaultPlan]) -> None:
        """Begin with the plans of the findings that another release left unfinished, by their kinds."""
        self._unfinished, self._retried = unfinished, Counter()

    def skip(self, number: int, own_round: int | None) -> None:
        """Make further episodes come after the one with this number and round."""
        self._number = max(self._number, number)
        if own_round is not None:
            self._round = max(self._round, own_round + self._shards)

    def record(self, episode: Episode) -> None:
        """Take the outcome of an episode."""
        trial, outcome, chain = episode.trial, episode.outcome, self._chains.record(episode)
        self.space.services = self.space.services.having_seen(outcome.connections)
        self.totals.count(chain, self.space)
        self._budget.record(episode, any(any(each.wanted()) for each in self.findings.values()))
        self.skip(episode.number, episode.round)
        if trial.purpose == "measure":
            self.measuring.record(trial.plan, outcome)
        if trial.purpose == "single":
            self._singles.add(opening_name(trial.plan, self.space))
        if trial.purpose == "sweep":
            self.sweep.record(trial.plan, outcome)
        if trial.purpose == "retry":
            self._retried[trial] += 1
        if trial.searches and trial.purpose != "sweep":
            self._attempts.update({fault.variant for fault in episode.plan.faults})
        if outcome.hung:
            self.hangs.setdefault(episode.plan, Hang.of(outcome))
        elif outcome.was_asked_again and not outcome.failures:
            self.explained_hangs += 1
        if trial.kind:
            failed = outcome.shows(trial.kind)
            if outcome.void == Doubt.UNREACHED and trial.purpose != "timers":
                failed = bool(failed)  # or nothing could show that an action is needed to reach a point
            self.findings[trial.kind].record(trial, failed)
        for kind in outcome.failures:
            self._note_failure(kind, chain)
        for kind in outcome.also | outcome.failures:
            if kind in self.findings and episode.plan in self.findings[kind].candidates:
                self.findings[kind].descriptions.setdefault(episode.plan, outcome.describe(kind))

    def _note_failure(self, kind: str, chain: list[Episode]) -> None:
        episode = chain[-1]
        if kind in self.seen_again:
            self.seen_again[kind] += 1
        else:
            if kind not in self.findings:
                self.findings[kind] = Finding(kind, episode.at_s, self.space, len(chain))
            if kind != episode.trial.kind:
                self.findings[kind].witness(episode.plan, replays(chain, self.space))
