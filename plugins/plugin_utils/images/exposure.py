# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Warn about secrets that a Compose file may send to nodes, by file and variable but never by value."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ...module_utils.words import printable
from . import copies
from .compose_inputs import Inputs
from .service import Container

MOST_SHOWN = 20


@dataclass(frozen=True)
class Boundary:
    """The testbed's `project`, the `folder` of the containers' description, and the paths in `copy_from`."""

    project: Path
    folder: Path
    consented: Sequence[Path] = ()

    def is_outside(self, path: Path) -> bool:
        """Whether a path without links is in none of these; a home folder is too wide to be a project."""
        own = [self.project] * (not Path.home().is_relative_to(self.project))
        return not any(map(path.is_relative_to, [*own, self.folder, *self.consented]))

    def private_folder(self, path: Path) -> Path | None:
        """Return the outermost private folder around a path, unless `copy_from` names it or a part of it."""
        private = next(filter(self.is_private, reversed([path, *path.parents])), None)
        named = (each for each in self.consented if private and each.is_relative_to(private))
        return None if any(map(path.is_relative_to, named)) else private

    def is_private(self, path: Path) -> bool:
        """Whether a path is a Git repository, or a folder of the testbed that may have secrets."""
        if path.name not in copies.OF_THE_PROJECT or self.folder.is_relative_to(path) or path.is_file():
            return False
        has_clusters = path.name == "inventories" and any(path.glob("*/cluster.y*ml"))
        return path.name == ".git" or path.parent == self.project or has_clusters


def input_warnings(inputs: Inputs, containers: Iterable[Container], boundary: Boundary) -> Iterator[str]:
    """Yield a warning for the files from outside the project, and one for the controller's variables."""
    if files := _listed(_shown(path) for path in inputs.files if _is_exposed(path, boundary)):
        yield (
            f"nodes get values from files that are private or outside the project: {files}; "
            "if that is intended, name them in copy_from"
        )
    if names := _listed(_sent_variables(inputs, containers)):
        yield f"nodes get variables of this machine's environment: {names}; set them in .env instead"
    if unchecked := _listed(inputs.unchecked):
        yield f"the testbed cannot check which files and variables nodes get through {unchecked}"


def _is_exposed(path: Path, boundary: Boundary) -> bool:
    real = Path(os.path.realpath(path))
    is_read = os.path.lexists(real) and not real.is_dir()  # `.env` may be a virtual environment
    return is_read and (boundary.is_outside(real) or bool(boundary.private_folder(real)))


def _sent_variables(inputs: Inputs, containers: Iterable[Container]) -> Iterator[str]:
    """Yield the variables whose values come from the environment, and show in what a node gets."""
    sent = _letters([_sent_part(each) for each in containers])
    for name in inputs.names - {"PWD"}:
        value = os.environ.get(name)
        if value and value != inputs.defaults.get(name) and _letters(value) in sent:
            yield name


def mount_warnings(sources: Iterable[Path], boundary: Boundary) -> Iterator[str]:
    """Yield a warning if bind mounts copy private folders, or parts of them."""
    exposed: set[Path] = set()
    for source in sources:
        inner = (
            path for path in copies.entries(source) if not path.is_symlink() and boundary.is_private(path)
        )
        exposed |= (
            {source} if boundary.private_folder(source) else set(filter(boundary.private_folder, inner))
        )
    if exposed:
        yield f"bind mounts copy what may have secrets to nodes: {_listed(map(_shown, exposed))}"


def _sent_part(container: Container) -> dict[str, Any]:
    """Return the settings that reach a node."""
    unused: dict[str, Any] = dict.fromkeys(("ports", "expose", "build"), True)
    return container.model_dump(exclude=unused | {"volumes": {"__all__": {"source"}}}, exclude_defaults=True)


def _letters(value: Any) -> str:
    """Return the letters and digits of a value, which stay the same when a command is split into words."""
    if isinstance(value, Mapping):
        return "".join(_letters([key, each]) for key, each in value.items())
    return "".join(map(_letters, value)) if isinstance(value, list) else re.sub(r"\W", "", str(value))


def _shown(path: Path) -> str:
    short = min(os.path.relpath(path), str(path), key=len)
    return f"{short} (a link to {path.readlink()})" if path.is_symlink() else short


def _listed(names: Iterable[str]) -> str:
    shown = sorted(map(printable, names))
    return ", ".join(shown[:MOST_SHOWN]) + f" and {len(shown) - MOST_SHOWN} more" * (len(shown) > MOST_SHOWN)
