# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One kind of failure, from the first plan that showed it to its certificate. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from typing import Literal, NamedTuple

from .fault_plan import FaultPlan
from .shrink import Shrinker
from .space import Space
from .statistics import Tally

# A plan that has failed is shrunk if it fails again so often within so many runs. If not, others are tried.
ENOUGH_FAILURES, CONFIRMING_RUNS = 3, 10
# The most plans that wait to be confirmed, and the most that are ever tried.
WAITING_PLANS, MOST_PLANS = 3, 12
# By the least estimated rate: so many runs are likely to tell a plan from one that never fails.
CERTIFYING_RUNS = ((0.88, 10), (0.45, 20), (0.0, 40))
DEFAULT_TIMER_RUNS = 5
Purpose = Literal["search", "retry", "repeat", "confirm", "shrink", "certify", "timers"]
"""Why an episode is run; `retry` is for the unfinished finding of another release, `repeat` for a hang."""


class Trial(NamedTuple):
    """Why an episode is run; a certificate also runs its plan `without` the fault of each number."""

    purpose: Purpose
    plan: FaultPlan
    kind: str = ""
    without: int = 0


class Finding:
    """`tallies` are by trial, so the runs that guided shrinking never count for the certificate."""

    def __init__(self, kind: str, first_s: float, space: Space):
        self.kind, self.first_s = kind, first_s
        self._space = space
        self.seen = 0
        self.sentences: dict[FaultPlan, str] = {}
        """What went wrong in the first failing run of each of its `candidates`, whose records are kept."""
        self.witnesses: list[FaultPlan] = []
        """Plans that have shown the failure; from the start of shrinking, only the one that is shrunk."""
        self.shrinker: Shrinker | None = None
        self.tallies: defaultdict[Trial, Tally] = defaultdict(Tally)
        self.is_certifying = False
        self._certified: FaultPlan | None = None

    @property
    def plan(self) -> FaultPlan:
        """The plan of the latest certificate, or else the simplest one so far."""
        if self.shrinker:
            return self._certified or self.shrinker.plan
        return max(self.witnesses, key=lambda plan: self.confirmed(plan).failed)

    @property
    def is_shrunk(self) -> bool:
        """Whether its `plan` cannot be made simpler."""
        return bool(self.shrinker and not self.shrinker.wanted and self.plan == self.shrinker.plan)

    def certify(self, plan: FaultPlan) -> None:
        """Stop shrinking, and measure a plan."""
        self.is_certifying, self._certified = True, plan

    def shrink(self) -> None:
        """Go on with shrinking if there is any left; the certificate so far stays until then."""
        self.is_certifying = False
        if self.shrinker and not self.shrinker.wanted:
            self.certify(self.shrinker.plan)

    @property
    def candidates(self) -> list[FaultPlan]:
        """The plans that are or may become its `plan`, and have failed."""
        return [self.plan, *self.witnesses, *(self.shrinker.failing if self.shrinker else ())]

    def confirmed(self, plan: FaultPlan) -> Tally:
        """Return the runs that tried to make a witness fail again."""
        return self.tallies[Trial("confirm", plan, self.kind)]

    def certified(self, without: int = 0) -> Tally:
        """Return the certificate's runs of the plan, or of the plan without a fault."""
        return self.tallies[Trial("certify", self.plan, self.kind, without)]

    @property
    def at_default_timers(self) -> Tally | None:
        """The runs with the system's own timers; None if the scenario changes none."""
        return (
            self.tallies[self._timers]
            if self._space.changed_timers and not self.plan.default_timers
            else None
        )

    @property
    def _timers(self) -> Trial:
        return Trial("timers", self.plan.at_default_timers(self._space.stretch(self.plan)), self.kind)

    @property
    def certifying_runs(self) -> int:
        """The size of the certificate, which does not depend on its own runs."""
        rate = self.shrinker.rate if self.shrinker else 1.0
        return next(runs for least, runs in CERTIFYING_RUNS if rate >= least)

    @property
    def stage(self) -> str:
        """What is being done."""
        if self.shrinker is None:
            return "confirming" if self._waiting() else "not reproduced"
        if not self.is_certifying:
            return "shrinking"
        return "certifying" if any(self.wanted()) else "certified"

    def witness(self, plan: FaultPlan) -> None:
        """Note that a plan has shown the failure."""
        self.seen += 1
        has_room = len(self._waiting()) < WAITING_PLANS and len(self.witnesses) < MOST_PLANS
        if self.shrinker:
            self.shrinker.suggest(plan)
            if not self.is_certifying:
                self.shrink()
        elif has_room and plan not in self.witnesses:
            self.witnesses.append(plan)

    def record(self, trial: Trial, failed: bool | None) -> None:
        """Take the result of one of its trials; None if it was void."""
        if trial.purpose == "shrink" and self.shrinker:
            self.shrinker.record(trial.plan, failed)
        else:
            self.tallies[trial].add(failed)
        if trial.purpose == "certify":  # a resumed campaign learns it only here
            self.certify(trial.plan)
        failures = self.confirmed(self.plan).failed
        has_tried = len(self.witnesses) - len(self._waiting()) >= WAITING_PLANS or not self._waiting()
        if self.shrinker is None and (failures >= ENOUGH_FAILURES or (failures and has_tried)):
            self.witnesses = [self.plan]
            self.shrinker = Shrinker(self._space, self.plan, self.confirmed(self.plan))
        if not self.is_certifying:
            self.shrink()

    def wanted(self) -> Iterator[tuple[Trial, int]]:
        """Yield the trials that are of use now, each with a number of runs, the most useful first."""
        if self.shrinker is None:
            for plan in self._waiting():
                tally = self.confirmed(plan)
                runs = min(ENOUGH_FAILURES - tally.failed, CONFIRMING_RUNS - tally.runs)
                yield Trial("confirm", plan, self.kind), runs
        elif not self.is_certifying:
            yield from (
                (Trial("shrink", plan, self.kind), runs) for plan, runs in self.shrinker.wanted.items()
            )
        else:
            yield from self._certificate()

    def _waiting(self) -> list[FaultPlan]:
        """Return the witnesses that need more runs, the most promising first."""
        tallies = {plan: self.confirmed(plan) for plan in self.witnesses}
        plans = [
            plan for plan, each in tallies.items() if each.runs < CONFIRMING_RUNS and not each.is_mostly_void
        ]
        return sorted(plans, key=lambda plan: -(tallies[plan].failed + 1) / (tallies[plan].runs + 2))

    def _certificate(self) -> Iterator[tuple[Trial, int]]:
        numbers = sorted(
            (fault.number for fault in self.plan.faults), key=lambda each: self.certified(each).runs
        )
        for without in (0, *numbers):
            tally = self.certified(without)
            if tally.runs < self.certifying_runs and not tally.is_mostly_void:
                yield Trial("certify", self.plan, self.kind, without), self.certifying_runs - tally.runs
        timers = self.at_default_timers
        if timers and not (timers.failed or timers.is_mostly_void) and timers.runs < DEFAULT_TIMER_RUNS:
            yield self._timers, 1  # one at a time: its lab has to be deployed again
