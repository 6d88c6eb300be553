# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How a campaign shares out its budget, which it counts in seconds of one lab. Pure."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Sequence
from statistics import median_low

from ..records.anomaly_kinds import rank
from ..records.judgement import LOG_ERROR
from .fault_plan import FaultPlan
from .finding import Finding
from .trial import Episode, Trial

MEASURING = 0.3
"""The most of the budget that goes into measuring."""
SURVEYING = 0.5
"""The first share of the budget, in which single faults on an application go before its findings."""
SEARCHING, SEARCHING_BESIDE_LOG = 0.38, 0.75
"""The share of the time that searches beside the work on a finding, or on a mere line in a log."""
# The runs that are set aside to remove each fault of a finding, and the fewest that give it a rate.
REMOVING_RUNS, RATING_RUNS = 4, 5
# The runs that take as long as one deployment of the system.
DEPLOYING_RUNS = 10
# The factor on the time that is set aside for certificates.
MARGIN = 1.2
# From this failure rate on, a finding is quick to shrink.
COMMON = 0.5
# An episode is expected to take so many seconds besides its load, and later as long as the latest so many.
OVERHEAD_S, RECENT = 3.0, 15


class Budget:
    """What episodes cost, and which stage is owed time."""

    def __init__(self) -> None:
        self._overheads_s = deque([OVERHEAD_S], maxlen=RECENT)
        self._spent_s = self._measuring_s = self._owed_s = self._searching_s = self._sweeping_s = 0.0

    def record(self, episode: Episode, has_work: bool) -> None:
        """Count an episode; `has_work` is whether a finding was waiting for runs."""
        if episode.took_s:
            self._overheads_s.append(max(episode.took_s - episode.plan.duration_ms / 1000, 0.0))
        took_s = episode.took_s or self.cost_s(episode.plan)
        self._spent_s += took_s
        self._searching_s += took_s * episode.trial.searches
        self._sweeping_s += took_s * (episode.trial.purpose == "sweep")
        if episode.trial.purpose == "measure":  # the first one may also have deployed the system
            self._measuring_s += min(took_s, self.cost_s(episode.plan))
        self._owed_s = (self._owed_s + _owed_s(episode.trial, took_s)) * has_work

    def cost_s(self, plan: FaultPlan) -> float:
        """Estimate for how long an episode keeps a lab busy."""
        return plan.duration_ms / 1000 + median_low(self._overheads_s)

    def can_measure(self, plan: FaultPlan, left_s: float) -> bool:
        """Return whether measuring stays within its share with this plan."""
        return self._measuring_s + self.cost_s(plan) <= MEASURING * (self._spent_s + left_s)

    def can_survey(self, left_s: float) -> bool:
        """Return whether the single faults of an application may still keep findings waiting."""
        return self._spent_s < SURVEYING * (self._spent_s + left_s)

    def owes_search(self, running: Sequence[Trial]) -> bool:
        """Return whether searching has had less than its share, counting the trials that are running."""
        return self._owed_s + sum(_owed_s(each, self.cost_s(each.plan)) for each in running) > 0

    def owes_sweep(self, share: float, running: Sequence[FaultPlan]) -> bool:
        """Return whether the sweep is within its share of the searching, counting its running plans."""
        running_s = sum(map(self.cost_s, running))
        return self._sweeping_s + running_s <= share * (self._searching_s + running_s)

    def next_trial(
        self, findings: Collection[Finding], running: Counter[Trial], left_s: float
    ) -> Trial | None:
        """Return the most useful trial of a finding. Shrinking ends early if certificates need the time."""
        waiting = [each for each in findings if any(each.wanted())]
        left_s *= 1 - min((_searching_share(each.kind) for each in waiting), default=SEARCHING)
        unrated = [each for each in waiting if each.shrinker and each.certified().runs < RATING_RUNS]
        is_ending = left_s < MARGIN * RATING_RUNS * sum(self.cost_s(each.plan) for each in unrated)
        spare_s = left_s - MARGIN * sum(map(self._needed_s, waiting))
        for each in findings:
            if each.stage != "shrinking":
                if each.can_improve and spare_s > MARGIN**2 * self._needed_s(each, as_shrinking=True):
                    each.shrink()
            elif is_ending if each.has_spare_faults else spare_s < 0:
                each.stop_shrinking()
        # In the end, a rate for every finding is worth more than the rest of one.
        order = sorted(findings, key=lambda each: (not (is_ending and each in unrated), _urgency(each)))
        return next((trial for each in order for trial, runs in each.wanted() if running[trial] < runs), None)

    def _needed_s(self, finding: Finding, as_shrinking: bool = False) -> float:
        """Estimate the time until a finding is certified, if its faults are not made milder."""
        size = finding.size
        if finding.stage == "certifying" and not as_shrinking:
            count = sum(runs for _trial, runs in finding.wanted())
        elif finding.shrinker and not finding.shrinker.is_removing:
            count = size.runs + size.without * len(finding.plan.faults)
        else:
            count = REMOVING_RUNS * len(finding.plan.faults) + size.runs + size.without
        return (count + DEPLOYING_RUNS * bool(finding.at_default_timers)) * self.cost_s(finding.plan)


def _searching_share(kind: str) -> float:
    return SEARCHING_BESIDE_LOG if kind.startswith(LOG_ERROR) else SEARCHING


def _owed_s(trial: Trial, took_s: float) -> float:
    """Return the time that searching is owed for an episode; it is negative for one that searched."""
    share = _searching_share(trial.kind)
    return -took_s if trial.searches else took_s * share / (1 - share)


def _urgency(finding: Finding) -> tuple[bool, float, float]:
    """The gravest finding comes first, unless it is rare and so takes many runs; lines in logs come last."""
    rate = min(finding.rate, COMMON) if finding.shrinker else 1.0
    return finding.kind.startswith(LOG_ERROR), -rate, rank(finding.kind)
