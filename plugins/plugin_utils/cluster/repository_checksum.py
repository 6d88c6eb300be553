# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The checksum of a user's Ansible repository, by which a run notices that its twin is out of date."""

from __future__ import annotations

import os
from collections.abc import Collection, Iterator
from hashlib import sha256
from pathlib import Path

from .stand_ins import StandIns
from .twin import Twin

OWN_FOLDERS = ("runs", "findings", "scenarios")
"""Those of the testbed in a project."""
SKIPPED = ("__pycache__", "node_modules", "ansible_collections")
SOURCE_SUFFIXES = (".yml", ".yaml", ".j2", ".cfg", ".ini")
# In these folders, Ansible may use any file.
SOURCE_FOLDERS = {"files", "templates", "vars", "defaults", "group_vars", "host_vars", "library"}
MAX_READ_BYTES = 2**20
"""A larger file counts by its size and time."""


def repository_checksum(folder: Path, twin: Twin, own_paths: Collection[Path]) -> str:
    """Return the checksum of what a deployment depends on, without the testbed's own files and folders."""
    digest = sha256(repr([twin.inventories, twin.playbooks, twin.arguments, twin.ansible_playbook]).encode())
    if twin.stand_ins != StandIns():  # a twin without these keys keeps the checksum of earlier releases
        digest.update(twin.stand_ins.model_dump_json().encode())
    if twin.other_hosts:
        digest.update(repr(twin.other_hosts).encode())
    authorities = [folder / Path(name).expanduser() for name in twin.trusted_authorities]
    for path in (*source_files(folder, twin, own_paths), *authorities):
        digest.update(os.fsencode(os.path.relpath(path, folder)) + sha256(_content(path)).digest())
    return digest.hexdigest()


def source_files(folder: Path, twin: Twin, own_paths: Collection[Path] = ()) -> list[Path]:
    """Return the files of a repository that a deployment may read."""
    skipped = {*own_paths, *(folder / name for name in OWN_FOLDERS)}
    paths = {path for path in _files(folder, skipped) if _is_source(path.relative_to(folder))}
    for name in (*twin.inventories, *twin.playbooks):
        named = folder / name
        paths.update(_files(named, skipped) if named.is_dir() else [named])
    return sorted(paths - skipped)


def _files(top: Path, skipped: Collection[Path]) -> Iterator[Path]:
    for folder, inner, names in os.walk(top):
        is_python_environment = "pyvenv.cfg" in names
        inner[:] = [
            name
            for name in inner
            if not (
                is_python_environment or name[0] == "." or name in SKIPPED or Path(folder, name) in skipped
            )
        ]
        yield from (Path(folder, name) for name in names if name[0] != "." and not name.endswith("~"))


def _is_source(path: Path) -> bool:
    return path.suffix in SOURCE_SUFFIXES or not SOURCE_FOLDERS.isdisjoint(path.parent.parts)


def _content(path: Path) -> bytes:
    try:
        status = path.stat()
        if path.is_file() and status.st_size <= MAX_READ_BYTES:
            return path.read_bytes()
    except OSError:  # Ansible reports it, if it needs the file
        return b""
    return f"{status.st_size} {status.st_mtime_ns}".encode()
