# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The first episodes of a search, which time a failover and a restart, and are judged as usual. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from ...module_utils.fault_variant import FAILOVER, RESTART
from ...module_utils.words import duration
from .fault_plan import LEADER, Drawn, FaultPlan
from .outcome import Outcome
from .space import Space
from .timing import Timing

# The system gets each of these times to react, until one is enough.
WAITS_MS = (4000, 14_000, 48_000)
LEAD_MS, TAIL_MS, DOWN_MS = 2000, 1000, 500
# A plan is given up after so many runs in which its fault was not applied.
MOST_VOID = 2


class Measuring:
    """Sets the `timing` of a space."""

    def __init__(self, space: Space):
        self._space, self._void = space, Counter[FaultPlan]()
        self._missed: dict[str, list[FaultPlan]] = {FAILOVER: [], RESTART: []}
        """The plans that ended before the system had reacted."""

    def wanted(self) -> Iterator[FaultPlan]:
        """Yield the next plan for each time that is not known."""
        for what, missed in self._missed.items():
            plan = next((each for each in self._plans(what) if each not in missed), None)
            if plan and self._seconds(self._space.timing, what) is None and self._void[plan] < MOST_VOID:
                yield plan

    def record(self, plan: FaultPlan, outcome: Outcome) -> None:
        """Take the outcome of one of its plans."""
        what, timing = (
            self._space.choices[plan.faults[0].variant].variant.measures,
            outcome.timing or Timing(),
        )
        seconds = self._seconds(timing, what)
        if seconds is None and outcome.void and not outcome.hung:
            self._void[plan] += 1
        elif seconds is None:
            self._missed[what].append(plan)
        known = {"answers_s": timing.answers_s, f"{what}_s": seconds}
        self._space.timing = self._space.timing.model_copy(
            update={name: value for name, value in known.items() if value is not None}
        )

    @property
    def words(self) -> str:
        """What was measured, in a sentence; empty if nothing was."""
        parts = [self._space.timing.words] + [
            f"no {what} was seen within {duration(_wait_ms(missed[-1], what) / 1000)}"
            for what, missed in self._missed.items()
            if missed and self._seconds(self._space.timing, what) is None
        ]
        longest = duration(round(self._space.pace.bands[-1].most_ms / 1000, 1))
        return f"Measured: {'; '.join(filter(None, parts))}. Faults last up to {longest}." * any(parts)

    @staticmethod
    def _seconds(timing: Timing, what: str) -> float | None:
        return timing.failover_s if what == FAILOVER else timing.restart_s

    def _plans(self, what: str) -> Iterator[FaultPlan]:
        """Yield plans that give the system more and more time, with a variant that may be drawn."""
        space = self._space
        name = next((name for name, each in space.choices.items() if each.variant.measures == what), "")
        if (
            not name
            or space.pace.episode_ms
            or (
                what == FAILOVER
                and (len(space.members) < 2 or (space.services.names and not space.has_leader))
            )
        ):
            return
        nodes = LEADER if what == FAILOVER and space.can_hit_leader(name) else (space.nodes_for(name)[0],)
        for wait_ms in WAITS_MS:
            for_ms, tail_ms = (wait_ms, TAIL_MS) if what == FAILOVER else (DOWN_MS, wait_ms)
            for_ms = max(min(for_ms, space.longest_ms(name)), space.shortest_ms(name))
            yield FaultPlan(LEAD_MS + for_ms + tail_ms, (Drawn(LEAD_MS, for_ms, name, 0, nodes, 1),))


def _wait_ms(plan: FaultPlan, what: str) -> int:
    return plan.faults[0].for_ms if what == FAILOVER else plan.duration_ms - plan.end_ms
