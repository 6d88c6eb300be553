# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the files of a user's repository, within limits that keep a large one quick."""

from __future__ import annotations

import os
from collections.abc import Iterator
from itertools import islice
from pathlib import Path
from typing import Any

import yaml

from .variables import UNKNOWN
from .yaml_bombs import BombCheck

MAX_FILE_BYTES = 2**19
MAX_FILES = 5000
MAX_TOTAL_BYTES = 2**25
VAULT_HEADER = b"$ANSIBLE_VAULT;"
SKIPPED_FOLDERS = ("__pycache__", "node_modules", "ansible_collections", "molecule", "runs", "findings")


class Placed(dict[Any, Any]):
    """A mapping of a YAML file, with the line on which it starts."""

    line = 0


class _Loader(yaml.CSafeLoader):
    """Loads mappings as `Placed`, and values with Ansible's tags, such as !vault, as unknown."""


def _construct_mapping(loader: Any, node: yaml.MappingNode) -> Placed:
    mapping = Placed(loader.construct_mapping(node, deep=True))
    mapping.line = node.start_mark.line + 1
    return mapping


_Loader.add_constructor("tag:yaml.org,2002:map", _construct_mapping)
_Loader.add_multi_constructor("!", lambda _loader, _tag, _node: UNKNOWN)


class Files:
    """The text files of a repository in `folder`.

    Each file is read once. One that is missing, binary, encrypted or too large is empty, and so is every file
    once the limits of the whole are reached; `is_cut_short` then becomes true.
    """

    def __init__(self, folder: Path):
        self.folder = folder
        self.is_cut_short = False
        self.bombs = BombCheck(folder)
        self._texts: dict[Path, str] = {}
        self._data: dict[Path, Any] = {}
        self._bytes_read = 0

    def name(self, path: Path) -> str:
        """Return a file's name for messages."""
        return os.path.relpath(path, self.folder)

    def text(self, path: Path) -> str:
        """Return the text of a file."""
        if path not in self._texts:
            if len(self._texts) >= MAX_FILES or self._bytes_read >= MAX_TOTAL_BYTES:
                self.is_cut_short = True
                return ""
            content = _content(path)
            self._bytes_read += len(content)
            is_text = b"\0" not in content and not content.startswith(VAULT_HEADER)
            self._texts[path] = content.decode("utf-8-sig", "replace") if is_text else ""
        return self._texts[path]

    def data(self, path: Path) -> Any:
        """Return the content of a YAML file; raises InputError for a bomb.

        A broken file is None, and Ansible's syntax check reports it.
        """
        if path not in self._data:
            self.bombs.check_file(path)
            try:
                self._data[path] = yaml.load(self.text(path), _Loader)
            except yaml.YAMLError, ValueError, RecursionError:
                self._data[path] = None
        return self._data[path]

    def texts_below(self, top: Path) -> dict[str, str]:
        """Return the texts in a folder and its subfolders, by name."""
        paths = islice(files_below(top), MAX_FILES + 1)
        return {self.name(path): text for path in paths if (text := self.text(path))}


def files_below(top: Path) -> Iterator[Path]:
    """Yield the files in a folder and its subfolders, without hidden ones and installed programs."""
    for folder, inner, names in os.walk(top):
        if "pyvenv.cfg" in names:
            inner.clear()
            continue
        inner[:] = sorted(name for name in inner if name[0] != "." and name not in SKIPPED_FOLDERS)
        yield from (Path(folder, name) for name in sorted(names) if name[0] != ".")


def is_encrypted(path: Path) -> bool:
    """Return whether a whole file is a vault."""
    if not is_file(path):
        return False
    try:
        with path.open("rb") as file:
            return file.read(len(VAULT_HEADER)) == VAULT_HEADER
    except OSError:
        return False


def is_file(path: Path) -> bool:
    """Return whether a path is a regular file, even if its name is too long to be one."""
    return os.path.isfile(path)  # noqa: PTH113


def is_folder(path: Path) -> bool:
    """Return whether a path is a folder, even if its name is too long to be one."""
    return os.path.isdir(path)  # noqa: PTH112


def _content(path: Path) -> bytes:
    try:
        return path.read_bytes() if is_file(path) and path.stat().st_size <= MAX_FILE_BYTES else b""
    except OSError:
        return b""
