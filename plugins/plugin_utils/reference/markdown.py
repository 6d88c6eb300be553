# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Tables and anchors in the Markdown that GitHub and MkDocs share."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Return a table."""
    return "\n".join([table_line(head), "|" + "---|" * len(head), *map(table_line, rows)])


def table_line(cells: Sequence[str]) -> str:
    """Return one line of a table."""
    return "| " + " | ".join(cell.replace("|", "\\|") for cell in cells) + " |"


def last_anchor(text: str) -> str:
    """Return the anchor of the last heading below the title of a page; empty without one."""
    headings = re.findall(r"^##+ (.*)", text, re.MULTILINE)
    return re.sub(r"[^\w -]", "", headings[-1].lower()).replace(" ", "-") if headings else ""
