# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site's navigation: a section for each folder, in the order in which docs/README.md links to pages."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

TITLES = {"start": "Getting started", "dev": "Development"}


def navigation(docs: Path) -> list[Any]:
    """Return the setting `nav`. A page that the contents do not name comes last in its section."""
    contents = docs / "README.md"
    linked = [docs / name for name in re.findall(r"\]\((\w[^)#]*\.md)", contents.read_text(encoding="utf-8"))]
    existing = sorted(docs.rglob("*.md"))
    pages = [page for page in dict.fromkeys([contents, *linked, *existing]) if page in existing]
    return _entries(Path(), [page.relative_to(docs) for page in pages])


def _entries(folder: Path, pages: list[Path]) -> list[Any]:
    """Return the entries of a folder. A page such as faults.md opens the section of faults/."""
    by_name: dict[str, list[Path]] = {}
    for page in pages:
        by_name.setdefault(page.relative_to(folder).parts[0].removesuffix(".md"), []).append(page)
    entries: list[Any] = []
    for name, group in by_name.items():
        own = [str(page) for page in group if page.parent == folder]
        if inner := [page for page in group if page.parent != folder]:
            entries.append({TITLES.get(name, name.capitalize()): [*own, *_entries(folder / name, inner)]})
        else:
            entries += own
    return entries
