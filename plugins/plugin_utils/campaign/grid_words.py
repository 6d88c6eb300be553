# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid of a campaign as tables, for the terminal, the page and Markdown. Pure."""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.words import counted, duration, listed
from ..records.short_names import short_names
from ..site_map.words import WAY, flow_lines
from ..strategy.grid.grid import BAD_BOOT, IN_TURN, OWN_COLUMNS
from ..strategy.grid.grid_results import CellResult, CellState, GridResults, whole_row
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
ROWS = {
    "units": "a unit on one host of a tier, as TIER/UNIT; `only NAME` hits one of its programs",
    "hosts": "one whole host of a tier",
    "connections": "the network between hosts of two tiers that talk to each other",
    "site": "all hosts at once",
    "playbook": "your playbooks, on the running site",
    "calls": "one kind of request from one service to another",
}
ROLES = "(active) is the host that gets the requests, or that its peers follow; (standby) is another one."
NOT_TRIED = "·"
RUNNING = "…"
UNREACHED = "°"
SHOWN_UNDECIDED = 5
SHOWN_FLOWS = 20
WIDTH = 110
GAP = "   "


class GridTable(NamedTuple):
    """The cells of one kind of row. A row has None in the columns that do not apply to it."""

    head: str
    columns: list[str]
    rows: dict[str, list[CellResult | None]]
    host_names: dict[str, str]
    meaning: str
    """What one of its rows is."""

    def hosts_of(self, *cells: CellResult | None) -> str:
        """Return the hosts of those cells that have hit a single one."""
        hosts = (cell.hosts[0] for cell in cells if cell and len(cell.hosts) == 1)
        return ", ".join(dict.fromkeys(self.host_names[host] for host in hosts))


def tables(grid: GridResults) -> list[GridTable]:
    """Return the tables that have any cell which the cluster allows."""
    result = []
    host_names = short_names(sorted({host for cell in grid.cells for host in cell.hosts}))
    for name, head in HEADS.items():
        cells = [cell for cell in grid.possible if cell.table == name]
        columns = list(dict.fromkeys(cell.column for cell in sorted(cells, key=lambda cell: cell.place)))
        if name == "calls":  # its long rows would be repeated for columns that say nothing
            tried = {cell.column for cell in cells if cell.text}
            columns = [column for column in columns if column in tried] or columns[:1]
        by_place = {(cell.row, cell.column): cell for cell in cells}
        rows = {
            _label(cell): [by_place.get((cell.row, column)) for column in columns] for cell in _by_row(cells)
        }
        if cells:
            result.append(GridTable(head, columns, rows, host_names, ROWS[name]))
    return result


def _by_row(cells: Sequence[CellResult]) -> list[CellResult]:
    """Return the cells so that the rows of one unit or tier stand together."""
    order = list(dict.fromkeys(whole_row(cell.row) for cell in cells))

    def rank(cell: CellResult) -> tuple[int, bool, bool]:
        is_of_one_program = cell.row.startswith(f"{whole_row(cell.row)}:")
        has_no_role = not cell.row.endswith(")")
        return order.index(whole_row(cell.row)), is_of_one_program, has_no_role

    return sorted(cells, key=rank)


def _label(cell: CellResult) -> str:
    return f"{cell.row} {UNREACHED}" if cell.is_unreached else cell.row


def title(summary: Summary) -> str:
    """Return what the cells show."""
    what = (
        "Longest outage and lost writes of each fault"
        if summary.reads_back
        else "Longest outage of each fault"
    )
    if summary.longest_outage_s is None:
        outages = "outages not judged" if summary.reads_back else "not judged"
        return f"{what} ({outages}: system.yml has no longest_outage)"
    return f"{what} ({duration(summary.longest_outage_s)} allowed)"


def cell_words(cell: CellResult | None) -> str:
    """Return the text of a cell, with the mark of a failure and what it said before."""
    if cell is None:
        return ""
    text = cell.marked_text if cell.text else NOT_TRIED
    return f"{text} (was {cell.was})" if cell.was else text


def meanings(grid: GridResults) -> dict[str, str]:
    """Return what each column of a grid does, in the order of the tables."""
    known = {cell.title: cell.meaning for kind in fault_kinds() for cell in fault_class(kind).cells}
    known |= OWN_COLUMNS
    columns = (column for table in tables(grid) for column in table.columns)
    return {column: known[column] for column in columns if known.get(column)}


def explanations(grid: GridResults) -> Iterator[str]:
    """Yield the meaning of the columns that have a broken cell or several faults, and of the roles."""
    wanted = {IN_TURN, BAD_BOOT, *(cell.column for cell in grid.cells if cell.has_failed)}
    yield from (f"{column}: {meaning}." for column, meaning in meanings(grid).items() if column in wanted)
    if has_roles(grid):
        yield ROLES


def has_roles(grid: GridResults) -> bool:
    """Return whether any row is for an active or a standby host."""
    return any(cell.row.endswith(")") for cell in grid.cells if cell.table in ("units", "hosts"))


def comparison(summary: Summary) -> list[str]:
    """Return a sentence on what has changed since an earlier grid, and then those cells, the worse first."""
    if summary.earlier is None:
        return (
            ["There is no earlier grid, so every broken cell counts as worse."]
            if summary.fails_only_if_worse
            else []
        )
    worse = [cell for cell in summary.grid.cells if cell.change == "worse"]
    better = [cell for cell in summary.grid.cells if cell.change == "better"]
    counts = (
        f"{counted(len(worse), 'cell')} worse, {len(better)} better"
        if worse or better
        else "no cell has changed"
    )
    lines = [f"{cell.change}: {cell.name}: {cell_words(cell)}" for cell in (*worse, *better)]
    return [f"Since {summary.earlier.run}: {counts}.", *lines]


def way_lines(summary: Summary) -> list[str]:
    """Return the way of a request through the site; nothing if the map does not show it."""
    if summary.site_map is None:
        return []
    names = short_names(list(summary.site_map.running))
    lines = flow_lines(summary.site_map, names).get(WAY, [])
    return [WAY, *(f"  {line.text}" for line in lines[:SHOWN_FLOWS])] if lines else []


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
        yield f"Left out: {columns}. This cluster refuses such a fault ({reason.removesuffix('.')})."


def terminal_text(summary: Summary) -> str:
    """Return the grid as aligned text; empty without one."""
    if not summary.grid.cells:
        return ""
    blocks = [block for table in tables(summary.grid) for block in _blocks(text_rows(table))]
    return "\n\n".join(
        [title(summary), *blocks, "\n".join([*legend(summary.grid), *explanations(summary.grid)])]
    )


def text_rows(table: GridTable) -> list[list[str]]:
    """Return the head and the rows of a table as text; the second column has the hosts that were hit."""
    hosts = {row: table.hosts_of(*cells) for row, cells in table.rows.items()}
    rows = [[row, hosts[row], *map(cell_words, cells)] for row, cells in table.rows.items()]
    lines = [[table.head, "on", *table.columns], *rows]
    return lines if any(hosts.values()) else [[line[0], *line[2:]] for line in lines]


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
