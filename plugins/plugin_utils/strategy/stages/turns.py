# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stages that look for new failures, taking turns. Pure."""

from __future__ import annotations

import math
from collections.abc import Mapping

from ..budget import Budget
from ..trial import Episode, Purpose
from .stage import Slot, Stage

WEIGHTS: dict[Purpose, float] = {"search": 1.0, "single": 1.5, "sweep": math.inf}
"""How the stages divide their time. The sweep keeps to a share of its own, so it never waits for a turn."""


class Turns:
    """Offers a free lab to the stage that has had the least time for its weight.

    Single faults, random plans and crash points find different bugs, and a search may be stopped at any
    time. So none of them waits until another has finished. `stages` has each by the purpose of its trials.
    """

    def __init__(self, budget: Budget, stages: Mapping[Purpose, Stage]):
        self._budget = budget
        self._stages = stages
        self._spent_s = dict.fromkeys(WEIGHTS, 0.0)

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return an episode of the stage that is furthest behind, and has work."""
        for purpose in sorted(WEIGHTS, key=lambda purpose: self._weighted_s(purpose, slot)):
            if episode := self._stages[purpose].next_episode(slot):
                return episode
        return None

    def record(self, episode: Episode) -> None:
        """Count the time of an episode, and show the episode to every stage."""
        if episode.trial.purpose in self._spent_s:
            self._spent_s[episode.trial.purpose] += self._budget.took_s(episode)
        for stage in self._stages.values():
            stage.record(episode)

    def _weighted_s(self, purpose: Purpose, slot: Slot) -> float:
        running_s = sum(map(self._budget.cost_s, slot.running_plans(purpose)))
        return (self._spent_s[purpose] + running_s) / WEIGHTS[purpose]
