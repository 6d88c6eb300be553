# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read and write files in the root of an image or a node, whose links must not lead to this machine's."""

from __future__ import annotations

from pathlib import Path

from ..oci.root import resolve
from .command import LabError

MAX_BYTES = 2**26


def path_below(root: Path, name: str) -> Path:
    """Return the path at which a program inside `root` would find a file; raises LabError."""
    try:
        return resolve(name, root)
    except RuntimeError as error:
        raise LabError(f"/{error}") from None


def is_plain(root: Path, relative: Path) -> bool:
    """Return whether a path exists below a root, without a symbolic link on the way."""
    steps = [root / step for step in (*reversed(relative.parents), relative)]
    return all(not step.is_symlink() and step.exists() for step in steps)


def read_below(root: Path, name: str) -> str:
    """Return the start of a regular file; empty if there is none. Raises LabError or OSError."""
    path = path_below(root, name)
    if not path.is_file():
        return ""
    with path.open(encoding="utf-8", errors="replace") as file:
        return file.read(MAX_BYTES)


def vacate_below(root: Path, name: str) -> Path:
    """Remove a file, a link or a device if it exists, and return its path; raises LabError or OSError."""
    folder, _slash, last = name.rpartition("/")
    path = path_below(root, folder) / last
    if path.is_symlink() or path.exists():
        path.unlink()
    return path


def write_below(root: Path, name: str, text: str, mode: int = 0o644) -> None:
    """Put a new file in the place of whatever has its name; raises LabError or OSError."""
    path = vacate_below(root, name)
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    path.chmod(mode)
