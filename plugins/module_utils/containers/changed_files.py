# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find what a node has changed in its files since they were last equal to a copy.

No process can set a file's change time, so a file whose change time is older has not been written. Its size
and its time of modification must also match the copy's, as its folder may have been moved. Only real folders
are entered, so a node's symbolic links are never followed.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Optional


@dataclass
class Changes:
    """The paths to remove, those to copy, and the folders that both trees have; all below the root."""

    stale: list[Path] = field(default_factory=list)
    missing: list[Path] = field(default_factory=list)
    folders: list[Path] = field(default_factory=list)


def find_changes(copy: Path, root: Path, since_ns: Optional[int], staying: Collection[Path]) -> Changes:
    """Compare a root with its copy; without a time, all counts as changed. The `staying` paths never do."""
    above_staying = {parent for path in staying for parent in path.parents}
    changes = Changes()
    waiting = [Path()]
    while waiting:
        folder = waiting.pop()
        changes.folders.append(folder)
        wanted_files = _files_in(copy / folder)
        present_files = _files_in(root / folder)
        for name in sorted(wanted_files.keys() | present_files.keys()):
            path = folder / name
            wanted = wanted_files.get(name)
            present = present_files.get(name)
            if present and path in staying and (_is_folder(present) or stat.S_ISREG(present.st_mode)):
                continue
            if _is_folder(wanted) and _is_folder(present) and (since_ns or path in above_staying):
                waiting.append(path)
            elif not (wanted and present and since_ns and _is_unchanged(wanted, present, since_ns)):
                changes.stale += [path] if present else []
                changes.missing += [path] if wanted else []
    return changes


def copy_attributes(source: Path, target: Path) -> None:
    """Give a folder the owner, mode, times and extended attributes of another."""
    wanted = source.lstat()
    names = os.listxattr(source)
    os.chown(target, wanted.st_uid, wanted.st_gid)
    for name in set(os.listxattr(target)) - set(names):
        os.removexattr(target, name)
    for name in names:
        os.setxattr(target, name, os.getxattr(source, name))
    target.chmod(stat.S_IMODE(wanted.st_mode))
    os.utime(target, ns=(wanted.st_atime_ns, wanted.st_mtime_ns))


def _files_in(folder: Path) -> dict[str, os.stat_result]:
    with os.scandir(folder) as entries:
        return {entry.name: entry.stat(follow_symlinks=False) for entry in entries}


def _is_folder(file: Optional[os.stat_result]) -> bool:
    return file is not None and stat.S_ISDIR(file.st_mode)


def _is_unchanged(wanted: os.stat_result, present: os.stat_result, since_ns: int) -> bool:
    """A file with several names counts as changed, so that all of them are copied together."""
    looks_alike = all(
        getattr(wanted, name) == getattr(present, name) for name in ("st_mode", "st_size", "st_mtime_ns")
    )
    return looks_alike and present.st_ctime_ns < since_ns and present.st_nlink == 1
