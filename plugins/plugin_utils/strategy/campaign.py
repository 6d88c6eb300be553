# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a campaign knows, and which episode it wants next. Pure.

Everything follows from the episodes so far, so reading them again resumes a campaign.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from itertools import combinations
from typing import Any

from pydantic import BaseModel, model_validator

from ..inputs.seeds import sub_seed
from ..records.anomaly_kinds import rank
from .coverage import FREE_EPISODES, MOST_ATTEMPTS
from .draw import draw_plan
from .fault_plan import FaultPlan
from .finding import CONFIRMING_RUNS, Finding, Trial
from .hangs import Hang, HungPlan
from .limits import MOST, Amount, Count
from .outcome import NO_ANSWER, Outcome
from .space import Space

# While findings are worked on, every so many episodes one still searches.
SEARCH_EVERY = 5
# The runs that are set aside to remove the faults of a finding that has yet to be shrunk.
REMOVING_RUNS = 40
# The runs that take as long as one deployment of the system.
DEPLOYING_RUNS = 10
# The factor on the runs that are set aside for certificates.
MARGIN = 1.2
# From this failure rate on, a finding is quick to shrink.
COMMON = 0.5


class Episode(BaseModel):
    """One run of a campaign; the plan of a search's episode follows from its `round`."""

    number: int
    trial: Trial
    seed: int
    round: int | None = None
    at_s: float = 0.0
    outcome: Outcome = Outcome()

    @property
    def plan(self) -> FaultPlan:
        """The plan that is run."""
        return self.trial.plan.without(self.trial.without)


class Totals(BaseModel):
    """Counts of episodes; all but `episodes` and `busy` are of those that searched."""

    episodes: Count = 0
    busy: Amount = 0.0
    searched: Count = 0
    passed: Count = 0
    void: Counter[str] = Counter()
    void_reasons: dict[str, str] = {}
    """The first reason of each cause."""
    proved: Counter[str] = Counter()
    pairs: Counter[str] = Counter()
    """The episodes in which faults of two variants were proved, by `a b`."""
    planted: Counter[str] = Counter()
    caught: Counter[str] = Counter()
    unchecked: Count = 0
    exits: Count = 0

    def count(self, episode: Episode) -> None:
        """Add an episode."""
        outcome = episode.outcome
        self.episodes += 1
        self.busy += outcome.busy
        if episode.trial.purpose != "search":
            return
        self.searched += 1
        self.exits += outcome.exits
        if outcome.void:
            self.void[outcome.void] += 1
            self.void_reasons.setdefault(outcome.void, outcome.reason)
            return
        self.passed += not outcome.failures
        self.unchecked += outcome.unchecked
        names = sorted(fault.variant for fault in episode.plan.faults)
        self.proved.update(set(names))
        self.pairs.update(set(map(" ".join, combinations(names, 2))))
        self.planted.update({each.violation: each.planted for each in outcome.caught})
        self.caught.update({each.violation: each.caught for each in outcome.caught})

    @model_validator(mode="after")
    def _sound(self) -> Totals:
        for name, counts in self:
            if isinstance(counts, Counter) and not all(0 <= each <= MOST for each in counts.values()):
                raise ValueError(f"{name}: given a count out of range; allowed: from 0 to {MOST}")
        if not self.passed + self.void.total() <= self.searched <= self.episodes:
            raise ValueError(f"searched: given {self.searched}; allowed: from passed and void to episodes")
        if self.busy > self.episodes:
            raise ValueError(f"busy: given {self.busy}; allowed: at most episodes")
        if set(self.void) - set(self.void_reasons):
            raise ValueError("void_reasons: given too few; allowed: one for each cause in void")
        if 0 in self.planted.values() or self.caught - self.planted:
            raise ValueError("planted: given 0, or fewer than were caught; allowed: more")
        return self

    def __add__(self, other: Totals) -> Totals:
        sums = {name: value + getattr(other, name) for name, value in self if name != "void_reasons"}
        return Totals.model_construct(**sums, void_reasons=other.void_reasons | self.void_reasons)


