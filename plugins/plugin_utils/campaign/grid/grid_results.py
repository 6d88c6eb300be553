# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The results of a grid, as in `campaign.json`. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from enum import StrEnum
from itertools import chain
from typing import Annotated, Literal

from pydantic import BaseModel, Field, JsonValue

from ...records.spelling import ColumnTitle
from ...strategy.cell_id import NO_FAULT, CellId
from ...strategy.limits import MAX_CELLS, Amount, Count

Table = Literal["units", "hosts", "connections", "site", "playbook", "calls", "alerts", "load"]


class CellState(StrEnum):
    """What is known about a cell, from the least to the most. The values are the words in files."""

    NOT_TRIED = "not tried"
    NOT_POSSIBLE = "not possible"
    """The cluster refuses its fault. It counts as not checked, but no table shows it."""
    INCONCLUSIVE = "undecided"
    NOT_CHECKED = "not checked"
    """The twin cannot judge it, or the user has accepted what it shows. Its `notes` have the reasons."""
    PASSED = "held"
    FAILED_ONCE = "broke once"
    FAILED = "broken"

    @property
    def words(self) -> str:
        """The state as the user reads it, such as `failed once`."""
        return self.name.lower().replace("_", " ")


UNANSWERED = (CellState.NOT_TRIED, CellState.INCONCLUSIVE)
NEW = "not tried"
"""What a cell `was` if it had no answer before."""
MARKS = {CellState.FAILED: " ✗", CellState.FAILED_ONCE: " ✗?", CellState.NOT_CHECKED: " ○"}
_BADNESS = (CellState.PASSED, CellState.NOT_CHECKED, *UNANSWERED, CellState.FAILED_ONCE, CellState.FAILED)


class CellResult(BaseModel):
    """One cell. `text` is its cost or its failure in a few words, and `detail` a sentence on it."""

    id: CellId
    table: Table
    row: str
    column: ColumnTitle
    """The names of its row and its column, as `--only` takes them."""
    place: Count
    is_needed: bool
    state: CellState = CellState.NOT_TRIED
    text: str = ""
    detail: str = ""
    hosts: Annotated[list[str], Field(max_length=MAX_CELLS)] = []
    """Those that its faults hit, in the run that it shows."""
    longest_s: Amount = 0.0
    """The longest outage in that run; for a single point of failure, its time to serve again."""
    is_single_point: bool = False
    is_cut_short: bool = False
    """Whether that outage might have lasted longer."""
    lost: Count = 0
    """The most acknowledged writes that one of its runs has lost."""
    kinds: Annotated[list[str], Field(max_length=MAX_CELLS)] = []
    """The kinds of failure that all its failed runs have shown."""
    change: Literal["", "better", "worse"] = ""
    """How it differs from an earlier grid, beyond the noise."""
    was: str = ""
    """What it said in that grid, if it differs."""
    is_unreached: bool = False
    """Whether no request of the load reaches its unit."""
    takes_s: Amount = 0.0
    """For how long it keeps one lab busy."""
    is_open: bool = False
    """Whether it still waits for a run, or a repeat."""
    records: Annotated[str, Field(pattern=r"^([a-z0-9][a-z0-9_-]{0,99})?$")] = ""
    notes: Annotated[list[str], Field(max_length=MAX_CELLS)] = []
    """Why it is not checked, or what its rehearsal has left open."""
    is_partly_judged: bool = False
    """Whether its fault has had a verdict, although the cell is not checked."""
    facts: dict[str, JsonValue] = {}
    """Whatever else its column wants to keep. Only that column reads it, and must not trust it."""

    @property
    def marked_text(self) -> str:
        """Its text, with a mark unless it has passed."""
        return self.text + MARKS.get(self.state, "")

    @property
    def change_words(self) -> str:
        """How it has changed. A failure without an earlier answer is stored as worse, but is only new."""
        return "new" if self.was == NEW else self.change

    @property
    def has_failed(self) -> bool:
        """Whether it has failed, once or again."""
        return self.state in (CellState.FAILED_ONCE, CellState.FAILED)

    @property
    def is_unchecked(self) -> bool:
        """Whether it has neither passed nor failed, and no further run would change that."""
        return self.state in (CellState.NOT_CHECKED, CellState.NOT_POSSIBLE)

    def leave_unchecked(self, reasons: Sequence[str], is_partly_judged: bool) -> None:
        """Mark it as not checked."""
        self.state = CellState.NOT_CHECKED
        self.notes = [*self.notes, *reasons]
        self.is_partly_judged = is_partly_judged


