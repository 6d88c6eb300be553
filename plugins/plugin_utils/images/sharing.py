# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide about folders that one container may write and another sees.

A volume or an empty folder can only be there to pass on data, so it is shared for real. A folder with files
is taken as input, and each container gets a read-only copy.
"""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import permutations
from pathlib import Path
from typing import NamedTuple

from . import copies
from .containers import Member, Share
from .service import Container, Volume

PLACEHOLDERS = (".gitkeep", ".gitignore", ".keep")


class _Mount(NamedTuple):
    """A folder that a node mounts. The `source` of a named volume is Docker's name for it."""

    node: str
    volume: Volume
    source: Path


@dataclass
class Sharing:
    """The `shares` and the paths that become `read_only`, both by node; the `folders` that the latter are."""

    shares: dict[str, list[Share]] = field(default_factory=dict)
    read_only: dict[str, set[str]] = field(default_factory=dict)
    folders: set[str] = field(default_factory=set)


def decide(members: Mapping[str, Member], home: Path, volume_names: Mapping[str, str]) -> Sharing:
    """Decide about each such folder; `home` has the Compose file."""
    mounts = [
        _Mount(node, each, Path(volume_names.get(each.source, each.source)))
        for node, member in members.items()
        for each in member.container.volumes
        if each.source and not (each.type == "bind" and Path(each.source).is_file())
    ]
    # A mount of the whole project is there for its code, not for the folders of other services.
    data = {
        inner
        for writer, outer, inner in _overlaps(mounts)
        if outer != home and not (writer.volume.type == "bind" and _has_files(inner))
    }
    sharing = Sharing()
    for folder in sorted(folder for folder in data if data.isdisjoint(folder.parents)):
        for mount in mounts:
            if share := _share(mount, folder, members[mount.node].container, home):
                sharing.shares.setdefault(mount.node, []).append(share)
    for writer, outer, inner in _overlaps(mounts):
        if any(map(inner.is_relative_to, data)):
            continue
        sharing.folders.add(_shown(inner))
        if writer.source == outer or outer != home:
            sharing.read_only.setdefault(writer.node, set()).add(_path_of(inner, writer))
    return sharing


def _overlaps(mounts: Sequence[_Mount]) -> Iterator[tuple[_Mount, Path, Path]]:
    """Yield each writable mount that overlaps with another, with the outer and the inner of their sources."""
    for writer, other in permutations(mounts, 2):
        outer, inner = sorted((writer.source, other.source))
        is_own_subfolder = writer.node == other.node and outer != inner
        if inner.is_relative_to(outer) and not (writer.volume.read_only or is_own_subfolder):
            yield writer, outer, inner


def _path_of(folder: Path, mount: _Mount) -> str:
    """Return the path at which a container sees a folder in the source of one of its mounts."""
    return str(mount.volume.target / folder.relative_to(mount.source))


def _share(mount: _Mount, folder: Path, container: Container, home: Path) -> Share | None:
    """Return what a mount shows of a shared folder; None if it shows nothing."""
    outer, inner = sorted((mount.source, folder))
    if not inner.is_relative_to(outer):
        return None
    target = _path_of(inner, mount)
    if _nearest(container, target) is not mount.volume:
        return None
    if mount.volume.type == "bind":
        name = identity = f"./{os.path.relpath(folder, home)}"
    else:
        name, identity = mount.volume.source, str(folder)
    place = sha256(os.fsencode(identity)).hexdigest()[:16] / inner.relative_to(folder)
    return Share(name, target, str(place))


def _nearest(container: Container, path: str) -> Volume:
    """Return the volume that a path of a container lies in."""
    around = (each for each in container.volumes if Path(path).is_relative_to(each.target))
    return max(around, key=lambda each: len(each.target))


def split_off(container: Container, shares: Sequence[Share]) -> None:
    """Give each shared folder that lies inside a bind mount a mount of its own."""
    for share in shares:
        around = _nearest(container, share.target)
        if around.target != share.target:
            source = str(around.source / Path(share.target).relative_to(around.target))
            container.volumes.append(around.model_copy(update={"source": source, "target": share.target}))


def protect(container: Container, paths: set[str], shares: Sequence[Share]) -> None:
    """Make paths of a container read-only: bind mounts, or folders in them that no other volume covers."""
    for path in sorted(paths):
        nearest = _nearest(container, path)
        if any(share.target == nearest.target for share in shares):
            continue
        if nearest.type == "bind" and nearest.target == path:
            nearest.read_only = True
        elif nearest.type == "bind" and not nearest.read_only:
            container.volumes.append(Volume(type="volume", target=path, read_only=True))


def shared_files(members: Mapping[str, Member]) -> list[str]:
    """Return the writable files that are mounted more than once."""
    binds = [
        each
        for own in members.values()
        for each in own.container.volumes
        if each.type == "bind" and each.target not in own.planned.shared
    ]
    count = Counter(each.source for each in binds)
    return sorted(
        {os.path.relpath(each.source) for each in binds if count[each.source] > 1 and not each.read_only}
    )


def _has_files(folder: Path) -> bool:
    return any(not path.is_dir() and path.name not in PLACEHOLDERS for path in copies.entries(folder))


def _shown(path: Path) -> str:
    return min(os.path.relpath(path), str(path), key=len)
