# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide about folders that several containers mount. Nodes share no disk, so each gets a copy."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field
from itertools import permutations
from pathlib import Path

from ...module_utils.values import quoted
from . import copies
from .containers import Member
from .service import Container, Volume

PLACEHOLDERS = (".gitkeep", ".gitignore", ".keep")


@dataclass
class Sharing:
    """`problems` by service; the paths that become `read_only`, by node; the `folders` that those are."""

    problems: dict[str, str] = field(default_factory=dict)
    read_only: dict[str, set[str]] = field(default_factory=dict)
    folders: set[str] = field(default_factory=set)


def decide(members: Mapping[str, Member], home: Path, volume_names: Mapping[str, str]) -> Sharing:
    """Decide about each folder that one container may write and another sees; `home` has the Compose file.

    A folder with files is taken as input. A volume or an empty folder can only be there to pass on data.
    """
    mounts = [
        (node, each, Path(each.source if each.type == "bind" else volume_names.get(each.source, each.source)))
        for node, member in members.items()
        for each in member.container.volumes
        if each.source and not (each.type == "bind" and Path(each.source).is_file())
    ]
    sharing = Sharing()
    for (node, volume, own), (other, _, theirs) in permutations(mounts, 2):
        outer, inner = sorted((own, theirs))
        if volume.read_only or not inner.is_relative_to(outer) or (node == other and own != theirs):
            continue
        # A mount of the whole project is there for its code, not for the folders of other services.
        is_incidental = outer == home != inner
        if not (is_incidental or (volume.type == "bind" and _has_files(inner))):
            sharing.problems[members[node].key] = _problem(volume, inner, members[node], members[other])
        else:
            sharing.folders.add(_shown(inner))
            if own == outer or not is_incidental:
                sharing.read_only.setdefault(node, set()).add(str(volume.target / inner.relative_to(own)))
    return sharing


def protect(container: Container, paths: set[str]) -> None:
    """Make paths of a container read-only: bind mounts, or folders in them that no other volume covers."""
    for path in sorted(paths):
        around = (each for each in container.volumes if Path(path).is_relative_to(each.target))
        nearest = max(around, key=lambda each: len(each.target))
        if nearest.type == "bind" and nearest.target == path:
            nearest.read_only = True
        elif nearest.type == "bind" and not nearest.read_only:
            container.volumes.append(Volume(type="volume", target=path, read_only=True))


def shared_files(members: Mapping[str, Member]) -> list[str]:
    """Return the writable files that are mounted more than once."""
    binds = [each for own in members.values() for each in own.container.volumes if each.type == "bind"]
    count = Counter(each.source for each in binds)
    return sorted(
        {os.path.relpath(each.source) for each in binds if count[each.source] > 1 and not each.read_only}
    )


def _has_files(folder: Path) -> bool:
    return any(not path.is_dir() and path.name not in PLACEHOLDERS for path in copies.entries(folder))


def _shown(path: Path) -> str:
    return min(os.path.relpath(path), str(path), key=len)


def _problem(volume: Volume, shared: Path, member: Member, other: Member) -> str:
    given = f"{quoted(volume.source)}, a volume"
    if volume.type == "bind":
        missing = "which does not exist and so is " * (not shared.exists())
        given = f"{quoted(_shown(shared))}, {missing}an empty folder"
    partner = (
        other.key
        if member.key != other.key
        else "another of its mounts"
        if member is other
        else "its replicas"
    )
    return f"given {given} that is shared with {partner}; allowed: one of its own, as nodes share no data"
