# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Place an error in the one of several merged Compose files that has the key."""

from __future__ import annotations

import contextlib
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from ...module_utils.mistake import Mistake
from ..inputs.source_file import key_lines
from ..inputs.validation import Source


@dataclass(frozen=True)
class MergedSource(Source):
    """`files` are in the order in which they override each other."""

    files: Sequence[Path] = ()

    def placed(self, mistake: Mistake) -> Mistake:
        """Return a mistake with the name and line of the last file that has its key and value."""
        read = [_read(path) for path in reversed(self.files)]
        best, text = max(read, key=lambda each: _fit(mistake, *each))
        return (best if _fit(mistake, best, text)[0] else Source(self.name)).placed(mistake)


def _read(path: Path) -> tuple[Source, str]:
    with contextlib.suppress(OSError, yaml.YAMLError, RecursionError):
        text = path.read_text("utf-8-sig", "replace")
        return Source(os.path.relpath(path), key_lines(text)), text
    return Source(os.path.relpath(path)), ""


def _fit(mistake: Mistake, source: Source, text: str) -> tuple[int, bool]:
    """Return how much of a mistake's key a file has, and whether it has the value; merging moves items."""
    depth = sum(key in source.lines for key in mistake.enclosing_keys() if key and "[" not in key)
    given = re.match(r"'([^']+)'", mistake.given or "")
    return depth, bool(given and given[1].rpartition("/")[2] in text)
