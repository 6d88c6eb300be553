# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bind mounts, which are copied to the nodes."""

from __future__ import annotations

import os
import tarfile
from collections.abc import Iterator, Sequence
from hashlib import sha256
from itertools import islice
from pathlib import Path

from ...module_utils.mistake import Mistake
from .service import Container

MOST_FILES, MOST_BYTES = 20_000, 256 * 2**20
# A mount of the whole project leaves these out: they change often, and may have secrets.
OF_THE_PROJECT = (".git", "findings", "inventories", "runs", "scenarios")


def locate(container: Container, folder: Path) -> None:
    """Replace the source of each bind mount with its absolute path, without links."""
    for volume in (each for each in container.volumes if each.type == "bind"):
        volume.source = str(absolute(volume.source, folder))


def absolute(path: str, folder: Path) -> Path:
    """Return a path without links or `~`; unlike Path's own methods, this never raises."""
    return Path(os.path.realpath(folder / os.path.expanduser(path)))  # noqa: PTH111


def sources(container: Container) -> list[Path]:
    """Return the sources of the bind mounts."""
    return [Path(each.source) for each in container.volumes if each.type == "bind"]


def entries(path: Path) -> Iterator[Path]:
    """Yield a path and all files, folders and links below it; links are not followed."""
    if path.is_symlink() or path.is_file():
        yield path
    elif path.is_dir():
        yield path
        for each in sorted(set(path.iterdir()) - {Path(name).absolute() for name in OF_THE_PROJECT}):
            yield from entries(each)


def outside_problem(path: Path, allowed: Sequence[Path]) -> Mistake | None:
    """Return why nodes may not get a path that is in none of the allowed ones; None if it is in one."""
    if any(map(path.is_relative_to, allowed)):
        return None
    consent = "with --copy-from (in system.yml: copy_from), as nodes are not trusted"
    return Mistake(given=repr(str(path)), allowed=f"a path in {allowed[0]}, or one that you name {consent}")


def source_problem(path: Path, allowed: Sequence[Path]) -> Mistake | None:
    """Return why a source cannot be copied; None if it can."""
    given = repr(str(path))
    try:
        if path.name in ("docker.sock", "podman.sock") and (path.exists() or outside_problem(path, allowed)):
            return Mistake(
                given=f"{given}, Docker's socket",
                allowed="a file or a folder, as nodes have no Docker daemon",
            )
        if path.exists() and not (path.is_file() or path.is_dir()):
            return Mistake(given=given, allowed="a file or a folder")
        if problem := outside_problem(path, allowed):
            return problem
        sizes = [each.lstat().st_size for each in islice(entries(path), MOST_FILES + 1)]
    except OSError as error:
        return Mistake(given=given, allowed=f"a path that can be read ({error})")
    if len(sizes) > MOST_FILES or sum(sizes) > MOST_BYTES:
        return Mistake(given=given, allowed=f"at most {MOST_FILES:,} files and {MOST_BYTES >> 20} MiB")
    return None


def checksum(source: Path) -> str:
    """Return the checksum of a source's names, modes and contents; empty if it is missing. Raises OSError."""
    total = sha256()
    for path in entries(source):
        content = (
            bytes(path.readlink()) if path.is_symlink() else path.read_bytes() if path.is_file() else b""
        )
        total.update(ascii([path.relative_to(source), path.lstat().st_mode, len(content)]).encode() + content)
    return total.hexdigest() if source.exists() else ""


def pack(container: Container, target: Path) -> None:
    """Write a tar file in which each source is named after its checksum; raises OSError."""
    with tarfile.open(target, "w") as archive:
        for name, source in {checksum(path): path for path in sources(container)}.items():
            for path in entries(source):
                archive.add(path, name / path.relative_to(source), recursive=False)
