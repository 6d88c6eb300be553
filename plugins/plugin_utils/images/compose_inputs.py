# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the files and variables that a Compose file draws on; Compose's output no longer shows them."""

from __future__ import annotations

import os
import re
from collections import ChainMap
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from .resolving import LARGEST_FILE

Variables = Mapping[str, str]
# Without braces inside the braces, so that nested references are replaced from the inside.
REFERENCE = re.compile(r"\$(?:(\w+)|\{(\w+)(?:(:?)([-+?])([^{}]*))?\})")
ASSIGNMENT = re.compile(r"""(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:[=:](.*))?$""")
REMOTE = re.compile(r"\w+://|git@|github\.com/")
NULLS = ("", "~", "null", "Null", "NULL")
MOST_NESTING = 10


class Inputs:
    """The files that Compose reads besides the given ones, and the variables that any of them refers to."""

    def __init__(self, files: Sequence[Path]):
        self.files: set[Path] = set(filter(Path.is_symlink, files))
        self.names: set[str] = set()
        self.unchecked: set[str] = set()
        self._visited: set[tuple[str, str]] = set()
        self.defaults = self._env_file(files[0].with_name(".env"))
        for path in files:
            self._compose_file(path, files[0].parent, {**self.defaults, **os.environ})

    @property
    def compose_files(self) -> list[Path]:
        """The Compose files, with those of `extends` and `include`."""
        paths = (Path(path) for path, _folder in sorted(self._visited))
        return [path for path in paths if self._read(path)]

    def _read(self, path: Path) -> str:
        """Return the text of a regular file. The files of /proc have no size, and may never end."""
        try:
            size = path.stat().st_size if path.is_file() else 0
            if size <= LARGEST_FILE:
                return path.read_text("utf-8-sig", "replace") if size else ""
        except OSError:
            return ""  # then Compose has not read it either
        self.unchecked.add(os.path.relpath(path))
        return ""

    def _documents(self, path: Path) -> list[Any]:
        """Return the YAML documents of a file, with all values as strings, and no tags such as !override."""
        try:
            return list(yaml.load_all(self._read(path), yaml.BaseLoader))
        except yaml.YAMLError, RecursionError:
            self.unchecked.add(os.path.relpath(path))
            return []

    def _env_file(self, path: Path) -> dict[str, str]:
        self.files.add(path)
        values: dict[str, str] = {}
        for match in ASSIGNMENT.finditer(self._read(path)):
            if match[2] is None:
                self.names.add(match[1])
            else:
                self.names |= referenced(match[2])
                value = match[2].partition(" #")[0].strip().strip("'\"")
                values[match[1]] = interpolate(value, ChainMap(os.environ, values))
        return values

    def _compose_file(self, path: Path, folder: Path, variables: Variables) -> None:
        if (visit := (os.path.realpath(path), os.path.realpath(folder))) in self._visited:
            return
        self._visited.add(visit)
        for key, value in _pairs(self._documents(path)):
            if isinstance(value, str):
                self.names |= referenced(value)
            if key == "environment":
                self.names |= {interpolate(name, variables) for name in _without_value(value)}
            elif key == "env_file":
                for each in self._paths(value, folder, variables):
                    self._env_file(each)
            elif key == "extends" and isinstance(value, dict):
                for each in self._paths(value.get("file"), folder, variables):
                    self.files.add(each)
                    self._compose_file(each, each.parent, variables)
            elif key == "include" and isinstance(value, list):
                for each in value:
                    self._include(each if isinstance(each, dict) else {"path": each}, folder, variables)

    def _include(self, keys: Mapping[str, Any], folder: Path, variables: Variables) -> None:
        paths = self._paths(keys.get("path"), folder, variables)
        self.files.update(paths)
        for path in paths:
            home = [*self._paths(keys.get("project_directory"), folder, variables), paths[0].parent][0]
            env_files = self._paths(keys.get("env_file"), folder, variables) or [home / ".env"]
            own = {name: value for each in env_files for name, value in self._env_file(each).items()}
            self._compose_file(path, home, {**own, **variables})

    def _paths(self, value: Any, folder: Path, variables: Variables) -> list[Path]:
        """Return the paths in a string, a list, or a list of mappings with `path`."""
        listed = value if isinstance(value, list) else [value]
        given = (each.get("path") if isinstance(each, dict) else each for each in listed)
        texts = [interpolate(each, variables) for each in given if isinstance(each, str)]
        self.unchecked |= {"a remote file" for each in texts if REMOTE.match(each)}
        return [Path(os.path.normpath(folder / os.path.expanduser(each))) for each in texts]  # noqa: PTH111


def referenced(text: str) -> set[str]:
    """Return the variables that a text refers to; `$$` is a dollar sign."""
    return set(re.findall(r"\$\{?(\w+)", text.replace("$$", "")))


def interpolate(text: str, variables: Variables) -> str:
    """Replace the references in a text by Compose's rules."""

    def replace(match: re.Match[str]) -> str:
        value = variables.get(match[1] or match[2])
        is_set = bool(value) if match[3] else value is not None
        if match[4] == "+":
            return match[5] * is_set
        return match[5] if match[4] == "-" and not is_set else (value or "").replace("$", "\0")

    text = text.replace("$$", "\0")
    for _ in range(MOST_NESTING):
        text = REFERENCE.sub(replace, text)[:LARGEST_FILE]
    return text.replace("\0", "$")


def _pairs(data: Any) -> Iterator[tuple[Any, Any]]:
    """Yield each key with its value, at any depth, so that anchors count too; list items have no key."""
    pending, seen = [data], set()
    while pending:
        if isinstance(node := pending.pop(), (dict, list)) and id(node) not in seen:
            seen.add(id(node))
            pairs = list(node.items()) if isinstance(node, dict) else [(None, each) for each in node]
            pending += (value for _key, value in pairs)
            yield from pairs


def _without_value(environment: Any) -> set[str]:
    """Return the names for which Compose looks up the value, also in merged mappings."""
    if isinstance(environment, str):  # of a secret or a config
        return {environment}
    if isinstance(environment, list):
        return {each for each in environment if isinstance(each, str) and "=" not in each}
    return {name for name, value in _pairs(environment) if name and value in NULLS}
