# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site's navigation, from the table of contents in docs/README.md."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

from .pages import BrokenSite

CONTENTS = "README.md"
PAGE = re.compile(r"\[([^]]+)\]\((\w[\w/-]*\.md)\)")


def navigation(docs: Path) -> list[Any]:
    """Return the setting `nav`: a section for each heading, and within it one for each row of a table.

    Raises BrokenSite if the contents leave out a page.
    """
    text = (docs / CONTENTS).read_text(encoding="utf-8")
    listed = {CONTENTS, *(path for _title, path in PAGE.findall(text))}
    if unlisted := {str(page.relative_to(docs)) for page in docs.rglob("*.md")} - listed:
        raise BrokenSite(f"docs/{CONTENTS}: add a link to {', '.join(sorted(unlisted))}")
    sections: list[Any] = [{"Contents": CONTENTS}]
    for section in text.split("\n## ")[1:]:
        heading, *lines = section.splitlines()
        if entries := [entry for line in lines for entry in _entries(line)]:
            sections.append({heading: entries})
    return sections


def _entries(line: str) -> list[Any]:
    pages = [{title: path} for title, path in PAGE.findall(line)]
    if pages and line.startswith("|"):
        topic = line.split("|")[1].strip()
        return [{topic.capitalize(): pages}]
    return pages
