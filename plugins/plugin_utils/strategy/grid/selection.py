# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The cells that `testbed grid --only` selects. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence
from typing import Annotated

from pydantic import BaseModel, Field

from ....module_utils.values import not_among
from ....module_utils.words import listed
from .grid_results import MAX_CELLS, GridResults, whole_row

BROKEN = "broken"
MAX_NAMED = 5
PROGRAM = re.compile(r":\s*only\s+([^\s(]+)", re.IGNORECASE)
"""The part of a row's name that says which program of a unit is hit."""
Names = Annotated[list[str], Field(max_length=MAX_CELLS)]


class Selection(BaseModel):
    """A cell is selected if it is in one of the `rows`, in one of the `columns`, and among the `cells`.

    An empty list allows any.
    """

    rows: Names = []
    columns: Names = []
    cells: Annotated[list[tuple[str, str]], Field(max_length=MAX_CELLS)] = []

    @property
    def is_whole(self) -> bool:
        """Whether it selects every cell."""
        return not (self.rows or self.columns or self.cells)

    def has(self, row: str, column: str) -> bool:
        """Return whether a cell is selected. `db/patroni` covers the rows of its roles and programs."""
        names = {row, whole_row(row), row.partition(" (")[0] if PROGRAM.search(row) else row}
        in_row = not self.rows or not names.isdisjoint(self.rows)
        in_column = not self.columns or column in self.columns
        return (
            in_row and in_column and (not self.cells or any((name, column) in self.cells for name in names))
        )

    def lack(self, grid: GridResults) -> str:
        """Return a sentence on what is selected, but cannot be tried in a grid; empty if all can."""
        selected = [cell for cell in grid.possible if self.has(cell.row, cell.column)]
        known = {(row, cell.column) for cell in grid.cells for row in (cell.row, whole_row(cell.row))}
        names = [
            f"{row} {column}"
            for row, column in self.cells
            if (row, column) not in known and self.has(row, column)
        ]
        names += [column for column in self.columns if column not in {cell.column for cell in selected}]
        names += [
            row
            for row in filter(PROGRAM.search, self.rows)
            if not any(Selection(rows=[row]).has(cell.row, cell.column) for cell in selected)
        ]
        if not (names or selected or self.cells):
            names = self.rows
        return (
            f"Nothing was tried of {listed(names[:MAX_NAMED])}: the grid has no such cell here."
            if names
            else ""
        )


def names_in(given: Sequence[str]) -> list[str]:
    """Return the names in some arguments, each of which may have several with commas."""
    names = (name.strip() for argument in given for name in argument.split(","))
    return [name for name in names if name]


def wants_broken(names: Sequence[str]) -> bool:
    """Return whether the names ask for the cells that were broken."""
    return BROKEN in map(_comparable, names)


def select(names: Sequence[str], rows: Collection[str], columns: Collection[str]) -> Selection:
    """Return the rows and columns with some names; raises a Mistake for one that the grid lacks.

    A tier also names the rows of its units, and a unit those of all its tiers.
    """
    selection = Selection()
    for name in names:
        wanted = _comparable(name)
        named_rows = [row for row in rows if wanted in map(_comparable, _names_of(row))]
        named_rows = named_rows or _program_rows(name, rows)
        named_columns = [column for column in columns if _comparable(column) == wanted]
        if not (named_rows or named_columns or wanted == BROKEN):
            raise not_among("only", name, [*rows, *columns, BROKEN])
        selection.rows += named_rows
        selection.columns += [] if named_rows else named_columns
    return Selection(rows=sorted(set(selection.rows)), columns=sorted(set(selection.columns)))


def _program_rows(name: str, rows: Collection[str]) -> list[str]:
    """Return the rows that a name like `db/patroni: only postgres` may mean; only the map has programs."""
    program = PROGRAM.search(name)
    if not program:
        return []
    wanted = _comparable(name.replace(program[0], ""))
    named = [row for row in rows if _comparable(row) == wanted]
    return [row.replace(whole_row(row), f"{whole_row(row)}: only {program[1]}", 1) for row in named]


def _names_of(row: str) -> list[str]:
    return [row, *row.split("/")] if row == whole_row(row) else [row, row.rpartition("/")[2]]


def _comparable(name: str) -> str:
    """Return a name without the differences between `OOM kill`, `oom-kill` and `oom_kill`."""
    return re.sub(r"[\s_-]+", " ", name.strip().casefold().removesuffix(".service"))
