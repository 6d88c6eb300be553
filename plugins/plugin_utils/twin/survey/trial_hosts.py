# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the machines on which a repository tries its playbooks: Vagrant's, and Molecule's platforms."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path

from .distribution import Mention
from .files import MAX_FILES, Files, Placed, files_below, is_file
from .hosts import Host
from .vagrant import Vagrantfile

MOLECULE_FILES = ("molecule/*/molecule.yml", "*/molecule/*/molecule.yml", "*/*/molecule/*/molecule.yml")
ROLE_FILES = ("tasks/main.yml", "tasks/main.yaml")
_WITH_DEFAULT = re.compile(r"\$\{\w+:?-([^${}]*)\}")


def read_vagrantfiles(files: Files) -> list[Vagrantfile]:
    """Return the site's Vagrantfiles, the outermost first, and then those of the folders above.

    One inside a role describes that role's tests, and not the site.
    """
    paths = [path for path in islice(files_below(files.folder), MAX_FILES) if path.name == "Vagrantfile"]
    paths = [path for path in paths if not _role_around(path.parent, files.folder)]
    paths.sort(key=lambda path: len(path.parts))
    paths += [folder / "Vagrantfile" for folder in _folders_above(files.folder)]
    return [Vagrantfile(files.name(path), text) for path in paths if (text := files.text(path))]


def trial_systems(files: Files, vagrantfiles: Sequence[Vagrantfile], hosts: Sequence[Host]) -> list[Mention]:
    """Return what the outermost folders name: a role may be tried on distributions that the site lacks.

    Of the repository's roles, only its own count, and only if they are played on the `hosts`.
    """
    mentions: dict[int, list[Mention]] = {}
    played = {Path(name).name for host in hosts for play in host.plays for name in play.roles}
    for folder, mention in (*_boxes(files, vagrantfiles), *_platforms(files)):
        # Without a slash, an unknown text may be no name at all, as in ENV.fetch("BOX").
        is_name = mention.distribution or "/" in mention.name
        is_computed = "$" in mention.name or "#{" in mention.name
        role = _role_around(folder, files.folder)
        is_of_site = role is None or (role.name in played and not _is_downloaded(role))
        if is_name and not is_computed and is_of_site:
            depth = len([part for part in folder.relative_to(files.folder).parts if part != ".."])
            mentions.setdefault(depth, []).append(mention)
    return mentions[min(mentions)] if mentions else []


def _folders_above(folder: Path) -> Sequence[Path]:
    """Return the folders up to the top of git's work tree; at least the next one."""
    for count, parent in enumerate([folder, *folder.parents]):
        if os.path.lexists(parent / ".git"):
            return folder.parents[: max(count, 1)]
    return folder.parents[:1]


def _role_around(folder: Path, top: Path) -> Path | None:
    """Return the role below `top` that a folder is part of, if any."""
    inner = folder.relative_to(top)
    if ".." in inner.parts:
        return None
    for place in (top / part for part in (inner, *inner.parents) if part.name):
        if place.parent.name == "roles" or any(is_file(place / name) for name in ROLE_FILES):
            return place
    return None


def _is_downloaded(role: Path) -> bool:
    has_name_from_galaxy = "." in role.name
    return has_name_from_galaxy or is_file(role / "meta/.galaxy_install_info")


def _boxes(files: Files, vagrantfiles: Sequence[Vagrantfile]) -> Iterator[tuple[Path, Mention]]:
    for vagrantfile in vagrantfiles:
        for box, line in vagrantfile.boxes().items():
            yield (files.folder / vagrantfile.name).parent, Mention(box, f"{vagrantfile.name}:{line}")


def _platforms(files: Files) -> Iterator[tuple[Path, Mention]]:
    for path in (path for pattern in MOLECULE_FILES for path in sorted(files.folder.glob(pattern))):
        if any(part.startswith(".") for part in path.relative_to(files.folder).parts):
            continue
        scenario = files.data(path)
        platforms = scenario.get("platforms") if isinstance(scenario, dict) else None
        for platform in platforms if isinstance(platforms, list) else ():
            name = isinstance(platform, Placed) and (platform.get("image") or platform.get("box"))
            if isinstance(name, str):
                place = f"{files.name(path)}:{platform.line}"
                yield path.parents[2], Mention(_WITH_DEFAULT.sub(r"\1", name), place)
