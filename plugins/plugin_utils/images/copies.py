# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Bind mounts, which are copied to the nodes."""

from __future__ import annotations

import os
import tarfile
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256
from itertools import combinations, islice
from pathlib import Path

from ...module_utils.values import quoted
from .service import Container, Volume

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


def outside_problem(path: Path, allowed: Sequence[Path]) -> str:
    """Return why nodes may not get a path that is in none of the allowed ones; empty if it is in one."""
    if any(map(path.is_relative_to, allowed)):
        return ""
    consent = "with --copy-from (in system.yml: copy_from), as nodes are not trusted"
    return f"given {str(path)!r}; allowed: a path in {allowed[0]}, or one that you name {consent}"


def source_problem(path: Path, allowed: Sequence[Path]) -> str:
    """Return why a source cannot be copied; empty if it can."""
    given = f"given {str(path)!r}"
    try:
        if path.exists() and not (path.is_file() or path.is_dir()):
            return f"{given}; allowed: a file or a folder"
        if problem := outside_problem(path, allowed):
            return problem
        sizes = [each.lstat().st_size for each in islice(entries(path), MOST_FILES + 1)]
    except OSError as error:
        return f"{given}; allowed: a path that can be read ({error})"
    too_large = len(sizes) > MOST_FILES or sum(sizes) > MOST_BYTES
    return f"{given}; allowed: at most {MOST_FILES:,} files and {MOST_BYTES >> 20} MiB" * too_large


def shared_folders(containers: Sequence[tuple[str, str, Container]]) -> dict[str, str]:
    """Return a problem for each service that may write to a folder which is also mounted elsewhere."""
    mounts = [(name, each) for _, name, own in containers for each in own.volumes if each.source]
    problems = {}
    for pair in combinations(mounts, 2):
        (name, volume), (other, theirs) = sorted(
            pair, key=lambda each: (each[1].read_only, len(each[1].source))
        )
        if _overlap(volume, theirs) and (name != other or volume.source == theirs.source):
            shown = (
                min(os.path.relpath(volume.source), volume.source, key=len)
                if volume.type == "bind"
                else volume.source
            )
            is_missing = volume.type == "bind" and not os.path.lexists(volume.source)
            what = "which does not exist and so is " * is_missing + "a folder"
            problems[name] = (
                f"given {quoted(shown)}, {what} that is shared with {other}; allowed: one of its own, or "
                "`:ro` for all, as each node gets a copy"
            )
    return problems


def shared_files(containers: Mapping[str, Container]) -> list[str]:
    """Return the writable sources that are mounted more than once."""
    binds = [each for own in containers.values() for each in own.volumes if each.type == "bind"]
    count = Counter(each.source for each in binds)
    return sorted(
        {os.path.relpath(each.source) for each in binds if count[each.source] > 1 and not each.read_only}
    )


def _overlap(written: Volume, other: Volume) -> bool:
    one, two = Path(written.source), Path(other.source)
    if written.read_only or (written.type == "bind" and (one.is_file() or two.is_file())):
        return False
    return one.is_relative_to(two) or two.is_relative_to(one)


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
