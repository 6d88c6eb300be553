# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The episodes of one cell of the grid, and what they have shown. Pure."""

from __future__ import annotations

import zlib
from dataclasses import dataclass, field

from ..space import Space
from ..trial import Episode
from .cell_words import cell_detail, cell_text
from .grid_results import CellResult, CellState

MAX_VOID_RUNS = 3


@dataclass
class CellProgress:
    """The episodes of one cell: its `answer`, the `recheck` of a failure, and those that were `void`."""

    answer: Episode | None = None
    recheck: Episode | None = None
    void: list[Episode] = field(default_factory=list)

    @property
    def state(self) -> CellState:
        """What is known about the cell."""
        if self.answer is None:
            return CellState.NOT_TRIED
        if not self.answer.outcome.failures:
            return CellState.HELD
        if self.recheck and self.recheck.outcome.failures:
            return CellState.BROKEN
        return CellState.BROKE_ONCE

    @property
    def is_open(self) -> bool:
        """Whether the cell needs another run: its first, or the recheck."""
        is_unconfirmed = self.state == CellState.BROKE_ONCE and self.recheck is None
        return (self.answer is None or is_unconfirmed) and len(self.void) < MAX_VOID_RUNS

    @property
    def shown(self) -> Episode | None:
        """The episode that the grid shows, and links to."""
        if self.state == CellState.BROKEN:
            return self.recheck
        return self.answer or next(iter(self.void), None)

    def record(self, episode: Episode) -> None:
        """Take one of the cell's episodes."""
        if episode.outcome.void and not episode.outcome.failures:
            self.void.append(episode)
        elif episode.trial.purpose == "recheck":
            self.recheck = episode
        else:
            self.answer = episode

    def fill_in(self, result: CellResult, space: Space) -> None:
        """Add the state and the words of the cell to its result."""
        result.state = self.state
        if episode := self.shown:
            result.text = cell_text(episode, space)
            result.detail = cell_detail(episode, self.recheck, space)
            result.records = cell_records_name(episode)
            if redeployed := episode.outcome.redeployed:
                result.changes = redeployed.changes
                result.changes_again = redeployed.changes_again


def belongs_to(shard: tuple[int, int], name: str) -> bool:
    """Return whether the k-th of n shards has to try the cell of this name."""
    number, shards = shard
    return zlib.crc32(name.encode()) % shards == number - 1


def cell_records_name(episode: Episode) -> str:
    """Return the name of the folder with the records of a cell's episode; no two shards share one."""
    return f"cell-{episode.number}-{zlib.crc32(repr(episode.plan).encode()):08x}"
