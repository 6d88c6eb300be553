# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which cells have become better or worse since an earlier grid. Pure."""

from __future__ import annotations

from typing import Annotated, Literal

from pydantic import BaseModel, Field

from ...records.judgement import SERVER_DOWN
from ...records.kind import Kind
from ...strategy.limits import MAX_CELLS
from .grid_results import NEW, UNANSWERED, CellResult, CellState, GridResults

NOISE_FACTOR = 2
"""An outage varies by up to half its length with where the fault falls between two health checks."""
NOISE_S = 2.0
NOISE_WRITES = 50
Change = Literal["", "better", "worse"]


class EarlierGrid(BaseModel):
    """The latest answer of each cell before a grid began. `run` names the newest grid that gave any."""

    run: str = ""
    cells: Annotated[list[CellResult], Field(max_length=MAX_CELLS)] = []


def has_answer(cell: CellResult) -> bool:
    """Return whether a cell has passed or failed."""
    return cell.state not in (*UNANSWERED, CellState.NOT_POSSIBLE)


def mark_changes(grid: GridResults, earlier: EarlierGrid) -> None:
    """Give each cell its `change`. One that fails, and had no answer before, counts as worse."""
    before = {cell.id: cell for cell in earlier.cells}
    for cell in filter(has_answer, grid.cells):
        old = before.get(cell.id)
        if old is None:
            cell.change = "worse" if cell.has_failed else ""
            cell.was = NEW if cell.has_failed else ""
        else:
            cell.change = change_of(cell, old)
            cell.was = old.marked_text if cell.change else ""


def change_of(now: CellResult, before: CellResult) -> Change:
    """Return how a cell has changed. If it is worse in one way and better in another, it is worse."""
    if now.has_failed != before.has_failed:
        return "worse" if now.has_failed else "better"
    fails_in_a_new_way = now.state == CellState.FAILED and before.kinds and set(now.kinds) - set(before.kinds)
    if fails_in_a_new_way or _costs_more(now, before):
        return "worse"
    return "better" if _costs_more(before, now) else ""


def _costs_more(cell: CellResult, other: CellResult) -> bool:
    """Return whether a cell clearly costs more than another, whose outage must have a known end for that."""
    # For a single point that never came back, `longest_s` is the length of the testbed's wait, or 0.
    never_served = SERVER_DOWN in other.kinds and (cell.is_single_point or other.is_single_point)
    has_known_end = not (other.is_cut_short or never_served)
    is_longer = has_known_end and cell.longest_s > NOISE_FACTOR * other.longest_s + NOISE_S
    loses_more = _has_counted_losses(other) and cell.lost > NOISE_FACTOR * other.lost + NOISE_WRITES
    return is_longer or loses_more


def _has_counted_losses(cell: CellResult) -> bool:
    """Return whether `lost` is known. A check or a history may fail a cell without a count."""
    kinds = map(Kind.read, cell.kinds)
    return bool(cell.lost) or not any(kind.is_of_check or kind.is_loss for kind in kinds)
