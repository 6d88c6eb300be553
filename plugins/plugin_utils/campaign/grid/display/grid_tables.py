# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The grid of a campaign as tables, for the terminal, the page and Markdown. Pure."""

from __future__ import annotations

import math
import re
import textwrap
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from .....module_utils.words import counted, duration, listed
from ....records.short_names import short_names
from ....strategy.cell_id import CellId
from ...summary import Summary
from ..columns import all_columns
from ..columns.playbooks import changes_in
from ..grid_results import CellResult, CellState, GridResults
from .task_changes import change_lines

HEADS = {
    "units": "unit",
    "hosts": "host",
    "connections": "connection",
    "site": "site",
    "playbook": "run again",
    "calls": "call",
    "alerts": "outage of",
    "load": "load on",
}
ROWS = {
    "units": "a unit on one host of a tier, as TIER/UNIT; `only NAME` hits one of its programs",
    "hosts": "one whole host of a tier",
    "connections": "the network between hosts of two tiers that talk to each other",
    "site": "all hosts at once",
    "playbook": "your playbooks, on the running site",
    "calls": "one kind of request from one service to another",
    "alerts": "a tier whose service breaks down, or the monitoring itself",
    "load": "the whole site; a rate is that of the twin, on this machine",
}
ROLES = (
    "(active) is the host that gets the requests, or the primary; (standby) is another one. "
    "A row without either hits any host of the tier, or each in turn."
)
TIMES = (
    "A time is the longest outage during the fault, and a range spans several runs. "
    "The time after `then` is an outage after the fault had ended."
)
BACK_IN = (
    "back in: the time until a single point of failure has its units and ports again, and requests succeed. "
    "It counts from a crash, a restart or a reboot, and from the end of any other fault."
)
CUT_SHORT = "≥: the outage lasted until the testbed ended the fault."
NOT_TRIED = "·"
UNREACHED = "°"
SHOWN_CELLS = 5
WIDTH = 100
WHOLE_WIDTH = 120
"""That of the tables whose cells have all their words."""
GAP = "  "


class GridTable(NamedTuple):
    """The cells of one kind of row. A row has None in the columns that do not apply to it."""

    head: str
    columns: list[str]
    """Their titles."""
    rows: dict[str, list[CellResult | None]]
    host_names: dict[str, str]
    meaning: str
    """What one of its rows is."""

    @property
    def is_wordy(self) -> bool:
        """Whether it has one column, whose words are the answer, and so are never shortened."""
        return self.head in (HEADS["alerts"], HEADS["load"])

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
        if not cells:
            continue
        faults = _shown_faults(cells)
        by_id = {cell.id: cell for cell in cells}
        rows = {}
        for cell in _by_row(cells):
            label = f"{cell.id.row.label} {UNREACHED}" if cell.is_unreached else cell.id.row.label
            rows[label] = [by_id.get(CellId(cell.id.row, fault)) for fault in faults]
        result.append(
            GridTable(head, [column_title(fault) for fault in faults], rows, host_names, ROWS[name])
        )
    return result


def _shown_faults(cells: Sequence[CellResult]) -> list[str]:
    """Return the names of the columns of one table, from the left."""
    faults = list(dict.fromkeys(cell.id.fault for cell in sorted(cells, key=lambda cell: cell.place)))
    if cells[0].table != "calls":
        return faults
    # The long rows of calls would be repeated for columns that say nothing.
    tried = {cell.id.fault for cell in cells if cell.text}
    return [fault for fault in faults if fault in tried] or faults[:1]


def _by_row(cells: Sequence[CellResult]) -> list[CellResult]:
    """Return the cells so that the rows of one unit or tier stand together."""
    order = list(dict.fromkeys(cell.id.row.whole for cell in cells))

    def rank(cell: CellResult) -> tuple[int, bool, bool]:
        row = cell.id.row
        return order.index(row.whole), bool(row.program), not row.role

    return sorted(cells, key=rank)


def column_title(fault: str) -> str:
    """Return the title of a column. A stored grid may have one that this release lacks."""
    column = all_columns().get(fault)
    return column.title if column else fault


