# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Write the files of the base or of the change into a folder of the testbed's.

Both get the same times for the same files, or `synchronize` would copy them all again. What git ignores,
such as installed roles or a vault's password, is only linked, and is the same for both.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from hashlib import file_digest, sha256
from pathlib import Path

from ..cluster.repository_checksum import is_litter
from .git import Base, Git, NoBase


@dataclass(frozen=True)
class Sources:
    """The user's files below `top`. All other paths start there.

    `own_folders` have `cluster.yml` and `system.yml`. A base without one of them gets the working tree's.
    """

    top: Path
    own_folders: Sequence[Path]
    outputs: Collection[Path]
    """The folders into which the testbed writes."""
    git: Git | None = None
    base: Base | None = None

    def without_base(self) -> Sources:
        """Return the same working tree, in which every file is new."""
        return replace(self, base=None)

    def write_base(self, tree: Path, file_times_s: Mapping[str, int]) -> None:
        """Fill an empty folder with the base. A file without a given time gets that of the commit.

        Raises NoBase or OSError.
        """
        if self.git and self.base:
            self.git.export(self.base.commit, tree)
            for folder in self.own_folders:
                if not (tree / folder).parent.resolve().is_relative_to(tree):
                    raise NoBase(f"In the base, {folder.parent} leads out of the repository.")
                if not os.path.lexists(tree / folder):
                    self._copy((path for path in self._working if path.is_relative_to(folder)), tree)
            for path in _files_in(tree):
                time_s = file_times_s.get(str(path), self.base.time_s)
                os.utime(tree / path, (time_s, time_s), follow_symlinks=False)

    def sources_in(self, tree: Path) -> list[Path]:
        """Return the files of a revision that has been written into a folder."""
        return sorted(filter(self._is_source, _files_in(tree)))

    def is_in_base(self, path: Path) -> bool:
        """Return whether the base has a file of its own."""
        return bool(self.git and self.base and self.git.has_file(self.base.commit, path))

    def changes_from(self, base_tree: Path) -> list[Path]:
        """Return the files that the working tree has added, changed or removed."""
        before = set(self.sources_in(base_tree))
        kept = before & self._working
        changed = {path for path in kept if _content(base_tree / path) != _content(self.top / path)}
        removed = {
            path for path in before - kept if not os.path.lexists(self.top / path) or self._is_folder(path)
        }
        return sorted(changed | removed | (self._working - before))

    def apply(self, changes: Collection[Path], tree: Path) -> None:
        """Turn the base in a folder into the change."""
        for path in changes:  # first, as a folder may have replaced a file, or the reverse
            if (tree / path).parent.resolve() == (tree / path).parent and not _is_folder(tree / path):
                _remove_with_empty_parents(tree / path, tree)
        self._copy((path for path in changes if path in self._working), tree)

    def link_ignored(self, tree: Path) -> None:
        """Link what git ignores, except where the revision has a file of its own."""
        for path in self._ignored:
            place = tree / path
            is_blocked = place.parent.resolve() != place.parent or any(map(Path.is_file, place.parents))
            if not (is_blocked or os.path.lexists(place)):
                place.parent.mkdir(parents=True, exist_ok=True)
                place.symlink_to(self.top / path)

    @cached_property
    def _working(self) -> set[Path]:
        """The files of the change. The testbed's own are always among them, as it rewrites some."""
        own = (folder / path for folder in self.own_folders for path in _files_in(self.top / folder))
        others = self.git.working_files() if self.git else _files_in(self.top)
        return set(filter(self._is_source, (*own, *others)))

    @cached_property
    def _ignored(self) -> list[Path]:
        paths = self.git.ignored_paths() if self.git else _environments_in(self.top)
        return [path for whole in paths for path in self._beside_own(whole) if self._is_source(path)]

    def _beside_own(self, path: Path) -> Iterator[Path]:
        """Yield a path, or its parts if a link to it would let the testbed write into the user's folder."""
        if any(path in folder.parents for folder in self.own_folders):
            for inner in (self.top / path).iterdir():
                yield from self._beside_own(path / inner.name)
        elif not any(map(path.is_relative_to, self.own_folders)):
            yield path

    def _is_source(self, path: Path) -> bool:
        return not (any(map(is_litter, path.parts)) or any(map(path.is_relative_to, self.outputs)))

    def _is_folder(self, path: Path) -> bool:
        return _is_folder(self.top / path)

    def _copy(self, paths: Iterator[Path], tree: Path) -> None:
        for path in paths:
            (tree / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(self.top / path, tree / path, follow_symlinks=False)


def checksum_of_files(tree: Path, paths: Iterable[Path]) -> str:
    """Return the checksum of all that git would commit of some files."""
    return sha256(ascii([(str(path), _content(tree / path)) for path in paths]).encode()).hexdigest()


def link_surroundings(top: Path, tree: Path) -> None:
    """Give a tree the neighbours of the user's repository, to which a path such as `../roles` leads."""
    for original, copy in zip(top.parents, tree.parents, strict=False):
        for neighbour in original.iterdir():
            if not top.is_relative_to(neighbour) and not os.path.lexists(copy / neighbour.name):
                (copy / neighbour.name).symlink_to(neighbour)


def _files_in(top: Path) -> Iterator[Path]:
    """Yield the files and the links in a folder, without those of git and of Python's environments."""
    for folder, inner, names in top.walk():
        inner[:] = [name for name in inner if name != ".git" and not (folder / name / "pyvenv.cfg").exists()]
        paths = (folder / name for name in names)
        yield from (path.relative_to(top) for path in paths if path.is_symlink() or path.is_file())


def _environments_in(top: Path) -> Iterator[Path]:
    return (path.parent.relative_to(top) for path in top.rglob("pyvenv.cfg"))


def _is_folder(path: Path) -> bool:
    return path.is_dir() and not path.is_symlink()


def _remove_with_empty_parents(path: Path, tree: Path) -> None:
    if not os.path.lexists(path):
        return
    path.unlink()
    for folder in path.parents:
        if folder == tree or any(folder.iterdir()):
            return
        folder.rmdir()


def _content(path: Path) -> tuple[str, str]:
    """Return the kind of a file, with its checksum or its target."""
    if path.is_symlink():
        return "link", str(path.readlink())
    with path.open("rb") as file:
        return "program" if os.access(path, os.X_OK) else "file", file_digest(file, sha256).hexdigest()
