# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Rewrite GitHub's Markdown where Python-Markdown, which the site uses, would read it differently."""

from __future__ import annotations

import re

from markdown_it import MarkdownIt

GITHUB = MarkdownIt("commonmark").enable("table")
BLOCKS = ("bullet_list_open", "ordered_list_open", "table_open", "fence")


def from_github(text: str) -> str:
    """Return a page with an empty line before each list and table, and lists indented by four spaces."""
    lines = text.split("\n")
    starts = []
    for token in reversed(GITHUB.parse(text)):  # inner items before outer ones
        first, end = token.map or (0, 0)
        if token.type in BLOCKS and token.level == 0:
            starts.append(first)
        elif token.type == "list_item_open":
            padding = " " * (4 - len(f"{token.info}{token.markup} "))
            lines[first + 1 : end] = [line and padding + line for line in lines[first + 1 : end]]
        elif token.type == "tr_open":  # in code, it would keep the backslash
            lines[first] = re.sub("`[^`]+`", lambda code: code[0].replace(r"\|", "|"), lines[first])
    for first in starts:
        lines.insert(first, "")
    return "\n".join(lines)
