# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How the findings of a campaign share the time that is left. Pure.

A finding without a failure rate is worth little, so time is set aside for the certificate of each. Shrinking
gets what remains: it stops when the certificates need the time, and goes on if there is time to spare again.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection
from typing import NamedTuple

from ...records.anomaly_kinds import rank
from ...records.kind import Kind, Source
from ..budget import Budget
from ..trial import Trial
from .finding import Finding, Phase

SEARCHING_SHARE = 0.38
"""The share of the time that goes into searching while a finding is worked on."""
SEARCHING_SHARE_BESIDE_MINOR = 0.75
"""The same, if the finding is only a line in a log, or a further cause of a known kind of failure."""
RUNS_TO_REMOVE_A_FAULT = 4
MIN_RUNS_FOR_A_RATE = 5
RUNS_PER_DEPLOYMENT = 10
"""One deployment of the system takes about as long as so many runs."""
MARGIN = 1.2
"""The factor on the time that is set aside."""
COMMON_RATE = 0.5
"""From this failure rate on, a finding is quick to shrink."""


class _FindingRank(NamedTuple):
    """A finding's place in the queue; the lowest rank runs first.

    A new finding comes first, and then the gravest, unless it is rare and so takes many runs. Further causes
    of a kind come after the first ones, and lines in logs come last.
    """

    is_old: bool
    is_log_error: bool
    can_wait: bool
    rarity: float
    mildness: float


def searching_share(finding: Finding) -> float:
    """Return the share of the time that searching keeps beside the work on a finding."""
    is_minor = _is_log_error(finding.kind) or finding.can_wait
    return SEARCHING_SHARE_BESIDE_MINOR if is_minor else SEARCHING_SHARE


def most_useful_trial(
    findings: Collection[Finding],
    budget: Budget,
    running: Counter[Trial],
    left_s: float,
    credit_s: float = 0.0,
) -> Trial | None:
    """Return the trial that should run next, after stopping or resuming shrinking to suit the time left.

    `credit_s` is the time that searching has taken in advance.
    """
    waiting = [finding for finding in findings if finding.wants_runs]
    share = min((searching_share(finding) for finding in waiting), default=SEARCHING_SHARE)
    available_s = min((left_s + credit_s) * (1 - share), left_s)

    unrated = [finding for finding in waiting if _lacks_a_rate(finding)]
    one_run_each_s = sum(budget.cost_s(finding.plan) for finding in unrated)
    is_ending = available_s < MARGIN * MIN_RUNS_FOR_A_RATE * one_run_each_s
    needed_s = {finding: _time_to_finish_s(finding, budget) for finding in waiting}
    for finding in findings:
        # A finding does not give up shrinking for the certificates of those that come after it.
        rivals = [other for other in waiting if finding.can_wait or not other.can_wait]
        spare_s = available_s - MARGIN * sum(needed_s[rival] for rival in rivals)
        _stop_or_resume_shrinking(finding, budget, spare_s, is_ending)

    in_order = sorted(findings, key=_rank_of)
    if is_ending:  # a rate for every finding is worth more than the rest of one certificate
        in_order.sort(key=lambda finding: finding not in unrated)
    for finding in in_order:
        for trial, runs in finding.wanted():
            if running[trial] < runs:
                return trial
    return None


def is_running_out(finding: Finding, budget: Budget, left_s: float) -> bool:
    """Return whether a confirmed finding can still be certified, but not after one more slow episode."""
    if finding.shrinker is None or _is_log_error(finding.kind):
        return False
    needed_s = _time_to_finish_s(finding, budget)
    slow_episode_s = budget.cost_s(finding.plan) + budget.wait_s(finding.kind)
    return needed_s <= left_s < MARGIN * (needed_s + slow_episode_s)


def _stop_or_resume_shrinking(finding: Finding, budget: Budget, spare_s: float, is_ending: bool) -> None:
    if finding.phase == Phase.SHRINKING:
        # Removing faults is worth the last of the budget; making them milder is not.
        must_stop = is_ending if finding.has_spare_faults else spare_s < 0
        if must_stop:
            finding.stop_shrinking()
    elif finding.can_improve:
        # The second margin keeps a finding from switching back and forth.
        needed_s = _time_to_shrink_and_certify_s(finding, budget)
        if spare_s > MARGIN**2 * needed_s:
            finding.shrink()


def _lacks_a_rate(finding: Finding) -> bool:
    """Return whether a finding is confirmed, but has too few fresh runs for a failure rate."""
    return finding.shrinker is not None and finding.certified().runs < MIN_RUNS_FOR_A_RATE


def _time_to_finish_s(finding: Finding, budget: Budget) -> float:
    """Estimate the time until a finding is certified, if its faults are not made milder."""
    if finding.phase == Phase.CERTIFYING:
        runs = sum(count for _trial, count in finding.wanted())
        return _cost_s(finding, runs, max(finding.size.runs - finding.certified().runs, 0), budget)
    return _time_to_shrink_and_certify_s(finding, budget)


def _time_to_shrink_and_certify_s(finding: Finding, budget: Budget) -> float:
    return _cost_s(finding, _runs_to_shrink_and_certify(finding), finding.size.runs, budget)


def _runs_to_shrink_and_certify(finding: Finding) -> int:
    """Estimate the runs that remove a finding's useless faults, and certify the rest."""
    size = finding.size
    fault_count = len(finding.plan.faults)
    if finding.shrinker and not finding.shrinker.is_removing:
        return size.runs + size.without * fault_count
    return RUNS_TO_REMOVE_A_FAULT * fault_count + size.runs + size.without  # one fault usually remains


def _cost_s(finding: Finding, runs: int, of_whole_plan: int, budget: Budget) -> float:
    """Estimate the time for some runs of a finding, and for the deployment with the default timers.

    Only the runs `of_whole_plan` are expected to fail.
    """
    if finding.at_default_timers is not None:
        runs += RUNS_PER_DEPLOYMENT
    return runs * budget.cost_s(finding.plan) + of_whole_plan * finding.rate * budget.wait_s(finding.kind)


def _rank_of(finding: Finding) -> _FindingRank:
    rate = min(finding.rate, COMMON_RATE) if finding.shrinker else 1.0
    return _FindingRank(
        is_old=not finding.is_new,
        is_log_error=_is_log_error(finding.kind),
        can_wait=finding.can_wait,
        rarity=-rate,
        mildness=rank(finding.kind),
    )


def _is_log_error(kind: str) -> bool:
    return Kind.read(kind).source == Source.LOG