class Campaign:
    """Shard `k` of `n` draws the rounds `k`, `k + n`, and so on."""

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1), certified: Collection[str] = ()):
        self.space, self.totals = space, Totals()
        self.findings: dict[str, Finding] = {}
        self._number, (self._round, self._shards) = 0, shard
        self.seen_again = dict.fromkeys(certified, 0)
        """By kind, the failures that need no work, as another release has `certified` them."""
        self._unfinished: Mapping[str, FaultPlan] = {}
        self._retried = Counter[Trial]()
        self.hangs: dict[FaultPlan, HungPlan] = {}
        """Those that are neither confirmed nor explained."""
        self.explained_hangs = 0
        self._attempts = Counter[str]()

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
        self.totals.count(episode)
        self.skip(episode.number, episode.round)
        trial, outcome = episode.trial, episode.outcome
        if trial.purpose == "retry":
            self._retried[trial] += 1
        if trial.purpose == "search":
            self._attempts.update({fault.variant for fault in episode.plan.faults})
        self._follow_hang(episode)
        if trial.kind:
            self.findings[trial.kind].record(trial, outcome.shows(trial.kind))
        for kind in outcome.failures:
            if kind in self.seen_again:
                self.seen_again[kind] += 1
                continue
            if kind == NO_ANSWER and (kind not in self.findings or trial.purpose == "repeat"):
                continue
            if kind not in self.findings:
                self.findings[kind] = Finding(kind, episode.at_s, self.space)
            if kind != trial.kind:
                self.findings[kind].witness(episode.plan)
        for kind, sentence in (outcome.also | outcome.failures).items():
            if kind in self.findings and episode.plan in self.findings[kind].candidates:
                self.findings[kind].sentences.setdefault(episode.plan, sentence)

    def _follow_hang(self, episode: Episode) -> None:
        """Note a new hang or the repeat of one; the first that is confirmed becomes the finding."""
        outcome, hung = episode.outcome, self.hangs.get(episode.plan)
        if NO_ANSWER in self.findings or NO_ANSWER in self.seen_again:
            return
        if hung is None:
            is_decided = self.findings or self.seen_again  # their work goes before a doubtful hang
            if NO_ANSWER in outcome.failures or (outcome.hung and not is_decided):
                self.hangs[episode.plan] = HungPlan(episode.plan, episode.seed, Hang.of(outcome))
        elif episode.trial.purpose == "repeat" or NO_ANSWER in outcome.failures:
            hung.hang.add(outcome)
            if hung.hang.is_explained:
                del self.hangs[hung.plan]
                self.explained_hangs += 1
            elif hung.hang.is_confirmed:
                self._confirm(hung, episode.at_s)

    def _confirm(self, hung: HungPlan, at_s: float) -> None:
        finding = self.findings[NO_ANSWER] = Finding(NO_ANSWER, at_s, self.space)
        finding.witness(hung.plan)
        for failed in [False] * hung.hang.answered + [True] * hung.hang.again:
            finding.record(Trial("confirm", hung.plan, NO_ANSWER), failed)
        self.hangs.clear()

    def next_episode(self, running: Sequence[Episode], runs_left: float) -> Episode:
        """Return the most useful episode beside those that are running; the budget lasts for `runs_left`."""
        self._number += 1
        seed, trials = self.space.subject.parsed.seed, Counter(each.trial for each in running)
        due = [each for each in self.hangs.values() if each.hang.needs_repeat]
        if due and all(trial.purpose != "repeat" for trial in trials):
            hung = max(due, key=lambda each: each.hang.again)
            return Episode(number=self._number, trial=Trial("repeat", hung.plan), seed=hung.seed)
        if trial := self._retry(trials) or self._wanted(trials, runs_left):
            return Episode(
                number=self._number, trial=trial, seed=sub_seed(seed, f"run/{self._number}") % 10**9
            )
        own, self._round = self._round, self._round + self._shards
        seed = sub_seed(seed, f"round/{own}") % 10**9
        plan = draw_plan(self.space, seed, self._untried(running))
        return Episode(number=self._number, trial=Trial("search", plan), seed=seed, round=own)

    def _untried(self, running: Sequence[Episode]) -> str:
        """Return a variant that chance has left out, and that a pass needs; empty if there is none."""
        if self.findings or self.totals.searched < FREE_EPISODES:
            return ""
        drawn = {fault.variant for each in running for fault in each.plan.faults}
        names = (name for name in self.space.choices if not self.totals.proved[name] and name not in drawn)
        hopeful = (name for name in names if self._attempts[name] < MOST_ATTEMPTS)
        return min(hopeful, key=self._attempts.__getitem__, default="")

    def scenario(self, episode: Episode) -> dict[str, Any]:
        """Return the scenario of an episode."""
        return self.space.scenario(episode.plan, episode.seed)

    def _retry(self, running: Counter[Trial]) -> Trial | None:
        """Return the plan of an inherited, unfinished finding, until it fails and so starts a new one."""
        trials = (
            Trial("retry", plan) for kind, plan in self._unfinished.items() if kind not in self.findings
        )
        return next((each for each in trials if self._retried[each] + running[each] < CONFIRMING_RUNS), None)

    def _wanted(self, running: Counter[Trial], runs_left: float) -> Trial | None:
        """Return a finding's trial; the gravest comes first, unless it is rare and so takes many runs."""
        findings = [each for each in self.findings.values() if any(each.wanted())]
        findings.sort(
            key=lambda each: (-min(each.shrinker.rate, COMMON) if each.shrinker else -1.0, rank(each.kind))
        )
        spare = runs_left - MARGIN * sum(map(self._runs_needed, findings))
        rates_due = sum(each.certifying_runs for each in findings if not each.certified().runs)
        for each in self.findings.values():
            if each.stage == "certified" and spare > MARGIN**2 * self._runs_needed(each):
                each.shrink()
            elif each.shrinker and each.stage == "shrinking":
                is_first = each.shrinker.is_removing and not each.certified().runs
                if runs_left < MARGIN * rates_due if is_first else spare < 0:
                    each.certify(each.shrinker.plan)
        trials = [trial for each in findings for trial, runs in each.wanted() if running[trial] < runs]
        if runs_left < MARGIN * rates_due:  # a rate for every finding is worth more than the rest of one
            trials.sort(key=lambda trial: trial.purpose != "certify" or bool(trial.without))
        if trials and (spare < 0 or self._number % SEARCH_EVERY or trials[0].purpose == "timers"):
            return trials[0]
        return None

    def _runs_needed(self, finding: Finding) -> float:
        """Estimate the runs until a finding is certified, if its faults are not made milder."""
        timers = DEPLOYING_RUNS + 3 * self.space.stretch(finding.plan) if finding.at_default_timers else 0
        if finding.stage == "certifying":
            return timers + sum(runs for _trial, runs in finding.wanted())
        if finding.shrinker and not finding.shrinker.is_removing:
            return timers + finding.certifying_runs * (1 + len(finding.plan.faults))
        return timers + REMOVING_RUNS + 2 * finding.certifying_runs
