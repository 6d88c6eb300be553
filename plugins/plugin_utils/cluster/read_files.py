# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the deployments of a twin have read on the controller, and whether that has changed since.

No rule can tell which files a playbook uses: it may copy `../app`, or take a role from any collection. So the
seal reports each file and folder that is opened in it, and the lab keeps their checksums.
"""

from __future__ import annotations

import contextlib
import os
import re
import stat
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

from ...module_utils.containers.twin_state import READ_FILES
from ...module_utils.linux.files import read_json, write_json
from .repository_checksum import content_of, is_litter

SYSTEM_FOLDERS = (
    "/bin/", "/sbin/", "/lib/", "/lib64/", "/etc/", "/usr/bin/", "/usr/sbin/", "/usr/lib/", "/usr/lib64/",
    "/usr/libexec/", "/usr/share/", "/usr/local/bin/", "/usr/local/lib/",
)  # fmt: skip
_OF_TOOLS = re.compile(r"/lib(64)?/python\d|/\.ansible/(tmp|cp|pc)/")
_OF_ANSIBLE = re.compile(r"^/(etc|usr/share)/ansible/|/ansible_collections/\w+/\w+/")
"""Roles, plugins and collections count even where the system or pip has installed them."""
_ENVIRONMENT_LOOKUP = re.compile(rb"""['"](?:ansible\.builtin\.)?env['"]\s*,\s*['"](\w+)['"]""")
SEARCH_VARIABLES = ("ANSIBLE_CONFIG", "ANSIBLE_ROLES_PATH", "ANSIBLE_COLLECTIONS_PATH")
LOG_SUFFIXES = (".log", ".out")
IN_DOUBT = "changed during the deployment"


class Seen(NamedTuple):
    """A file or a folder as a deployment has seen it."""

    checksum: str
    version: str = ""
    """A file's inode, size and times. While these stay, it need not be read again."""
    suffixes: Collection[str] | None = None
    """For a folder that was not listed, the suffixes of the names that count: those of the files that were
    read in it. A task may have looked in vain for another such file, as `first_found` does.
    """


@dataclass(frozen=True)
class ReadFiles:
    """The paths, from the repository's folder, and the environment variables that a lab's playbooks read.

    The `stamp` is part of the twin's checksum. A change gives a new one, which the next deployment records.
    So the checksum is the same before and after that deployment, although it has read further files.

    The paths add up over the deployments, as a repeated task may not open its file again; rsync does not.
    """

    paths: Mapping[str, Seen] = field(default_factory=dict)
    variables: Mapping[str, str] = field(default_factory=dict)
    stamp: str = ""

    @classmethod
    def read(cls, lab_folder: Path) -> ReadFiles:
        """Return what a lab has kept; nothing before its first deployment."""
        try:
            data = read_json(lab_folder / READ_FILES) or {"paths": {}, "variables": {}, "stamp": ""}
        except PermissionError:  # such a user cannot run anything on the twin
            return cls()
        except ValueError:
            return cls(stamp="damaged")
        return cls(
            {name: Seen(*seen) for name, seen in data["paths"].items()}, data["variables"], data["stamp"]
        )

    def write(self, lab_folder: Path) -> None:
        """Keep the record with its lab."""
        data = {"paths": self.paths, "variables": self.variables, "stamp": self.stamp}
        write_json(lab_folder / READ_FILES, data, durable=True)

    def stamp_with(self, changes: Mapping[str, str]) -> str:
        """Return the stamp after some changes. Pure."""
        return _checksum([self.stamp, sorted(changes.items())]) if changes else self.stamp


@dataclass(frozen=True)
class Controller:
    """The controller's files and environment, as the playbooks in a repository's `folder` find them."""

    folder: Path
    environment: Mapping[str, str] = field(repr=False)
    own_paths: Collection[Path] = ()
    """The testbed's files and outputs. They never count, even if a task copies the whole repository."""

    def changes_since(self, earlier: ReadFiles) -> dict[str, str]:
        """Return the present checksum of each path or `$variable` that has changed."""
        changes = {}
        for name, seen in earlier.paths.items():
            path = self._path(name)
            if seen.version and seen.version == _version(path):
                continue
            if (checksum := self._see(path, seen.suffixes).checksum) != seen.checksum:
                changes[name] = checksum
        for name, seen_checksum in earlier.variables.items():
            if (checksum := _checksum(self.environment.get(name))) != seen_checksum:
                changes[f"${name}"] = checksum
        return changes

    def record(self, earlier: ReadFiles, opened: Iterable[Path], stamp: str, began_ns: int) -> ReadFiles:
        """Return the record after a deployment that has `opened` some paths since the time `began_ns`."""
        before = (self._path(name) for name, seen in earlier.paths.items() if seen.suffixes is None)
        read = {path for path in {*before, *opened} if self._counts(path)}
        files = [path for path in read if path.is_file()]
        suffixes: dict[Path, set[str]] = {}
        variables = {*SEARCH_VARIABLES}
        for path in files:
            suffixes.setdefault(path.parent, set()).add(path.suffix)
            for above in path.parents:  # for the links in them
                if above.is_relative_to(self.folder):
                    suffixes.setdefault(above, set())
            if "ansible_collections" not in path.parts or path.suffix != ".py":  # not a module's examples
                variables.update(name.decode() for name in _ENVIRONMENT_LOOKUP.findall(content_of(path)))
        paths = {path: self._see(path, sorted(own)) for path, own in suffixes.items() if self._counts(path)}
        paths |= {path: self._see(path, None) for path in read}
        for path in files:
            with contextlib.suppress(OSError):
                if path.stat().st_ctime_ns >= began_ns:  # Ansible may have read it before that
                    paths[path] = Seen(_checksum([IN_DOUBT, began_ns]))
        return ReadFiles(
            {os.path.relpath(path, self.folder): seen for path, seen in paths.items()},
            {name: _checksum(self.environment.get(name)) for name in variables},
            stamp,
        )

    def _path(self, name: str) -> Path:
        return Path(os.path.normpath(self.folder / name))

    def _counts(self, path: Path) -> bool:
        """Return whether a path is the user's. What only exists inside the seal is the playbooks' own."""
        if "__pycache__" in path.parts or any(map(path.is_relative_to, self.own_paths)):
            return False
        if not self._is_users(f"{path}/") or path.suffix in LOG_SUFFIXES:
            return False
        if any((place / "pyvenv.cfg").exists() for place in (path, *path.parents[:2])):  # Ansible's programs
            return False
        try:
            mode = path.stat().st_mode
        except OSError:
            return False
        is_shared = bool(mode & stat.S_ISVTX)  # such as /tmp
        return stat.S_ISREG(mode) or (stat.S_ISDIR(mode) and not is_shared)

    def _is_users(self, name: str) -> bool:
        if _OF_ANSIBLE.search(name):
            return True
        if _OF_TOOLS.search(name):
            return False
        return name.startswith(f"{self.folder}/") or not name.startswith(SYSTEM_FOLDERS)

    def _see(self, path: Path, suffixes: Collection[str] | None) -> Seen:
        if path.is_dir():
            return Seen(_checksum(self._listing(path, suffixes)), suffixes=suffixes)
        version = _version(path)
        if not version:
            return Seen("missing")
        is_executable = os.access(path, os.X_OK)
        return Seen(_checksum([sha256(content_of(path)).hexdigest(), is_executable]), version)

    def _listing(self, folder: Path, suffixes: Collection[str] | None) -> list[tuple[str, str]]:
        """Return the names that count in a folder, each with its target if it is a link."""
        names = []
        with contextlib.suppress(OSError):
            for path in folder.iterdir():
                is_output = is_litter(path.name) or path.suffix in LOG_SUFFIXES or path in self.own_paths
                if path.is_symlink() and not is_output:  # the seal reports only where a link has led
                    names.append((path.name, str(path.readlink())))
                elif not is_output and (suffixes is None or (path.suffix in suffixes and path.is_file())):
                    names.append((path.name, ""))
        return sorted(names)


def _version(path: Path) -> str:
    try:
        status = path.stat()
    except OSError:
        return ""
    return f"{status.st_ino} {status.st_size} {status.st_mtime_ns} {status.st_ctime_ns}"


def _checksum(value: object) -> str:
    return sha256(ascii(value).encode()).hexdigest()[:32]
