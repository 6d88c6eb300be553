# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the machines on which a repository tries its playbooks: Vagrant's, and Molecule's platforms."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import islice
from pathlib import Path

from .distribution import Distributions, Mention
from .files import MAX_FILES, Files, Placed, files_below, is_file
from .vagrant import Vagrantfile

MOLECULE_FILES = ("molecule/*/molecule.yml", "*/molecule/*/molecule.yml", "*/*/molecule/*/molecule.yml")
_WITH_DEFAULT = re.compile(r"\$\{\w+:?-([^${}]*)\}")


def read_vagrantfiles(files: Files) -> list[Vagrantfile]:
    """Return the repository's Vagrantfiles, the outermost first, and then that of the folder above."""
    paths = [path for path in islice(files_below(files.folder), MAX_FILES) if path.name == "Vagrantfile"]
    paths.sort(key=lambda path: len(path.parts))
    paths.append(files.folder.parent / "Vagrantfile")
    return [Vagrantfile(files.name(path), text) for path in paths if (text := files.text(path))]


def named_distributions(files: Files, vagrantfiles: Sequence[Vagrantfile]) -> Distributions:
    """Return what the outermost folders name: a role may be tried on distributions that the site lacks."""
    mentions: dict[int, list[Mention]] = {}
    for folder, mention in (*_boxes(files, vagrantfiles), *_platforms(files)):
        # Without a slash, an unknown text may be no name at all, as in ENV.fetch("BOX").
        is_name = mention.distribution or "/" in mention.name
        is_computed = "$" in mention.name or "#{" in mention.name
        if is_name and not is_computed and not is_file(folder / "meta/.galaxy_install_info"):
            depth = len([part for part in folder.relative_to(files.folder).parts if part != ".."])
            mentions.setdefault(depth, []).append(mention)
    return Distributions(mentions[min(mentions)] if mentions else ())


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
