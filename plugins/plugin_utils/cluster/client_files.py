# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The files of a role that travel with its client: programs, libraries, certificates."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from ...module_utils.values import quoted

MOST_MB = 100


def is_in(folder: Path, name: str) -> bool:
    """Whether a text is the relative path of something in a folder."""
    path = Path(name)
    return (
        bool(path.parts)
        and not path.is_absolute()
        and ".." not in path.parts
        and os.access(folder / path, os.R_OK)
    )


def files_in(folder: Path, names: Iterable[str]) -> list[Path]:
    """Return the named files, and those in the named folders."""
    paths = {path for name in names for path in (folder / name, *(folder / name).rglob("*"))}
    return sorted(path for path in paths if path.is_file() and "__pycache__" not in path.parts)


def file_problems(folder: Path, names: Mapping[str, str]) -> Iterator[str]:
    """Yield what is wrong with the files that these keys name."""
    missing = {key: name for key, name in names.items() if not is_in(folder, name)}
    for key, name in missing.items():
        yield f"{key}: given {quoted(name)}; allowed: a path in {os.path.relpath(folder)}/"
    size_mb = 0 if missing else sum(path.stat().st_size for path in files_in(folder, names.values())) / 1e6
    if size_mb > MOST_MB:
        yield f"client_files: given {size_mb:.0f} MB; allowed: {MOST_MB} MB. Put the rest into the image"
