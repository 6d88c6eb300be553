# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find a plan that shows a failure again, from a reset. Pure.

The candidates are the plans that have failed, each of their faults alone, and the chains that led to them.
Whichever promises a failure soonest runs next, so shrinking often starts from a single fault.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from .fault_plan import FaultPlan
from .space import Space
from .statistics import Tally
from .steps import alone, by_role

CONFIRMING_RUNS = 10
# The most runs of a guess that has not failed, and of a replayed chain.
GUESSING_RUNS, REPLAYING_RUNS = 1, 3
# So many failures confirm a plan. A chain is replayed once its last plan has passed so often.
ENOUGH_FAILURES, PASSES_BEFORE_REPLAY = 3, 3
# The most failed plans that wait to be confirmed, and the most that are ever tried.
WAITING_PLANS, MOST_PLANS = 3, 12
# Milliseconds that an episode takes besides its load, for comparing plans.
OVERHEAD_MS = 10_000


class Candidate(NamedTuple):
    """A plan that gets its `runs` once its `witness` has passed so often; it may replay `episodes`."""

    witness: FaultPlan
    runs: int
    after_passes: int = 0
    episodes: int = 1


class Confirming:
    """`witnesses` are the plans that have shown the failure."""

    def __init__(self, space: Space):
        self._space = space
        self.witnesses: list[FaultPlan] = []
        self.candidates: dict[FaultPlan, Candidate] = {}
        self.tallies = defaultdict[FaultPlan, Tally](Tally)

    def witness(self, plan: FaultPlan, replays: Mapping[FaultPlan, int]) -> None:
        """Add a plan that has failed, if there is room; `replays` are those of its chain."""
        waiting = [each for each in self.witnesses if self._runs_left(each)]
        if len(waiting) >= WAITING_PLANS or len(self.witnesses) >= MOST_PLANS or plan in self.witnesses:
            return
        self.witnesses.append(plan)
        for after_passes, steps in enumerate((alone, by_role)):
            for guess in filter(self._space.fits, dict(steps(plan, self._space)).values()):
                self.candidates.setdefault(guess, Candidate(plan, GUESSING_RUNS, after_passes))
        self.candidates[plan] = Candidate(plan, CONFIRMING_RUNS)
        for replay, episodes in replays.items():
            self.candidates[replay] = Candidate(plan, REPLAYING_RUNS, PASSES_BEFORE_REPLAY, episodes)

    @property
    def best(self) -> FaultPlan:
        """The plan that has failed most often again, or else the first witness."""
        return max([*self.witnesses, *self.candidates], key=lambda plan: self.tallies[plan].failed)

    @property
    def is_confirmed(self) -> bool:
        """Whether the `best` plan has failed often enough, or at all and no more runs are due."""
        failures, tried = (
            self.tallies[self.best].failed,
            [each for each in self.witnesses if not self._runs_left(each)],
        )
        return failures >= ENOUGH_FAILURES or bool(
            failures and (len(tried) >= WAITING_PLANS or not any(self.wanted()))
        )

    @property
    def total(self) -> Tally:
        """The runs of the plans that had failed, and of any other that has failed since."""
        tallies = [each for plan, each in self.tallies.items() if each.failed or self._is_whole(plan)]
        return Tally(sum(each.failed for each in tallies), sum(each.runs for each in tallies))

    def wanted(self) -> Iterator[tuple[FaultPlan, int]]:
        """Yield the plans that need more runs, each with their number, the most promising first."""
        plans = [plan for plan in self.candidates if self._runs_left(plan) and self._is_due(plan)]
        for plan in sorted(plans, key=self._promise, reverse=True):
            tally = self.tallies[plan]
            yield plan, min(ENOUGH_FAILURES - tally.failed, self._runs_left(plan))

    def _promise(self, plan: FaultPlan) -> tuple[bool, float]:
        """Guesses and single faults get one run first; then expected failures per second decide."""
        tally = self.tallies[plan]
        is_first = tally.estimate > 0.5 or not (tally.runs or (self._is_whole(plan) and len(plan.faults) > 1))
        return is_first, tally.estimate / (1 if is_first else plan.duration_ms + OVERHEAD_MS)

    def _is_whole(self, plan: FaultPlan) -> bool:
        return plan in self.candidates and self.candidates[plan].runs > GUESSING_RUNS

    def _runs_left(self, plan: FaultPlan) -> int:
        tally = self.tallies[plan]
        most = CONFIRMING_RUNS if tally.failed else self.candidates[plan].runs
        return 0 if tally.is_mostly_void or tally.void > most else max(most - tally.runs, 0)

    def _is_due(self, plan: FaultPlan) -> bool:
        candidate = self.candidates[plan]
        own = self.tallies[candidate.witness]
        has_passed = own.runs + own.void - own.failed >= candidate.after_passes
        return has_passed and not (own.failed and candidate.episodes > 1)
