# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The campaign of `testbed grid`. Pure."""

from __future__ import annotations

import math

from ...strategy.boots import Boots
from ...strategy.cell_id import CellId
from ...strategy.chains import may_be_chained
from ...strategy.fault_plan import FaultPlan
from ...strategy.limits import MAX_CELLS
from ...strategy.space import Space
from ...strategy.stages.measuring import Measuring
from ...strategy.stages.stage import Slot
from ...strategy.stages.suspects import Suspects
from ...strategy.trial import Episode
from ..campaign import Campaign
from .grid_results import GridResults
from .selection import lack
from .stages.boots import Booting, TwinFacts
from .stages.calls import Calls
from .stages.cell_findings import CellFindings
from .stages.grid_cells import GridCells


class GridCampaign(Campaign):
    """Tries every cell, and nothing else. It has no budget, and ends when no stage wants an episode.

    `shard` is `(k, n)` for the k-th of n shards. Only a `twin` that can boot from copies of its disks begins
    with a cold start.
    """

    grid: GridCells

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1), twin: TwinFacts | None = None):
        super().__init__(space)
        has_resets = space.profile.resets_system
        self._budget.playbook_s = twin.playbook_s if twin else 0.0
        self.space.boots = Boots(are_judged=True, has_twin=twin is not None)
        self._booting = Booting(self.space, twin, has_deployed=lambda: self.grid.has_baseline)
        self.cell_findings = CellFindings(self.space, self._chains, self.accepting.covers)
        self.grid = GridCells(self.space, self._budget, shard, self.cell_findings)
        self.calls = Calls(self.space, self._budget, shard, counts_only_fresh_runs=has_resets)
        # Before any fault, the user learns what the load reaches.
        self.measuring = Measuring(self.space, self._budget, may_begin=lambda: self.grid.has_baseline)
        self.suspects = Suspects(self.space, seen_kinds=())
        self._stages = [
            self._booting,
            self.accepting,
            self.suspects,
            self.measuring,
            self.grid,
            self.calls,
            self.cell_findings,
            self.hangs,
        ]

    def _choose(self, slot: Slot) -> Episode | None:
        """Give the cold start what it still needs once no stage wants an episode."""
        episode = super()._choose(slot)
        return episode or (None if slot.running else self._booting.last_episode(slot))

    def _show_to_stages(self, episode: Episode) -> None:
        """Keep a shared run from all stages but the grid's: only its cells' own runs can be findings."""
        if episode.trial.purpose == "shared":
            self.grid.record(episode)
        else:
            super()._show_to_stages(episode)

    @property
    def is_finished(self) -> bool:
        """Whether no stage would want an episode if all labs were idle. Asking changes none of them."""
        return self._wanted_episode([], math.inf, needs_reset=False) is None

    @property
    def whole_grid(self) -> GridResults:
        """All cells, and what was selected but cannot be tried."""
        grid = super().whole_grid
        grid.lack = grid.gap if self.calls.unlisted else lack(self.space.selection, grid)
        return grid

    def chain_length(self, episode: Episode) -> int:
        """Return no limit for an episode that may be chained, as a grid replays no chain."""
        return MAX_CELLS if may_be_chained(self.space, episode) else 1

    def cells_in(self, episode: Episode) -> list[CellId]:
        """Return the cells that an episode tries."""
        return list(episode.trial.cells) or self.cells_of(episode.plan)

    def cells_of(self, plan: FaultPlan) -> list[CellId]:
        """Return the cells that a plan tries."""
        return [*self.grid.ids_of(plan), *self.calls.ids_of(plan)]
