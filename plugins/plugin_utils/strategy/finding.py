# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One kind of failure, from the first plan that showed it to its certificate. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import NamedTuple

from .confirming import Confirming
from .fault_plan import FaultPlan
from .outcome import Description
from .shrink import Shrinker
from .space import Space
from .statistics import Tally
from .trial import Trial

DEFAULT_TIMER_RUNS = 5


class Size(NamedTuple):
    """The `runs` of a certificate, and those `without` each fault.

    They are likely to tell the two apart from a rate of `least_rate`, but not after more than `most_passes`.
    """

    runs: int
    without: int
    least_rate: float
    most_passes: int


SIZES = (Size(10, 5, 0.8, 3), Size(20, 10, 0.45, 12), Size(40, 40, 0.0, 40))


class Finding:
    """`tallies` are by trial, so the runs that guided shrinking never count for the certificate."""

    def __init__(self, kind: str, first_s: float, space: Space, chained: int = 1):
        self.kind, self.first_s, self._space = kind, first_s, space
        self.chained = chained
        """The episodes since the last reset when it was first seen."""
        self.seen = 0
        self.descriptions: dict[FaultPlan, Description] = {}
        """What went wrong in the first failing run of each of its `candidates`, whose records are kept."""
        self.confirming = Confirming(space)
        self.shrinker: Shrinker | None = None
        self.tallies: defaultdict[Trial, Tally] = defaultdict(Tally)
        self.is_certifying = False
        self._certified: FaultPlan | None = None
        self._confirmed: FaultPlan | None = None
        self._expected: dict[FaultPlan, float] = {}
        """The estimated rate of each plan when its certificate began."""

    @property
    def plan(self) -> FaultPlan:
        """The plan of the latest certificate, or else the best one so far."""
        return (self._certified or self.shrinker.plan) if self.shrinker else self.confirming.best

    @property
    def origin(self) -> tuple[FaultPlan, int]:
        """The plan that it was shrunk from, and how many episodes of a chain that replays."""
        plan = self._confirmed or self.plan
        candidate = self.confirming.candidates[plan]
        return plan if candidate.episodes > 1 else candidate.witness, candidate.episodes

    @property
    def is_shrunk(self) -> bool:
        """Whether its `plan` cannot be made simpler."""
        return bool(self.shrinker and not self.shrinker.wanted and self.plan == self.shrinker.plan)

    @property
    def has_spare_faults(self) -> bool:
        """Whether its plan may have useless faults, and has no rate yet."""
        is_removing = bool(self.shrinker and self.shrinker.is_removing)
        return is_removing and len(self.plan.faults) > 1 and not self.certified().runs

    @property
    def can_improve(self) -> bool:
        """Whether more shrinking is worth more than the rest of its certificate."""
        return bool(self.shrinker and (self.stage == "certified" or self.shrinker.is_removing))

    def stop_shrinking(self) -> None:
        """Certify the best plan so far."""
        if self.shrinker:
            self._certify(self.shrinker.plan)

    def _certify(self, plan: FaultPlan) -> None:
        self.is_certifying, self._certified = True, plan

    def shrink(self) -> None:
        """Go on with shrinking if there is any left; the certificate so far stays until then."""
        self.is_certifying = False
        if self.shrinker and not self.shrinker.wanted:
            self.stop_shrinking()

    @property
    def candidates(self) -> list[FaultPlan]:
        """The plans that are or may become its `plan`, and have failed."""
        if self.shrinker is None:
            failing = (plan for plan, each in self.confirming.tallies.items() if each.failed)
            return [*self.confirming.witnesses, *failing]
        if self.is_shrunk and self.stage == "certified":
            return [self.plan]
        # Until its certificate is complete, shrinking may go on with any plan that has failed.
        trials = (trial for trial, each in self.tallies.items() if trial.without and each.failed)
        return [self.plan, *self.shrinker.failing, *(each.plan.without(each.without) for each in trials)]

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
    def rate(self) -> float:
        """The estimated failure rate; 1 until a plan is confirmed."""
        return self.shrinker.rate if self.shrinker else 1.0

    @property
    def size(self) -> Size:
        """The size of its certificate."""
        rate, tally = self._expected.get(self.plan, self.rate), self.certified()
        passes = tally.runs - tally.failed
        return next(
            (each for each in SIZES if rate >= each.least_rate and passes <= each.most_passes), SIZES[-1]
        )

    @property
    def stage(self) -> str:
        """What is being done."""
        if self.shrinker is None:
            return "confirming" if any(self.wanted()) else "not reproduced"
        if not self.is_certifying:
            return "shrinking"
        return "certifying" if any(self.wanted()) else "certified"

    def witness(self, plan: FaultPlan, replays: Mapping[FaultPlan, int] | None = None) -> None:
        """Note that a plan has shown the failure; `replays` are those of its chain."""
        self.seen += 1
        if self.shrinker is None:
            self.confirming.witness(plan, replays or {})
        elif not self.certified().runs:
            self.shrinker.suggest(plan)
            if not self.is_certifying:
                self.shrink()

    def record(self, trial: Trial, failed: bool | None) -> None:
        """Take the result of one of its trials; None if it was void."""
        if trial.purpose == "certify":
            self._count_certifying(trial, failed)
        elif trial.purpose == "timers":
            self.tallies[trial].add(failed)
        elif self.shrinker:
            self.shrinker.record(trial.plan, failed)
        else:
            self.confirming.tallies[trial.plan].add(failed)
            if self.confirming.is_confirmed:
                self._confirmed = self.confirming.best
                self.shrinker = Shrinker(self._space, self._confirmed, deepcopy(self.confirming.tallies))
        if not self.is_certifying:
            self.shrink()

    def _count_certifying(self, trial: Trial, failed: bool | None) -> None:
        """Count a run of a certificate, and tell the shrinker if the runs show that it was wrong."""
        self._certify(trial.plan)  # a resumed campaign learns it only here
        self._expected.setdefault(trial.plan, self.rate)
        size = self.size
        self.tallies[trial].add(failed)
        is_complete = not any(each.purpose == "certify" for each, _runs in self._certificate())
        least = max(self.certified().estimate / 2, 0.1)
        tallies = {self.plan.without(each.number): self.certified(each.number) for each in self.plan.faults}
        useless = {
            plan: each for plan, each in tallies.items() if is_complete and each.failed > least * each.runs
        }
        if self.shrinker and self.plan == self.shrinker.plan and (useless or self.size != size):
            self.shrinker.reconsider(deepcopy({self.plan: self.certified(), **useless}))

    def wanted(self) -> Iterator[tuple[Trial, int]]:
        """Yield the trials that are of use now, each with a number of runs, the most useful first."""
        if self.shrinker is None:
            yield from ((Trial("confirm", plan, self.kind), runs) for plan, runs in self.confirming.wanted())
        elif not self.is_certifying:
            yield from (
                (Trial("shrink", plan, self.kind), runs) for plan, runs in self.shrinker.wanted.items()
            )
        else:
            yield from self._certificate()

    def _certificate(self) -> Iterator[tuple[Trial, int]]:
        """Yield the plan and each version without a fault in turn, so that a part already says something."""
        sizes = {0: self.size.runs} | {fault.number: self.size.without for fault in self.plan.faults}
        has_rate = self.certified().runs >= self.size.runs // 2
        for without in sorted(sizes, key=lambda each: has_rate * self.certified(each).runs / sizes[each]):
            tally = self.certified(without)
            if tally.runs < sizes[without] and not tally.is_mostly_void:
                yield Trial("certify", self.plan, self.kind, without), sizes[without] - tally.runs
        timers = self.at_default_timers
        if timers and not (timers.failed or timers.is_mostly_void) and timers.runs < DEFAULT_TIMER_RUNS:
            yield self._timers, 1  # one at a time: its lab has to be deployed again
