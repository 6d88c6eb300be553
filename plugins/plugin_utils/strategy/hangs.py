# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Episodes that hung: their plans are repeated, alone, until each is confirmed or explained. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from pydantic import BaseModel

from .fault_plan import FaultPlan
from .limits import Count
from .outcome import NO_ANSWER, STARVED, Outcome
from .statistics import Tally

# So many further hangs confirm one, and so many answers explain it. It gets at most so many repeats.
CONFIRMING_HANGS, EXPLAINING_ANSWERS, MOST_REPEATS = 2, 3, 10
# From this share of the CPU time in use, the machine may be the cause of a hang.
BUSY_SHARE = 0.75
MOST_REPLAYED = 4
"""A hang in a chain is repeated with so many of its last episodes, as the earlier ones may be its cause."""


class Hang(BaseModel):
    """A run that hung, and the later runs of its plan: those that hung `again`, or on a `starved` machine."""

    reason: str
    was_busy: bool
    again: Count = 0
    starved: Count = 0
    answered: Count = 0
    void: Count = 0

    @classmethod
    def of(cls, outcome: Outcome) -> Hang:
        """Return the hang of an episode."""
        return cls(reason=outcome.reason, was_busy=outcome.void == STARVED or outcome.busy >= BUSY_SHARE)

    def add(self, outcome: Outcome) -> None:
        """Count a later run."""
        if NO_ANSWER in outcome.failures:
            self.again += 1
        elif outcome.hung:
            self.starved += 1
        elif outcome.was_answered:
            self.answered += 1
        else:
            self.void += 1

    @property
    def is_confirmed(self) -> bool:
        """Whether the system is to blame."""
        return self.again >= CONFIRMING_HANGS

    @property
    def is_explained(self) -> bool:
        """Whether the machine is to blame: it was busy, and the plan never hung when it ran alone."""
        return self.was_busy and self.answered >= EXPLAINING_ANSWERS and not (self.again or self.starved)

    @property
    def needs_repeat(self) -> bool:
        """Whether another run is of use."""
        tally = Tally(self.again, self.again + self.answered, self.starved + self.void)
        is_given_up = tally.runs >= MOST_REPEATS or tally.is_mostly_void
        return not (self.is_confirmed or self.is_explained or is_given_up)

    @property
    def words(self) -> str:
        """What is known about it, in sentences."""
        counts = {
            "hung": self.again, "hung on a starved machine": self.starved,
            "answered": self.answered, "void": self.void,
        }  # fmt: skip
        repeats = ", ".join(f"{count} {what}" for what, count in counts.items() if count) or "none"
        machine = "The machine was busy." if self.was_busy else "The machine was not seen to be busy."
        return f"{self.reason} {machine} Repeats: {repeats}.".strip()


@dataclass
class HungPlan:
    """A plan of a search, with the seed of the episode in which it first hung, and what is `repeated`."""

    plan: FaultPlan
    repeated: FaultPlan
    seed: int
    hang: Hang
