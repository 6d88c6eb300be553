# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Reduce a failing plan to the fewest, shortest and weakest faults that fail in the same way. Pure.

A plan fails only in some of its runs, so a sequential test decides each step. The shrinker runs nothing: it
names the plans that it wants, and takes their results in any order.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator
from dataclasses import dataclass
from itertools import combinations

from .fault_plan import LEADER, Drawn, FaultPlan
from .space import BEFORE_MS, Space
from .statistics import SequentialTest, Tally

Steps = Iterator[tuple[Hashable, FaultPlan]]
"""Simpler plans, each with a name for its change: a change that was rejected is not tried again in a pass."""
# No plan is expected to fail more often than this, so that one pass does not reject it.
HIGHEST_RATE = 0.85
# Milliseconds of load that are kept after the last fault.
TAIL_MS = 1000
# Faults with a smaller gap may act as one.
NEAR_MS = 200


def fewer(plan: FaultPlan, space: Space) -> Steps:
    """Remove all faults or one, or replace two that follow each other closely on a node with one."""
    if len(plan.faults) > 1:
        yield "all", plan.having(())
    for fault in reversed(plan.faults):
        yield fault.number, plan.without(fault.number)
    for one, other in combinations(plan.faults, 2):
        if other.at_ms < one.end_ms + NEAR_MS and (joint := _joined(one, other, space)):
            yield (one.number, other.number), plan.without(other.number).with_fault(joint)


def _joined(one: Drawn, other: Drawn, space: Space) -> Drawn | None:
    """Return a fault that covers two of one type: a longer one, or the type's first variant on their node."""
    kind, shared = space.choices[one.variant].kind, tuple(set(one.nodes) & set(other.nodes))
    joint = one._replace(for_ms=max(one.end_ms, other.end_ms) - one.at_ms)
    if (one.variant, one.nodes) == (other.variant, other.nodes):
        return joint
    name = next((each.name for each in kind.variants), "")
    fits = kind is space.choices[other.variant].kind and name in space.choices and len(shared) == 1
    return joint._replace(variant=name, level=0, nodes=shared) if fits else None


def by_role(plan: FaultPlan, space: Space) -> Steps:
    """Aim a fault at the leader: the named node may have been the leader by chance."""
    for fault in plan.faults:
        if fault.nodes != LEADER and space.can_hit_leader(fault.variant):
            yield fault.number, plan.with_fault(fault._replace(nodes=LEADER))


def milder(plan: FaultPlan, space: Space) -> Steps:
    """Cut the idle time of the episode, and make a fault shorter or weaker."""
    early_ms = min((fault.at_ms for fault in plan.faults), default=0) - 2 * BEFORE_MS
    for shift_ms in (max(early_ms, 0), 0):
        faults = tuple(fault._replace(at_ms=fault.at_ms - shift_ms) for fault in plan.faults)
        end_ms = max([3000, *(round(fault.end_ms + TAIL_MS, -2) for fault in faults)])
        if end_ms < 0.8 * plan.duration_ms:
            yield ("idle", bool(shift_ms)), plan._replace(duration_ms=end_ms, faults=faults)
    for fault in plan.faults:
        shortest_ms = space.shortest_ms(fault.variant)
        for change, for_ms in (("shortest", shortest_ms), ("half", round(fault.for_ms // 2, -1))):
            if shortest_ms <= for_ms < 0.8 * fault.for_ms:
                yield (change, fault.number, fault.variant), _shortened(plan, fault, for_ms)
        if weaker := _weaker(fault, space):
            yield ("weaker", fault.number), plan.with_fault(weaker)


def _shortened(plan: FaultPlan, fault: Drawn, for_ms: int) -> FaultPlan:
    """Return the plan with a shorter fault; the faults after its new end keep their distance to its end."""
    saved_ms, short = fault.for_ms - for_ms, fault._replace(for_ms=for_ms)
    return plan.having(
        each._replace(at_ms=max(each.at_ms - saved_ms, short.at_ms)) if each.at_ms >= short.end_ms else each
        for each in plan.with_fault(short).faults
    )


def _weaker(fault: Drawn, space: Space) -> Drawn | None:
    if fault.level:
        return fault._replace(level=fault.level - 1)
    name = space.choices[fault.variant].variant.weaker
    if name not in space.choices:
        return None
    count = space.choices[name].variant.count(len(space.members))
    return fault._replace(variant=name, level=space.strongest(name), nodes=fault.nodes[:count])


@dataclass(frozen=True)
class Pass:
    """A step is taken if it fails `high` times as often as the plan so far, rather than `low` times."""

    steps: Callable[[FaultPlan, Space], Steps]
    low: float
    high: float = 1.0


# Removing comes twice: a fault may be needed only beside others, and a test may err.
PASSES = (Pass(fewer, 0.2), Pass(fewer, 0.1, 0.6), Pass(by_role, 1.0, 2.5), Pass(milder, 0.35))


class Shrinker:
    """`plan` is the simplest one so far; `tally` has the runs of the first."""

    def __init__(self, space: Space, plan: FaultPlan, tally: Tally):
        self.plan, self._space, self._taken = plan, space, [tally]
        self._suggested = plan
        self._tallies = defaultdict(Tally, {plan: tally})
        self._passes, self._rejected = list(PASSES), set[Hashable]()
        self.wanted: dict[FaultPlan, int] = {}
        """How many runs of each plan are of use now, the most useful first; empty when shrinking is done."""
        self._advance()

    @property
    def rate(self) -> float:
        """An estimate of the failure rate, from the plans that were taken; too high for a certificate."""
        return (sum(each.failed for each in self._taken) + 0.5) / (sum(each.runs for each in self._taken) + 1)

    @property
    def is_removing(self) -> bool:
        """Whether the plan may still lose faults."""
        return any(each.steps is fewer for each in self._passes)

    @property
    def failing(self) -> list[FaultPlan]:
        """The plans that have failed and may still be taken; in the end only the result."""
        return [plan for plan, tally in self._tallies.items() if tally.failed] if self.wanted else [self.plan]

    def record(self, plan: FaultPlan, failed: bool | None) -> None:
        """Take the result of a run; None if it was void."""
        self._tallies[plan].add(failed)
        self._advance()

    def suggest(self, plan: FaultPlan) -> None:
        """Try another plan that has failed in this way, if it has fewer faults."""
        if self.is_removing and len(plan.faults) < len(self.plan.faults):
            self._suggested = plan
            self._advance()

    def _steps(self, current: Pass) -> Steps:
        if self.is_removing and len(self._suggested.faults) < len(self.plan.faults):
            yield self._suggested, self._suggested
        yield from current.steps(self.plan, self._space)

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
        rate, self.wanted = min(self.rate, HIGHEST_RATE), {}
        test = SequentialTest(rate * current.low, min(rate * current.high, 0.95))
        for change, plan in self._steps(current) if test.high > 1.4 * test.low else ():
            if change in self._rejected or not self._space.fits(plan):
                continue
            tally = self._tallies[plan]
            if (accepted := test.decide(tally)) is None:
                self.wanted[plan] = test.runs_to_go(tally)
            elif accepted:
                self.plan, self._taken = plan, [tally] if current.high > 1 else [*self._taken, tally]
                if change == self._suggested:  # the numbers of its faults mean other ones
                    self._passes, self._rejected = list(PASSES), set()
                return True
            else:
                self._rejected.add(change)
        return False
