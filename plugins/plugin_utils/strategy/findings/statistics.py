# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a number of failures in a number of runs says about their rate. Pure."""

from __future__ import annotations

import math
from dataclasses import dataclass

lazy from scipy.special import betaincinv
lazy from scipy.stats import hypergeom

from ...records.spelling import FILE_SPELLING

ALPHA = 0.05
"""One minus the confidence of every interval and bound."""
# A sequential test ends when one rate explains the runs this many times better, or else after these runs.
ODDS, MOST_RUNS = 15.0, 40


@dataclass
class Tally:
    """The runs of one plan; the `inconclusive` ones are not among `runs`."""

    __pydantic_config__ = FILE_SPELLING

    failed: int = 0
    runs: int = 0
    inconclusive: int = 0

    def add(self, failed: bool | None) -> None:
        """Count one run; None is an inconclusive one."""
        if failed is None:
            self.inconclusive += 1
            return
        self.runs += 1
        if failed:
            self.failed += 1

    @property
    def passed(self) -> int:
        """The runs that did not fail."""
        return self.runs - self.failed

    @property
    def estimate(self) -> float:
        """The expected failure rate; a half without any runs."""
        return (self.failed + 0.5) / (self.runs + 1)

    @property
    def is_mostly_inconclusive(self) -> bool:
        """Whether further runs would be wasted."""
        return self.inconclusive >= 4 + 2 * self.runs

    @property
    def interval(self) -> tuple[float, float]:
        """The Clopper-Pearson interval of the failure rate."""
        failed, passed = self.failed, self.runs - self.failed
        low = betaincinv(failed, passed + 1, ALPHA / 2) if failed else 0.0
        high = betaincinv(failed + 1, passed, 1 - ALPHA / 2) if passed else 1.0
        return float(low), float(high)


@dataclass(frozen=True)
class SequentialTest:
    """Wald's test of whether a plan fails at the `high` rate rather than at the `low` one."""

    low: float
    high: float

    def decide(self, tally: Tally) -> bool | None:
        """Return whether the rate is the high one; None while more runs are needed."""
        evidence = tally.failed * math.log(self.high / self.low)
        evidence += (tally.runs - tally.failed) * math.log((1 - self.high) / (1 - self.low))
        if abs(evidence) >= math.log(ODDS):
            return evidence > 0
        return False if tally.runs >= MOST_RUNS or tally.is_mostly_inconclusive else None

    def runs_to_go(self, tally: Tally) -> int:
        """Return the fewest further runs that could decide; so many can run at once without waste."""
        return next(more for more in range(MOST_RUNS + 1) if self._may_decide(tally, more))

    def _may_decide(self, tally: Tally, more: int) -> bool:
        """Return whether so many further runs decide, if all of them pass or all of them fail."""
        all_passed = Tally(tally.failed, tally.runs + more, tally.inconclusive)
        all_failed = Tally(tally.failed + more, tally.runs + more, tally.inconclusive)
        return self.decide(all_passed) is not None or self.decide(all_failed) is not None


def chance_of_gap(more: Tally, less: Tally) -> float:
    """Return Fisher's exact p, one-sided: the chance that equal rates put so many failures into `more`."""
    runs, failed = more.runs + less.runs, more.failed + less.failed
    return float(hypergeom.sf(more.failed - 1, runs, failed, more.runs)) if more.runs and less.runs else 1.0


def rate_ruled_out(clean_runs: int) -> float:
    """Return the lowest failure rate that so many runs without a failure rule out."""
    return 1 - math.pow(ALPHA, 1 / clean_runs)


def runs_to_see(rate: float, miss: float) -> int:
    """Return how many runs miss a failure of this rate with a chance of at most `miss`."""
    return math.ceil(math.log(miss) / math.log(1 - rate))
