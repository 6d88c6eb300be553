# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The time that the episodes of a campaign have taken, and are expected to take. Pure."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable
from statistics import median_low

from .fault_plan import FaultPlan
from .trial import Episode

INITIAL_OVERHEAD_S = 3.0
"""The time that an episode is expected to take besides its load, until some have been timed."""
INITIAL_RESET_S = 20.0
"""The same for a reset."""
RECENT_EPISODES = 15
"""The number of episodes from which the overhead is estimated."""


class Budget:
    """The time that a campaign has spent, in seconds of one lab.

    Two labs that work for a minute spend 120 s. An episode costs the duration of its load, and an overhead
    for resetting, collecting and judging. Each stage works out its own share from these figures.

    A run that fails may take much longer, as it waits for a system that does not come back.
    """

    def __init__(self, spare_ms: Callable[[FaultPlan], int] = lambda _plan: 0):
        self._spare_ms = spare_ms
        self.spent_s = 0.0
        self.playbook_s = 0.0
        """How long a twin's playbooks take; 0 if that is not known."""
        self._overheads_s = deque([INITIAL_OVERHEAD_S], maxlen=RECENT_EPISODES)
        self._overheads_after_reset_s = deque[float](maxlen=RECENT_EPISODES)
        self._waits_s: dict[str, float] = {}

    def record(self, episode: Episode) -> None:
        """Count the time of a finished episode."""
        if episode.trial.purpose == "boot":  # it has not run its plan
            self.spent_s += self.took_s(episode)
            return
        has_full_wait = episode.trial.searches or episode.trial.purpose == "certify"
        if has_full_wait and episode.trial.purpose != "measure":  # which may also have deployed the system
            self._waits_s |= dict.fromkeys(episode.outcome.failures, self.overrun_s(episode))
        if episode.took_s and not episode.outcome.failures:
            overhead_s = episode.took_s - self._load_s(episode.plan)
            self._overheads_s.append(max(overhead_s, 0.0))
            if not episode.follows and overhead_s > 0:
                self._overheads_after_reset_s.append(overhead_s)
        self.spent_s += self.took_s(episode)

    def cost_s(self, plan: FaultPlan) -> float:
        """Estimate for how long a plan will keep a lab busy."""
        return self._load_s(plan) + median_low(self._overheads_s)

    def _load_s(self, plan: FaultPlan) -> float:
        """Return the duration of a plan, without the part that its load seldom needs."""
        return (plan.duration_ms - self._spare_ms(plan)) / 1000

    @property
    def reset_s(self) -> float:
        """How much longer than its `cost_s` an episode takes if it follows a reset."""
        if not self._overheads_after_reset_s:
            return INITIAL_RESET_S
        return max(median_low(self._overheads_after_reset_s) - median_low(self._overheads_s), 0.0)

    def overrun_s(self, episode: Episode) -> float:
        """Return how much longer a finished episode took than its plan usually does."""
        return max(self.took_s(episode) - self.cost_s(episode.plan), 0.0)

    def wait_s(self, kind: str) -> float:
        """Estimate how much longer a run takes if it shows a kind of failure."""
        return self._waits_s.get(kind, 0.0)

    def took_s(self, episode: Episode) -> float:
        """Return for how long a finished episode kept its lab busy; an estimate if it was not timed."""
        return episode.took_s or self.cost_s(episode.plan)

    def total_s(self, left_s: float) -> float:
        """Return the whole budget, of which `left_s` remain."""
        return self.spent_s + left_s