def worst_of(parts: Sequence[CellResult]) -> CellResult:
    """Return one cell for the same fault on each of several hosts. It passes only if all of them do."""
    possible = [part for part in parts if part.state != CellState.NOT_POSSIBLE]
    if len(possible) <= 1:
        return (possible or parts)[0]
    worst = max(possible, key=lambda part: (_BADNESS.index(part.state), part.longest_s))
    together = {
        "is_open": any(part.is_open for part in possible),
        "takes_s": sum(part.takes_s for part in possible if part.is_open) or worst.takes_s,
        "detail": f"The worst of {len(possible)} hosts: {worst.detail}" if worst.detail else "",
    }
    return worst.model_copy(update=together)


class GridResults(BaseModel):
    """All cells; none if the system is no application."""

    cells: Annotated[list[CellResult], Field(max_length=MAX_CELLS)] = []
    gap: str = ""
    """A sentence on the calls that have no row."""
    lack: str = ""
    """A sentence on the cells that `testbed grid` was asked for, but does not have."""
    reach: Annotated[list[str], Field(max_length=MAX_CELLS)] = []
    """Sentences on what the load does not reach, and on what the map cannot tell."""
    return_limits_s: Annotated[dict[str, Amount], Field(max_length=MAX_CELLS)] = {}
    """By tier, the time in which each single point of failure must serve again."""
    is_shallow: bool = False
    """Whether the load reaches no tier behind the first, and the user has not accepted that."""

    @property
    def possible(self) -> list[CellResult]:
        """The cells that this cluster allows."""
        return [cell for cell in self.cells if cell.state != CellState.NOT_POSSIBLE]

    @property
    def untried(self) -> list[CellResult]:
        """The cells that could be tried, but were not."""
        return [cell for cell in self.cells if cell.state == CellState.NOT_TRIED]

    @property
    def unanswered(self) -> list[CellResult]:
        """The cells that could be tried, but have no answer."""
        return [cell for cell in self.cells if cell.state in UNANSWERED]

    @property
    def has_judged_no_fault(self) -> bool:
        """Whether it has cells with a fault, but all of them are not checked."""
        with_fault = [cell for cell in self.cells if cell.id.fault != NO_FAULT]
        return bool(with_fault) and all(
            cell.is_unchecked and not cell.is_partly_judged for cell in with_fault
        )

    @property
    def needed(self) -> list[CellResult]:
        """The cells that a pass needs."""
        return [cell for cell in self.possible if cell.is_needed]

    @classmethod
    def merged(cls, shards: Sequence[GridResults]) -> GridResults:
        """Return each cell as the shard has it that knows most about it."""
        best: dict[CellId, CellResult] = {}
        for cell in chain.from_iterable(shard.cells for shard in shards):
            known = best.setdefault(cell.id, cell)
            if list(CellState).index(cell.state) > list(CellState).index(known.state):
                best[cell.id] = cell
        gap = next((shard.gap for shard in shards if shard.gap), "")
        lack = next((shard.lack for shard in shards if shard.lack), "")
        mapped = max(shards, key=lambda shard: (shard.is_shallow, len(shard.reach)), default=cls())
        cells = list(best.values())[:MAX_CELLS]
        return mapped.model_copy(update={"cells": cells, "gap": gap, "lack": lack})
