# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid of a campaign as tables, for the terminal, the page and Markdown. Pure."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from ...module_utils.words import counted, duration, listed
from ..strategy.grid.grid_results import CellResult, CellState, GridResults
from ..strategy.grid.task_changes import change_lines
from .summary import Summary

HEADS = {
    "units": "unit",
    "hosts": "host",
    "connections": "connection",
    "site": "site",
    "playbook": "run again",
    "calls": "call",
}
MARKS = {CellState.BROKEN: " ✗", CellState.BROKE_ONCE: " ✗?"}
NOT_TRIED = "·"
RUNNING = "…"
SHOWN_UNDECIDED = 5
WIDTH = 110
GAP = "   "


class GridTable(NamedTuple):
    """The cells of one kind of row. A row has None in the columns that do not apply to it."""

    head: str
    columns: list[str]
    rows: dict[str, list[CellResult | None]]


def tables(grid: GridResults) -> list[GridTable]:
    """Return the tables that have any cell which the cluster allows."""
    result = []
    for name, head in HEADS.items():
        cells = [cell for cell in grid.possible if cell.table == name]
        columns = list(dict.fromkeys(cell.column for cell in sorted(cells, key=lambda cell: cell.place)))
        if name == "calls":  # its long rows would be repeated for columns that say nothing
            tried = {cell.column for cell in cells if cell.text}
            columns = [column for column in columns if column in tried] or columns[:1]
        by_place = {(cell.row, cell.column): cell for cell in cells}
        rows = {cell.row: [by_place.get((cell.row, column)) for column in columns] for cell in cells}
        if cells:
            result.append(GridTable(head, columns, rows))
    return result


def title(summary: Summary) -> str:
    """Return what the cells show."""
    if summary.longest_outage_s is None:
        return "Longest outage of each fault (not judged: system.yml has no longest_outage)"
    return f"Longest outage of each fault ({duration(summary.longest_outage_s)} allowed)"


def cell_words(cell: CellResult | None) -> str:
    """Return the text of a cell, with the mark of a failure."""
    if cell is None:
        return ""
    return (cell.text or NOT_TRIED) + MARKS.get(cell.state, "")


def progress(grid: GridResults) -> str:
    """Return how far the grid has got; empty without one."""
    if not grid.cells:
        return ""
    failed = sum(cell.has_failed for cell in grid.cells)
    tried = len(grid.possible) - len(grid.untried)
    undecided = len(grid.unanswered) - len(grid.untried)
    words = f"{tried} of {counted(len(grid.possible), 'cell')} tried, {failed} broken"
    return f"{words}, {undecided} undecided" if undecided else words


def done_words(grid: GridResults) -> str:
    """Return how many cells have had all their runs."""
    done = sum(bool(cell.text) and not cell.is_open for cell in grid.possible)
    return f"{done} of {counted(len(grid.possible), 'cell')} done"


def live_lines(grid: GridResults, running: Collection[str]) -> list[str]:
    """Return the tables as compact text, with a mark in the cells that have these names."""
    marked = [
        cell.model_copy(update={"text": cell.text + RUNNING}) if cell.name in running else cell
        for cell in grid.cells
    ]
    blocks = (block for table in tables(GridResults(cells=marked)) for block in _blocks(text_rows(table)))
    return [line for block in blocks for line in block.splitlines()]


def legend(grid: GridResults) -> Iterator[str]:
    """Yield how many cells are in each state, what the playbooks have changed, and what is impossible."""
    counts = Counter(cell.state for cell in grid.possible)
    parts = [f"{counts[CellState.HELD]} held", f"{counts[CellState.BROKEN]} broken (✗)"]
    if once := counts[CellState.BROKE_ONCE]:
        parts.append(f"{once} broke only once (✗?)")
    if undecided := counts[CellState.UNDECIDED]:
        parts.append(f"{undecided} undecided")
    if untried := grid.untried:
        minutes = math.ceil(sum(cell.takes_s for cell in untried) / 60)
        parts.append(f"{len(untried)} not tried ({NOT_TRIED}), which would take one lab about {minutes} min")
    yield f"{counted(len(grid.possible), 'cell')}: {', '.join(parts)}."
    undecided_cells = [cell for cell in grid.cells if cell.state == CellState.UNDECIDED]
    for cell in undecided_cells[:SHOWN_UNDECIDED]:
        yield f"Undecided: {cell.name}: {cell.detail}"
    if grid.gap:
        yield grid.gap
    yield from change_lines(grid.cells)
    by_reason: dict[str, list[CellResult]] = {}
    for cell in grid.cells:
        if cell.state == CellState.NOT_POSSIBLE:
            by_reason.setdefault(cell.detail, []).append(cell)
    for reason, cells in by_reason.items():
        columns = listed(list(dict.fromkeys(cell.column for cell in cells)))
        yield f"Not possible here: {columns} ({reason.removesuffix('.')})."


def terminal_text(summary: Summary) -> str:
    """Return the grid as aligned text; empty without one."""
    if not summary.grid.cells:
        return ""
    blocks = [block for table in tables(summary.grid) for block in _blocks(text_rows(table))]
    return "\n\n".join([title(summary), *blocks, "\n".join(legend(summary.grid))])


def text_rows(table: GridTable) -> list[list[str]]:
    """Return the head and the rows of a table as text."""
    rows = [[row, *map(cell_words, cells)] for row, cells in table.rows.items()]
    return [[table.head, *table.columns], *rows]


def _blocks(rows: Sequence[Sequence[str]]) -> Iterator[str]:
    """Yield a table in parts that fit the terminal, each with the first column."""
    widths = [max(len(row[place]) for row in rows) for place in range(len(rows[0]))]
    parts: list[list[int]] = []
    for place in range(1, len(widths)):
        if not parts or sum(widths[own] + len(GAP) for own in parts[-1]) + widths[place] > WIDTH:
            parts.append([0])
        parts[-1].append(place)
    for places in parts:
        lines = (GAP.join(row[place].ljust(widths[place]) for place in places).rstrip() for row in rows)
        yield "\n".join(lines)
