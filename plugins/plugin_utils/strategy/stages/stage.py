# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The protocol between a campaign and its stages."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from typing import Protocol

from ...records.run_options import RunOptions
from ..fault_plan import FaultPlan
from ..trial import Episode, Purpose, Trial


@dataclass(frozen=True)
class Slot:
    """A free lab, which the campaign offers to each stage in turn.

    `number` and `seed` are for the episode that fills it. `running` counts the trials in the other labs.
    """

    number: int
    seed: int
    running: Counter[Trial]
    left_s: float
    """The rest of the budget of all labs together; infinite if the campaign has no budget."""
    needs_reset: bool = False
    """Whether the lab is reset before its next episode, whichever that is."""

    def fill(self, trial: Trial, options: RunOptions | None = None) -> Episode:
        """Return the episode that runs a trial in this slot."""
        return Episode(number=self.number, trial=trial, seed=self.seed, options=options or RunOptions())

    def running_plans(self, purpose: Purpose) -> list[FaultPlan]:
        """Return the different plans that the other labs run for a purpose."""
        return [trial.plan for trial in self.running if trial.purpose == purpose]

    @property
    def is_measuring(self) -> bool:
        """Whether another lab is measuring the system. The result will change the lengths of faults."""
        return bool(self.running_plans("measure"))


class Stage(Protocol):
    """One activity of a campaign, with its own state and its own share of the budget.

    A resumed campaign only calls `record`, once for each stored episode. So a stage must be able to rebuild
    its state from those calls. It must also accept episodes in any order, because labs end in any order.
    """

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return the episode to run in a slot; None if the stage has no work now, or has had its share."""

    def record(self, episode: Episode) -> None:
        """Learn from a finished episode.

        Every stage sees every episode, because any episode can fail, hang or use up time. The purpose of the
        trial tells a stage which episodes are its own.
        """
