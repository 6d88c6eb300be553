# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a grid and a search both know, and how they choose their next episode. Pure."""

from __future__ import annotations

import math
from abc import ABC, abstractmethod
from collections import Counter
from collections.abc import Sequence
from copy import copy
from functools import partial
from typing import Any

from ..strategy.boots import Boots
from ..strategy.budget import Budget
from ..strategy.chains import Chains
from ..strategy.episode_scenario import scenario_of
from ..strategy.limits import MAX_CELLS
from ..strategy.promised_faults import judges_outage
from ..strategy.single_points import spare_ms
from ..strategy.space import Space
from ..strategy.stages.accepting import Accepting
from ..strategy.stages.hangs import Hangs
from ..strategy.stages.measuring import Measuring
from ..strategy.stages.stage import Slot, Stage
from ..strategy.stages.suspects import Suspects
from ..strategy.totals import Totals
from ..strategy.trial import Episode, derive_seed
from .grid.grid_results import GridResults
from .grid.stages.calls import Calls
from .grid.stages.cells import Cells

MAPPED_EPISODES = 8
"""Their maps show the connections to a search that has no grid."""


class Campaign(ABC):
    """Chooses each episode from the outcomes so far.

    The stages make the decisions, and a subclass lists them. A free lab goes to the first stage that wants
    it, and every stage learns from every finished episode. The campaign keeps only what they share: the
    space, the totals, the chains and the time spent.

    All state follows from the episodes that were recorded, so recording them again resumes a campaign.
    """

    grid: Cells
    calls: Calls
    measuring: Measuring
    suspects: Suspects
    _stages: Sequence[Stage]

    def __init__(self, space: Space):
        self.space = copy(space)  # the campaign adds what it measures and sees
        self.space.boots = Boots()
        self.totals = Totals()
        self.hangs = Hangs()
        self.accepting = Accepting(self.space)
        self._budget = Budget(partial(spare_ms, space=self.space))
        self._chains = Chains()
        self._episode_number = 0

    @abstractmethod
    def chain_length(self, episode: Episode) -> int:
        """Return the most episodes of a chain that starts with this one; 1 if it needs resets around it."""

    @property
    def whole_grid(self) -> GridResults:
        """All cells, including those of calls."""
        grid = self.grid.results
        grid.cells = [*grid.cells, *self.calls.results][:MAX_CELLS]
        grid.gap = self.calls.gap
        return grid

    def next_episode(
        self, running: Sequence[Episode], left_s: float = math.inf, needs_reset: bool = False
    ) -> Episode | None:
        """Return the episode of the first stage that wants one; the labs have `left_s` together."""
        episode = self._wanted_episode(running, left_s, needs_reset)
        if episode is None:
            return None
        self._episode_number = episode.number
        episode.options.exploring = self.is_exploring(episode)
        if self._wants_map(episode):
            episode.options.watches = "map"
        return episode

    def _wanted_episode(self, running: Sequence[Episode], left_s: float, needs_reset: bool) -> Episode | None:
        number = self._episode_number + 1
        slot = Slot(
            number=number,
            seed=derive_seed(self.space.subject.parsed.seed, f"run/{number}"),
            running=Counter(episode.trial for episode in running),
            left_s=left_s,
            needs_reset=needs_reset,
        )
        return self._choose(slot)

    def _choose(self, slot: Slot) -> Episode | None:
        for stage in self._stages:
            if episode := stage.next_episode(slot):
                return episode
        return None

    def is_exploring(self, episode: Episode) -> bool:
        """Return whether the faults of an episode may come late. That would shorten a measured outage."""
        is_of_cells = episode.trial.purpose in ("cell", "shared")
        measures_outage = is_of_cells or judges_outage(episode.plan, self.space)
        return episode.trial.searches and not measures_outage

    def _wants_map(self, episode: Episode) -> bool:
        """Return whether an episode is to map the site: the first one without a fault, and some before it."""
        services = self.space.services
        if episode.trial.purpose == "boot":
            return False
        if not services.groups or services.site_map is not None or episode.options.watches:
            return False
        return not episode.plan.faults or episode.number <= MAPPED_EPISODES

    def record(self, episode: Episode) -> None:
        """Take the outcome of a finished episode."""
        episode = self.accepting.unmasked(episode)
        self._episode_number = max(self._episode_number, episode.number)
        self._learn_about_site(episode)
        self._chains.record(episode)
        is_accepted = all(self.accepting.covers(kind, episode.plan) for kind in episode.outcome.failures)
        self.totals.count(self._chains.ending_with(episode), self.space, is_accepted)
        self._budget.record(episode)
        self._show_to_stages(episode)

    def _show_to_stages(self, episode: Episode) -> None:
        for stage in self._stages:
            stage.record(episode)

    def _learn_about_site(self, episode: Episode) -> None:
        site = episode.outcome.site
        services = self.space.services.having_seen(site.connections)
        # The rows of the grid must not change, so only the first map without a fault counts.
        if site.site_map and not (services.site_map or episode.plan.faults):
            services = services.having_map(site.site_map)
        self.space.services = services.having_holders(site.holders, self.space.cluster)
        if site.cold_start:
            self.space.boots.add_reset(
                site.cold_start, bool(episode.outcome.machine.starvation), episode.at_s
            )

    def skip(self, number: int, round_number: int | None) -> None:
        """Make further episodes come after the one with this number and round, which another release ran."""
        self._episode_number = max(self._episode_number, number)

    def scenario(self, episode: Episode) -> dict[str, Any]:
        """Return the scenario of an episode."""
        return scenario_of(episode.plan, episode.seed, self.space)
