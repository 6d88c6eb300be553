# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which of the user's tasks is behind each file, package, unit and container of a twin."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

from pydantic import BaseModel, TypeAdapter, ValidationError

from ...module_utils.containers.twin_state import ORIGINS
from ...module_utils.linux.files import write_json
from .site_map import Text

MAX_ORIGINS = 100_000
Verb = Literal[
    "wrote", "created", "installed", "started", "enabled", "disabled", "defined", "ran", "composed",
    "scheduled", "called", "ordered", "filtered",
]  # fmt: skip


class Origin(BaseModel, frozen=True):
    """One thing that a task has done on a host. `place` is its file and line, and `source` its template."""

    host: Text
    verb: Verb
    name: Text
    place: Text
    source: Text = ""


_ORIGINS = TypeAdapter(list[Origin])


def parse_origins(events: str, folder: Path) -> list[Origin]:
    """Return what `origin_events` has recorded, with paths from the `folder` of the repository. Pure.

    Any task could have written to that file.
    """
    origins: dict[Origin, None] = {}
    for line in events.split("\n")[:MAX_ORIGINS]:
        with contextlib.suppress(ValidationError):
            origin = Origin.model_validate_json(line)
            paths = {key: getattr(origin, key).removeprefix(f"{folder}/") for key in ("place", "source")}
            origins[origin.model_copy(update=paths)] = None
    return list(origins)


def write_origins(lab_folder: Path, origins: Sequence[Origin]) -> None:
    """Keep the origins with their lab."""
    write_json(lab_folder / ORIGINS, [origin.model_dump(exclude_defaults=True) for origin in origins])


def read_origins(lab_folder: Path) -> list[Origin]:
    """Return the origins of a lab; none if it is no twin, or a release before 0.27.0 has deployed it."""
    try:
        return _ORIGINS.validate_json((lab_folder / ORIGINS).read_bytes())
    except FileNotFoundError, ValidationError:
        return []
