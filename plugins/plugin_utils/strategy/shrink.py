# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reduce a failing plan to the fewest faults that fail in the same way, and as often as possible. Pure.

A plan fails only in some of its runs, so a sequential test decides each step. The shrinker runs nothing: it
names the plans that it wants, and takes their results in any order.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Mapping
from dataclasses import dataclass

from .fault_plan import FaultPlan
from .space import Space
from .statistics import SequentialTest, Tally
from .steps import Steps, alone, fewer, milder, surer

# No plan is expected to fail more often than this, so that one passing run does not reject it.
HIGHEST_RATE = 0.85
RELIABLE = 0.7
"""A plan that fails less often is made surer; only one that fails so often is made milder."""
# If a plan fails less often, so many other failing plans are tried in its place.
RARE, MOST_SUGGESTED = 0.5, 4


@dataclass(frozen=True)
class Pass:
    """Steps, and the test that accepts one, given the rate so far; without a test, the pass is skipped."""

    steps: Callable[[FaultPlan, Space], Steps]
    test: Callable[[float], SequentialTest | None]


FEWER = Pass(fewer, lambda rate: SequentialTest(0.3 * rate, rate))
# Removing comes twice: a fault may be needed only beside others, and a test may err.
FEWER_AGAIN = Pass(fewer, lambda rate: SequentialTest(0.15 * rate, 0.65 * rate))
SURER = Pass(surer, lambda rate: SequentialTest(rate, min(0.95, rate + 0.5)) if rate < RELIABLE else None)
MILDER = Pass(milder, lambda rate: SequentialTest(0.55, 0.95) if rate >= RELIABLE else None)
PASSES = (SURER, FEWER, SURER, FEWER_AGAIN, MILDER)


class Shrinker:
    """`plan` is the best one so far; `tallies` has the runs that confirmed it, and those of other plans."""

    def __init__(self, space: Space, plan: FaultPlan, tallies: Mapping[FaultPlan, Tally]):
        self.plan, self._space, self._taken = plan, space, [tallies[plan]]
        self._tallies = defaultdict(Tally, tallies)
        self._passes, self._rejected = list(PASSES), set[Hashable]()
        self._suggested, self._suggestions = list[FaultPlan](), 0
        self.wanted: dict[FaultPlan, int] = {}
        """How many runs of each plan are of use now, the most useful first; empty when shrinking is done."""
        self._advance()

    @property
    def rate(self) -> float:
        """The failure rate of the latest plans that were taken; too high for a certificate."""
        failed, runs = (
            sum(getattr(each, count) for each in self._taken[-3:]) for count in ("failed", "runs")
        )
        return Tally(failed, runs).estimate

    @property
    def is_removing(self) -> bool:
        """Whether the plan may still lose faults."""
        return FEWER_AGAIN in self._passes

    @property
    def failing(self) -> list[FaultPlan]:
        """The plans that have failed."""
        return [plan for plan, tally in self._tallies.items() if tally.failed]

    def record(self, plan: FaultPlan, failed: bool | None) -> None:
        """Take the result of a run; None if it was void."""
        self._tallies[plan].add(failed)
        self._advance()

    def suggest(self, plan: FaultPlan) -> None:
        """Try another failing plan, if it has fewer faults or the best plan so far seldom fails."""
        is_rare = self.rate < RARE
        is_of_use = is_rare or (self.is_removing and len(plan.faults) < len(self.plan.faults))
        if is_of_use and self._suggestions < MOST_SUGGESTED:
            self._suggestions += 1
            self._suggested.append(plan)
            if is_rare and self._passes[:1] != [SURER]:
                self._passes.insert(0, SURER)
            self._advance()

    def reconsider(self, tallies: Mapping[FaultPlan, Tally]) -> None:
        """Take up shrinking again, with better runs of its plan and of some with one fault less."""
        self._tallies |= tallies
        self._taken, self._passes, self._rejected = [tallies[self.plan]], [SURER, FEWER_AGAIN, MILDER], set()
        self._advance()

    def _steps(self, current: Pass) -> Steps:
        """Yield the steps of a pass; the name of a suggested plan is the plan itself."""
        yield from current.steps(self.plan, self._space)
        for plan in self._suggested:
            if current is SURER:
                singles = [each for _change, each in alone(plan, self._space) if each.faults]
                yield from ((each, each) for each in (*singles[:2], plan))
            elif current is not MILDER and len(plan.faults) < len(self.plan.faults):
                yield plan, plan

    def _advance(self) -> None:
        while self._passes:
            if self._take_a_step(self._passes[0]):
                continue
            if self.wanted:
                return
            del self._passes[0]
            self._rejected.clear()

    def _take_a_step(self, current: Pass) -> bool:
        """Take the first step that its test accepts, or else list the runs that the tests need."""
        test, self.wanted = current.test(min(self.rate, HIGHEST_RATE)), {}
        if test is None:
            return False
        for change, plan in self._steps(current):
            if change in self._rejected or plan == self.plan or not self._space.fits(plan):
                continue
            tally = self._tallies[plan]
            if (accepted := test.decide(tally)) is None:
                self.wanted[plan] = test.runs_to_go(tally) if tally.failed else 1
            elif accepted and not any(tally is each for each in self._taken):
                self.plan, self._taken = plan, [tally] if current is SURER else [*self._taken, tally]
                if change == plan:  # the numbers of its faults mean other ones
                    self._passes, self._rejected, self._suggested = list(PASSES), set(), []
                return True
            else:
                self._rejected.add(change)
        # Each step gets one run before any gets a second, unless it has failed.
        by_promise = sorted(self.wanted, key=lambda plan: -self._tallies[plan].estimate)
        self.wanted = {plan: self.wanted[plan] for plan in by_promise}
        return False
