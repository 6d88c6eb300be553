# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the arguments that say which grid is tried: its system, and the cells of `--only`."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from ...module_utils.cluster_view import ClusterView
from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.validation import InputError
from ..strategy.call_plans import CallPlans
from ..strategy.grid.changes import EarlierGrid
from ..strategy.grid.grid import cells_of, possible_columns, possible_rows
from ..strategy.grid.selection import BROKEN, Selection, names_in, select, wants_broken
from ..strategy.space import Space
from .earlier_grids import latest_answers


def only_system(cluster: ClusterView) -> str:
    """Return the system of a cluster that has only one; raises InputError."""
    if len(cluster.workloads) != 1:
        allowed = ", ".join(cluster.workloads) or "none, as the cluster has no system"
        raise InputError(Mistake("system", "is required but missing", allowed=allowed))
    return str(next(iter(cluster.workloads)))  # not one of Ansible's string types


def read_selection(
    given: Sequence[str], space: Space, runs_dir: Path, since: EarlierGrid | None = None
) -> Selection:
    """Return the cells that some names select; raises InputError. `since` replaces the latest grids."""
    names = names_in(given)
    if given and not names:
        raise InputError(Mistake("only", given=quoted(",".join(given)), allowed=f"rows, columns or {BROKEN}"))
    calls = CallPlans(space)
    of_calls = [column.title for column in calls.columns.values()] if calls.is_on else []
    try:
        selection = select(names, possible_rows(space), [*possible_columns(space), *of_calls])
    except Mistake as mistake:
        raise InputError(mistake) from None
    if wants_broken(names):
        earlier = since or latest_answers(runs_dir, space.subject.name, with_searches=True)
        selection.cells = _broken_cells(earlier, runs_dir, space.subject.name)
    if _is_surely_empty(selection, space):
        raise InputError(
            Mistake("only", given=quoted(", ".join(names)), allowed="names that have a cell in common")
        )
    return selection


def _is_surely_empty(selection: Selection, space: Space) -> bool:
    """Return whether no cell is selected. The rows of connections and calls are known only later."""
    cells = cells_of(space)
    rows = {*selection.rows, *(row for row, _column in selection.cells)}
    has_known_rows = rows <= {cell.row for cell in cells}
    has_known_columns = set(selection.columns) <= {cell.column for cell in cells}
    return (
        has_known_rows
        and has_known_columns
        and not any(selection.has(cell.row, cell.column) for cell in cells)
    )


def _broken_cells(earlier: EarlierGrid, runs_dir: Path, scenario: str) -> list[tuple[str, str]]:
    """Return the cells whose latest answer is a failure; raises InputError."""
    cells = [(cell.row, cell.column) for cell in earlier.cells if cell.has_failed]
    if not cells:
        reason = "no cell is broken" if earlier.cells else f"{runs_dir} has no grid of {scenario}"
        raise InputError(Mistake("only", given=f"{BROKEN}, but {reason}", allowed="rows or columns"))
    return cells
