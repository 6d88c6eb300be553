# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The end of `testbed grid` for a reader who has one minute. The page and -v have the rest. Pure.

It leaves out proofs, legends and general advice. It never leaves out a finding, a cell, the reason why a cell
has no verdict, or anything else that decides the grid's.
"""

from __future__ import annotations

import re
import sys
import textwrap
from collections.abc import Collection, Iterator

from ....diagnosis.diagnosis import Diagnosis
from ....records.judgement import LATE_RETURN, OUTAGE
from ....records.outage import seconds_words
from ....strategy.cell_id import ALL_HOSTS, CellId
from ... import finding_words, words
from ...cause_words import FIXES, offered_remedies, problem_title, worst_first
from ...summary import Certificate
from ..grid_results import MARKS, CellResult, CellState, GridResults
from ..summary import GridSummary
from . import grid_tables, grid_words
from .grid_tables import WIDTH, GridTable

RUNNING = "…"
LEAST_ROOM = len("0.0 s")
MOST_ROOM = len("never came back ✗")
ROOM_IN_LINE = 30
"""The characters that a cell may have before it is shortened."""
LISTED_HEADS = [grid_tables.HEADS[table] for table in ("connections", "site", "playbook")]
"""These tables usually have one row or one column, and then become a line."""
ESSENTIAL = ("found", "why", "where", "fix", "warning", "no fix")
"""The rows that every finding keeps."""
LOCATING = ("cell", "cells", "fault", "log")
"""The further rows of a finding whose cause is not known, and whose title therefore says little."""


def terminal_text(summary: GridSummary, folder: str) -> str:
    """Return the things to fix, the grid and the verdict."""
    findings = [_finding_text(finding, summary) for finding in worst_first(summary.findings)]
    notes = [
        *grid_tables.open_cells(summary.grid, is_brief=True),
        *words.caveats(summary),
        *words.inherited(summary),
    ]
    fixes = [f"fixes   {folder}/{FIXES}/"] if any(map(offered_remedies, summary.findings)) else []
    parts = [
        "\n".join([*findings, *fixes]),
        *(words.hang_text(hang, folder) for hang in summary.hangs[: words.SHOWN_HANGS]),
        "\n  ".join(grid_words.comparison(summary)),
        "\n".join([grid_tables.title(summary), *grid_lines(summary.grid), *map(_wrap, notes)]),
        words.verdict_text(summary, folder),
    ]
    return "\n\n".join(filter(None, parts))


def _finding_text(finding: Certificate, summary: GridSummary) -> str:
    """Return a finding's title, why it has failed, where that is set, and the fix."""
    rows: dict[str, list[str]] = {}
    for label, text in finding_words.all_rows(finding, summary, folder=""):
        rows.setdefault(label or next(reversed(rows)), []).append(text)
    diagnosis = finding.diagnosis or Diagnosis()
    wanted = list(ESSENTIAL if diagnosis.topic else (*ESSENTIAL, *LOCATING))
    if diagnosis.objection:  # a package wants it that way, so accepting it is the fix
        wanted.append("accept")
    lines = [_wrap(problem_title(finding), "✗ " if finding.is_confirmed else "✗? ")]
    for label, texts in rows.items():
        if label not in wanted:
            continue
        indent = f"  {label:<7} "
        if label == "found":  # a table
            lines.append(indent + f"\n{' ' * len(indent)}".join(texts))
        elif label == "where":  # it begins with the task's file and line
            lines.append(_wrap(texts[0], indent, max_lines=1))
        elif label == "fix" or (label == "why" and diagnosis.topic):  # the further texts are evidence
            lines.append(_wrap(texts[0], indent))
        else:
            lines.append(_wrap(" ".join(texts), indent))
    return "\n".join(lines)


def grid_lines(grid: GridResults, running: Collection[CellId] = ()) -> list[str]:
    """Return all tables in few lines, with a mark in the cells that are running."""
    cells = [cell.model_copy(update={"text": RUNNING}) if cell.id in running else cell for cell in grid.cells]
    lines: list[str] = []
    for table in grid_tables.tables(GridResults(cells=cells)):
        if table.is_wordy:
            lines += _in_full(table).splitlines()
        elif table.head in LISTED_HEADS and 1 in (len(table.rows), len(table.columns)):
            lines += _as_line(table).splitlines()
        else:
            for block in _fitted(table):
                if block.startswith(" ") and lines[-1:] == [""]:  # wrapped titles set it apart well enough
                    lines.pop()
                lines += [*block.splitlines(), ""]
    return lines


def _as_line(table: GridTable) -> str:
    (first_row, first_cells), *others = table.rows.items()
    if others:
        label = f"{table.head} {table.columns[0]}"
        cells = {row: only for row, (only,) in table.rows.items()}
    else:
        label = first_row
        cells = dict(zip(table.columns, first_cells, strict=True))
    texts = (f"{name}: {brief_cell(cell, ROOM_IN_LINE)}" for name, cell in cells.items())
    return _wrap("; ".join(texts), f"{label:<14}  ")


def _in_full(table: GridTable) -> str:
    lines = []
    label = table.columns[0]
    for row, (cell,) in table.rows.items():
        name = "" if row == ALL_HOSTS.label else f"{row}: "
        lines.append(_wrap(name + brief_cell(cell, sys.maxsize), f"{label:<14}  "))
        label = ""
    return "\n".join(lines)


def _fitted(table: GridTable) -> list[str]:
    """Return a table with as many whole cells as fit side by side; in several parts only if nothing helps."""
    titles = [table.head, *table.columns]

    def attempts() -> Iterator[list[str]]:
        for room in range(MOST_ROOM, LEAST_ROOM - 1, -1):
            rows = [[row, *(brief_cell(cell, room) for cell in cells)] for row, cells in table.rows.items()]
            yield grid_tables.aligned([titles, *rows], WIDTH, room)
        bare = [[row, *(re.sub(r" s\b|(?<=≥) ", "", text) for text in texts)] for row, *texts in rows]
        yield grid_tables.aligned([titles, *bare], WIDTH, 0)

    return min(attempts(), key=len)


def brief_cell(cell: CellResult | None, room: int) -> str:
    """Return a cell's words if they have room; else its lost writes or its longest outage, and its mark."""
    if cell is None:
        return ""
    if len(cell.marked_text) <= room:
        return cell.marked_text or grid_tables.NOT_TRIED
    mark = MARKS.get(cell.state, "")
    if cell.state == CellState.INCONCLUSIVE:
        return "?"
    if cell.lost:
        return f"{cell.lost:,} lost{mark}"
    is_about_time = cell.state == CellState.PASSED or OUTAGE in cell.kinds or LATE_RETURN in cell.kinds
    if is_about_time and cell.longest_s:
        return _seconds(cell) + mark
    return mark.strip() or "ok"


def _seconds(cell: CellResult) -> str:
    if not cell.is_cut_short:
        return seconds_words(cell.longest_s, cell.longest_s)
    return f"≥ {int(cell.longest_s)} s" if cell.longest_s >= 10 else f"≥ {cell.longest_s:.1f} s"


def _wrap(text: str, label: str = "", max_lines: int | None = None) -> str:
    """Return a text after its label, in lines that fit. A path stays whole."""
    return textwrap.fill(
        text,
        WIDTH,
        initial_indent=label,
        subsequent_indent=" " * max(len(label), 2),
        break_long_words=False,
        break_on_hyphens=False,
        max_lines=max_lines,
        placeholder=" …",
    )