def cell_name(cell: CellId) -> str:
    """Return the row and the column of a cell, as the user reads them."""
    return f"{cell.row.label} {column_title(cell.fault)}"


def cell_with_result(cell: CellResult) -> str:
    """Return a cell as a finding lists it."""
    return f"{cell_name(cell.id)} ({cell.text})"


def some_cells(cells: Sequence[CellResult]) -> str:
    """Return the first names of some cells, for a sentence."""
    return f"the cells {_first_names([cell_name(cell.id) for cell in cells])}"


def _first_names(names: Sequence[str]) -> str:
    more = f" and {len(names) - SHOWN_CELLS} more" if len(names) > SHOWN_CELLS else ""
    return ", ".join(names[:SHOWN_CELLS]) + more


def title(summary: Summary) -> str:
    """Return what the cells show."""
    what = (
        "Longest outage and lost writes of each fault"
        if summary.reads_back
        else "Longest outage of each fault"
    )
    by_limit: dict[float, list[str]] = {}
    for tier, limit_s in summary.grid.return_limits_s.items():
        by_limit.setdefault(limit_s, []).append(tier)
    limits = [f"{duration(limit_s)} allowed for {listed(tiers)}" for limit_s, tiers in by_limit.items()]
    if summary.longest_outage_s is None:
        limits.append("no longest_outage is set")
    elif limits:
        limits.append(f"otherwise {duration(summary.longest_outage_s)}")
    else:
        limits.append(f"{duration(summary.longest_outage_s)} allowed")
    return f"{what} ({', '.join(limits)})"


def cell_words(cell: CellResult | None) -> str:
    """Return the text of a cell, with its mark and what it said before."""
    if cell is None:
        return ""
    text = cell.marked_text if cell.text else NOT_TRIED
    if cell.change_words == "new":
        return f"{text} (new)"
    return f"{text} (was {cell.was})" if cell.was else text


def unbroken(text: str) -> str:
    """Return the text of a cell for the page, where no line may break before a unit or a mark."""
    return re.sub(r" (?=s\b|min\b|[✗○?])|(?<=≥) ", "\N{NO-BREAK SPACE}", text)


def meanings(grid: GridResults) -> dict[str, str]:
    """Return what each column of a grid does, by its title and in the order of the tables."""
    known = {column.title: column.meaning for column in all_columns().values()}
    shown: dict[str, str] = {}
    for table in tables(grid):
        shown |= {title: known[title] for title in table.columns if known.get(title)}
    return shown


def marks(grid: GridResults) -> Iterator[str]:
    """Yield the meaning of the times and marks that a grid shows, unless they explain themselves."""
    if any(cell.longest_s and not cell.is_single_point for cell in grid.cells):
        yield TIMES
    if any(cell.is_single_point for cell in grid.cells):
        yield BACK_IN
    if any(cell.is_cut_short for cell in grid.cells):
        yield CUT_SHORT
    if any(changes_in(cell).changes for cell in grid.cells):
        yield "changed: the number of tasks that reported a change. That fails no cell."
    if any(cell.id.row.role for cell in grid.cells):
        yield ROLES


def progress(grid: GridResults) -> str:
    """Return how far the grid has got; empty without one."""
    if not grid.cells:
        return ""
    failed = sum(cell.has_failed for cell in grid.cells)
    tried = len(grid.possible) - len(grid.untried)
    inconclusive = len(grid.unanswered) - len(grid.untried)
    words = f"{tried} of {counted(len(grid.possible), 'cell')} tried, {failed} failed"
    return f"{words}, {inconclusive} inconclusive" if inconclusive else words


def done_words(grid: GridResults) -> str:
    """Return how many cells have had all their runs."""
    done = sum(bool(cell.text) and not cell.is_open for cell in grid.possible)
    return f"{done} of {counted(len(grid.possible), 'cell')} done"


