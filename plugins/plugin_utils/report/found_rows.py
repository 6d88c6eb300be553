# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The rows that the query of a violated check has returned, as a table. Pure."""

from __future__ import annotations

from typing import NamedTuple

from ...module_utils.words import aligned, counted
from ..inputs.printable import printable
from ..inputs.secrets import text_without_secrets
from ..records.kind import check_key
from ..records.plan import Plan
from ..records.results import Results

FEW_ROWS = 5
MAX_CELL = 60
_GAP = "..."
"""The line that a node puts in the place of the middle of a long output."""


class FoundRows(NamedTuple):
    """The first `rows` of a query, and how many are `left_out`; None if that is not known."""

    columns: list[str]
    rows: list[list[str]]
    left_out: int | None = 0

    def first(self, count: int = FEW_ROWS) -> FoundRows:
        """Return a table with at most so many rows."""
        left_out = None if self.left_out is None else self.left_out + len(self.rows[count:])
        return FoundRows(self.columns, self.rows[:count], left_out)

    @property
    def more(self) -> str:
        """The rows that are left out, in words; empty if there are none."""
        if self.left_out is None:
            return "… and more rows"
        return f"… and {counted(self.left_out, 'more row')}" if self.left_out else ""

    @property
    def words(self) -> str:
        """The first row on one line, such as `id = 15 … and 2 more rows`."""
        pairs = (f"{column} = {cell}" for column, cell in zip(self.columns, self.rows[0], strict=True))
        return f"{printable(', '.join(pairs), 200)} {self.first(1).more}".rstrip()

    def lines(self) -> list[str]:
        """Return the table as aligned text."""
        head, *rows = ([printable(cell, MAX_CELL) for cell in row] for row in (self.columns, *self.rows))
        rule = ["-" * max(map(len, column)) for column in zip(head, *rows, strict=True)]
        lines = aligned([head, rule, *rows])
        return [*lines, self.more] if self.more else lines


def parse_rows(output: str) -> FoundRows | None:
    """Return the output of a query as a table; None if its lines do not all have the same columns."""
    lines = [text_without_secrets(line) for line in output.splitlines()]
    is_cut = _GAP in lines[1:]
    if is_cut:  # the line before the gap is incomplete
        lines = lines[: lines.index(_GAP, 1) - 1]
    cells = [line.split("|") for line in lines]
    if len(cells) < 2 or len(set(map(len, cells))) > 1:
        return None
    return FoundRows(cells[0], cells[1:], None if is_cut else 0)


def found_rows(results: Results, plan: Plan | None) -> dict[str, FoundRows]:
    """Return the rows of each violated query, by the name of its check."""
    queries = (
        {check.name for check in plan.checks.named if check.sql and not check.lists_ids} if plan else set()
    )
    return {
        check.name: rows
        for check in results.named_checks
        if check.verdict == "fail" and check.name in queries and (rows := parse_rows(check.output))
    }


def without_rows(reason: str, results: Results, plan: Plan | None) -> str:
    """Return one of a run's reasons without the rows that `found_rows` has."""
    for judgement in results.judgements:
        is_its_check = judgement.kinds == [check_key(judgement.subject)] and judgement.reason == reason
        if is_its_check and judgement.subject in found_rows(results, plan):
            return judgement.summary
    return reason
