# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognise a query that returns a row whatever the data is, and so is useless as a check. Pure."""

from __future__ import annotations

import re

ADVICE = "a count of 0 is still a row. Select the rows themselves, or add HAVING"
_TEXT_OR_COMMENT = re.compile(r"""'[^']*'|"[^"]*"|`[^`]*`|--[^\n]*|/\*.*?\*/""", re.DOTALL)
_OPENS_SUBQUERY = re.compile(r"\s*(select|with)\b")
_AGGREGATE = re.compile(r"\b(count|sum|min|max|avg|bool_and|bool_or)\s*\(")
_MAY_LEAVE_NO_ROW = re.compile(r"\b(group\s+by|having|over|except|intersect|offset|into|limit\s+0)\b")
_ONLY_EXISTS = re.compile(r"\s*(not\s+)?exists\s*\(\)(\s+as)?(\s+\w+)?\s*")


def always_returns_a_row(sql: str) -> bool:
    """Return whether a statement aggregates without groups, or selects only EXISTS."""
    code = _without_subqueries(_TEXT_OR_COMMENT.sub(" ", sql).lower())
    return any(map(_is_one_row, code.split(";")))


def _is_one_row(statement: str) -> bool:
    _before, *selects = re.split(r"\bselect\b", statement)
    if not selects or _MAY_LEAVE_NO_ROW.search(statement):
        return False
    columns = re.split(r"\bfrom\b", selects[0])[0]
    return bool(_AGGREGATE.search(columns) or _ONLY_EXISTS.fullmatch(selects[0]))


def _without_subqueries(code: str) -> str:
    """Return SQL with nothing between the parentheses of each subquery."""
    open_parts = [""]
    for piece in re.split(r"([()])", code):
        if piece == "(":
            open_parts.append("")
        elif piece == ")" and len(open_parts) > 1:
            inner = open_parts.pop()
            open_parts[-1] += "()" if _OPENS_SUBQUERY.match(inner) else f"({inner})"
        else:
            open_parts[-1] += piece
    return open_parts[0]
