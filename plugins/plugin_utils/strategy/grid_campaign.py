# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The campaign of `testbed grid`. Pure."""

from __future__ import annotations

import math

from .campaign import Campaign
from .chains import may_be_chained
from .fault_plan import FaultPlan
from .grid.cell_id import CellId
from .grid.columns import all_columns
from .grid.grid_results import MAX_CELLS, GridResults
from .space import Space
from .stages.calls import Calls
from .stages.cell_findings import CellFindings
from .stages.grid_cells import GridCells
from .stages.measuring import Measuring
from .stages.suspects import Suspects
from .trial import Episode


class GridCampaign(Campaign):
    """Tries every cell, and nothing else. It has no budget, and ends when no stage wants an episode.

    `shard` is `(k, n)` for the k-th of n shards.
    """

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1)):
        super().__init__(space)
        # Nothing shrinks or certifies a grid's findings, so their cells must fail twice from a reset.
        has_resets = space.profile.resets_system
        self.grid = GridCells(self.space, self._budget, shard, counts_only_fresh_runs=has_resets)
        self.calls = Calls(self.space, self._budget, shard, counts_only_fresh_runs=has_resets)
        # Before any fault, the user learns what the load reaches.
        self.measuring = Measuring(self.space, self._budget, may_begin=lambda: self.grid.has_baseline)
        self.suspects = Suspects(self.space, seen_kinds=())
        self.cell_findings = CellFindings(self.space, self._chains, self.accepting.covers)
        self._stages = [
            self.accepting,
            self.suspects,
            self.measuring,
            self.grid,
            self.calls,
            self.cell_findings,
            self.hangs,
        ]

    @property
    def is_finished(self) -> bool:
        """Whether no stage would want an episode if all labs were idle. Asking changes none of them."""
        return self._wanted_episode([], math.inf, needs_reset=False) is None

    @property
    def whole_grid(self) -> GridResults:
        """All cells, and what was selected but cannot be tried."""
        grid = super().whole_grid
        titles = {column.stored_title: column.title for column in all_columns().values()}
        grid.lack = grid.gap if self.calls.unlisted else self.space.selection.lack(grid, titles)
        return grid

    def chain_length(self, episode: Episode) -> int:
        """Return no limit for an episode that may be chained, as a grid replays no chain."""
        return MAX_CELLS if may_be_chained(self.space, episode) else 1

    def cells_of(self, plan: FaultPlan) -> list[CellId]:
        """Return the cells that a plan tries."""
        return [*self.grid.ids_of(plan), *self.calls.ids_of(plan)]
