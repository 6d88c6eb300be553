# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The site's pages: those of docs/, and one for each file or folder outside it that they link to."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from pathlib import Path

from docutils.core import publish_parts

from .dialect import from_github

DOCS = Path("docs")
PICTURES = (".png", ".svg")
NOT_SEARCHED = "---\nsearch: {exclude: true}\n---\n"
# Code comes first, so that nothing in it is taken for a link.
LINK = re.compile(
    r"""(?P<ticks>`+).*?(?P=ticks)|(?P<start>\]\(|<img\ src=")(?!\w+:)(?P<path>[^)"\#\s]+)""", re.DOTALL
)


class BrokenSite(Exception):
    """The site cannot be built; the message names the links that lead nowhere."""


class Pages:
    """Copies a repository's manual with all that it links to. Files that git ignores stay out.

    All paths are relative: those of sources to the repository, and their places to the site.
    """

    def __init__(self, repository: Path):
        self._repository = repository
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        names = subprocess.check_output(listing, cwd=repository, text=True).split("\0")
        self._files = {Path(name) for name in names if (repository / name).is_file()}
        self._folders = {folder for file in self._files for folder in file.parents}
        self._wanted = sorted(file for file in self._files if DOCS in file.parents and file.suffix == ".md")
        self._broken: list[str] = []

    def write(self, site: Path) -> None:
        """Write all pages and pictures into a folder; raises BrokenSite."""
        for source in self._wanted:  # it grows as links are found
            target = site / self._place(source)
            target.parent.mkdir(parents=True, exist_ok=True)
            if target.suffix == ".md":
                target.write_text(self._page(source), encoding="utf-8")
            else:
                shutil.copyfile(self._repository / source, target)
        if self._broken:
            raise BrokenSite("\n".join(self._broken))

    def _place(self, source: Path) -> Path:
        if DOCS in source.parents and source in self._files:
            return source.relative_to(DOCS)
        place = Path("repository", *(re.sub(r"^\.", "dot-", part) for part in source.parts))
        return place if source.suffix in (".md", *PICTURES) else place.with_name(f"{place.name}.md")

    def _page(self, source: Path) -> str:
        if source in self._folders:
            names = sorted(file.relative_to(source) for file in self._files if source in file.parents)
            items = "".join(f"- [`{name}`]({self._link(source, source / name)})\n" for name in names)
            return f"{NOT_SEARCHED}# `{source}/`\n\n{items}"
        text = (self._repository / source).read_text(encoding="utf-8", errors="replace")
        if source.suffix == ".md":
            return from_github(LINK.sub(lambda match: self._rewrite(source, match), text))
        if source.suffix == ".rst":
            settings = {"initial_header_level": 2, "toc_backlinks": False}
            parts = publish_parts(text, writer="html", settings_overrides=settings)
            return f"{NOT_SEARCHED}# {parts['title']}\n\n{parts['body']}"
        fence = "```" + max(re.findall("`*", text))
        language = {".yml": "yaml"}.get(source.suffix, source.suffix[1:])
        return f"{NOT_SEARCHED}# `{source}`\n\n{fence}{language}\n{text.rstrip()}\n{fence}\n"

    def _rewrite(self, page: Path, match: re.Match[str]) -> str:
        if match["ticks"]:
            return match[0]
        return match["start"] + self._link(page, Path(os.path.normpath(page.parent / match["path"])))

    def _link(self, page: Path, target: Path) -> str:
        """Return the link from a page to a file or folder, which thereby becomes part of the site."""
        if target not in self._files and target not in self._folders:
            self._broken.append(f"{page}: links to {target}, which is not in the repository")
        elif target not in self._wanted:
            self._wanted.append(target)
        return os.path.relpath(self._place(target), self._place(page).parent)