def counts(grid: GridResults) -> str:
    """Return how many cells have passed, have failed and were not checked, and how many lack a result."""
    failed = f"{sum(cell.has_failed for cell in grid.cells)} failed"
    if once := sum(cell.state == CellState.FAILED_ONCE for cell in grid.cells):
        failed += f" ({once} only once: ✗?)"
    parts = [
        f"{sum(cell.state == CellState.PASSED for cell in grid.cells)} passed",
        failed,
        f"{sum(cell.is_unchecked for cell in grid.cells)} not checked",
    ]
    if inconclusive := len(grid.unanswered) - len(grid.untried):
        parts.append(f"{inconclusive} inconclusive")
    if grid.untried:
        parts.append(f"{len(grid.untried)} not tried")
    return f"{counted(len(grid.cells), 'cell')}: {', '.join(parts)}."


def unchecked_reasons(cell: CellResult) -> list[str]:
    """Return why a cell was not checked, or what its rehearsal has left open."""
    return [f"{cell.detail.removesuffix('.')}."] if cell.state == CellState.NOT_POSSIBLE else cell.notes


def open_cells(grid: GridResults, is_brief: bool = False) -> Iterator[str]:
    """Yield why cells have no verdict, each reason once. A brief reason lacks the advice that follows it."""
    if untried := grid.untried:
        minutes = math.ceil(sum(cell.takes_s for cell in untried) / 60)
        yield f"Those not tried ({NOT_TRIED}) would take one lab about {minutes} min."
    inconclusive_cells = [cell for cell in grid.cells if cell.state == CellState.INCONCLUSIVE]
    for cell in inconclusive_cells[:SHOWN_CELLS]:
        yield f"Inconclusive: {cell_name(cell.id)}: {cell.detail}"
    by_reason: dict[str, list[str]] = {}
    shown = {cell.id.fault for cell in grid.possible}
    for cell in grid.cells:
        # A whole column that the cluster refuses is named by its title.
        name = cell_name(cell.id) if cell.id.fault in shown else column_title(cell.id.fault)
        for reason in unchecked_reasons(cell):
            by_reason.setdefault(reason.partition(". ")[0] if is_brief else reason, []).append(name)
    for reason, names in by_reason.items():
        yield f"○ Not checked: {_first_names(list(dict.fromkeys(names)))}: {reason.removesuffix('.')}."
    if grid.gap:
        yield grid.gap


def legend(grid: GridResults) -> list[str]:
    """Return how many cells are in each state and why, and what the playbooks have changed."""
    return [counts(grid), *open_cells(grid), *change_lines(grid.cells)]


def terminal_text(summary: Summary) -> str:
    """Return the whole grid as aligned text; empty without one."""
    grid = summary.grid
    if not grid.cells:
        return ""
    blocks = [
        block for table in tables(grid) for block in aligned(text_rows(table), WHOLE_WIDTH, WHOLE_WIDTH)
    ]
    return "\n\n".join([title(summary), *blocks, "\n".join([*legend(grid), *marks(grid)])])


def text_rows(table: GridTable) -> list[list[str]]:
    """Return the head and the rows of a table as text, each row with the hosts that were hit."""
    rows = [[table.head, *table.columns]]
    for row, cells in table.rows.items():
        hosts = table.hosts_of(*cells)
        rows.append([f"{row} on {hosts}" if hosts else row, *map(cell_words, cells)])
    return rows


def aligned(table: Sequence[Sequence[str]], width: int, room: int) -> list[str]:
    """Return a table in parts that fit a `width`, each with the first column and without empty rows.

    The first row has the titles. One that is longer than `room` is wrapped to the width of its cells.
    """
    titles, *rows = table
    widths = []
    for place, title in enumerate(titles):
        unbroken = [title] if len(title) <= room else title.split()
        widths.append(max(map(len, [*unbroken, *(row[place] for row in rows)])))
    parts: list[list[int]] = []
    for place in range(1, len(widths)):
        if not parts or sum(widths[own] + len(GAP) for own in parts[-1]) + widths[place] > width:
            parts.append([0])
        parts[-1].append(place)
    wrapped = list(map(textwrap.wrap, titles, widths, strict=True))
    height = max(map(len, wrapped))
    head = list(zip(*([""] * (height - len(lines)) + lines for lines in wrapped), strict=True))
    blocks = []
    for places in parts:
        filled = (row for row in (*head, *rows) if any(row[place] for place in places[1:]))
        lines = (GAP.join(row[place].ljust(widths[place]) for place in places).rstrip() for row in filled)
        blocks.append("\n".join(lines))
    return blocks
