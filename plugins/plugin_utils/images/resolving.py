# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let Docker Compose resolve a file: its overrides, profiles, variables, anchors and `env_file`."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ..inputs.printable import printable
from ..inputs.source_file import read_source
from ..inputs.validation import InputError
from .compose_program import ERRORS, ComposeProgram, is_first_version, unescaped

LARGEST_FILE = 2**20
# In the order in which Compose looks for them.
DEFAULT_NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
OVERRIDES = [f"{stem}.override.{end}" for stem in ("compose", "docker-compose") for end in ("yml", "yaml")]
SETTINGS = ("COMPOSE_FILE", "COMPOSE_PATH_SEPARATOR", "COMPOSE_PROFILES", "COMPOSE_PROJECT_NAME")


@dataclass(frozen=True)
class Resolved:
    """A project, the `files` that it comes from, the variables that were `unset`, and what was `left_out`."""

    data: Any
    files: Sequence[Path]
    unset: Sequence[str] = ()
    left_out: Sequence[str] = ()
    program: ComposeProgram | None = None

    def values(self, names: Iterable[str]) -> dict[str, str]:
        """Return those variables that are set; raises InputError."""
        if not self.program:
            return {name: os.environ[name] for name in names if name in os.environ}
        try:
            return self.program.values(names)
        except ERRORS as error:
            raise _refused(self.files, error) from None


def resolve(given: Sequence[Path], profiles: Sequence[str], variables: Mapping[str, str]) -> Resolved:
    """Return the project that Compose makes of some files; raises InputError."""
    files, folder = given, given[0].parent
    _contents(given)
    if is_resolved(given):
        return Resolved(_with_name(unescaped(read_source(given[0])[0]), folder.name), given)
    try:
        program = ComposeProgram(folder, tuple(variables.items()), (_env_text(folder),))
        mentioned = ascii([program.contents, *variables, *os.environ])
        values = program.values(SETTINGS if "COMPOSE_" in mentioned else ())
        settings = {name: value for name, value in values.items() if value}
        files, options, left_out = _choose_files(given, settings)
        options += (f"--profile={name}" for name in profiles)
        reader = replace(program, contents=(*program.contents, *_contents(files)))
        data, warnings = reader.project(options)
        if is_first_version():
            _keep_profiles(data, profiles or re.findall(r"[^,\s]+", settings.get("COMPOSE_PROFILES", "")))
        if not data.get("services") and (known := reader.profiles(options)):
            how = "with --profile (in system.yml: profiles)"
            raise Mistake("services", f"all have a profile; switch one on {how}: {', '.join(known)}")
    except ERRORS as error:
        raise _refused(files, error) from None
    unset = sorted(set(re.findall(r"(\w+)\W* variable is not set", warnings)))
    data = _with_name(data, settings.get("COMPOSE_PROJECT_NAME", files[0].parent.name))
    return Resolved(data, files, unset, left_out, program)


def is_resolved(files: Sequence[Path]) -> bool:
    """Whether the user has given the output of `docker compose config --format json`."""
    return [path.suffix for path in files] == [".json"]


def _choose_files(
    given: Sequence[Path], settings: Mapping[str, str]
) -> tuple[list[Path], list[str], list[str]]:
    """Return the files that Compose will read, the options for that, and the files that it is kept from.

    A lone file that Compose finds by itself gets no option, as `--file` would turn off all others.
    """
    folder, files = given[0].parent, list(given)
    names = settings.get("COMPOSE_FILE", "").split(settings.get("COMPOSE_PATH_SEPARATOR", os.pathsep))
    listed = [Path(os.path.normpath(folder / name)) for name in names if name]
    if len(given) == 1 and given[0] in listed:
        return listed, [], []
    mains, overrides = _existing(folder, DEFAULT_NAMES), _existing(folder, OVERRIDES)
    if given[0] not in mains:
        overrides = []
    elif len(given) == 1:
        files += [each for each in overrides if given[0] == mains[0] or each.name.startswith(given[0].stem)][
            :1
        ]
    if not listed and files == [*mains, *overrides] and len(given) == 1:
        return files, [], []
    others = [each for each in listed or overrides if each not in files]
    left_out = [printable(os.path.relpath(each)) + " of COMPOSE_FILE" * bool(listed) for each in others]
    return files, [f"--file={path}" for path in files], left_out


def _existing(folder: Path, names: Iterable[str]) -> list[Path]:
    return [folder / name for name in names if (folder / name).is_file()]


def _contents(files: Sequence[Path]) -> list[bytes]:
    for path in files:
        if not (os.access(path, os.R_OK) and path.is_file()) or path.stat().st_size > LARGEST_FILE:
            raise InputError([f"{printable(os.path.relpath(path))}: is no file of at most 1 MiB"])
    return [path.read_bytes() for path in files]


def _env_text(folder: Path) -> bytes:
    """Return the content of `.env`. The files of /proc have no size, and may never end."""
    return b"".join(path.read_bytes() for path in _existing(folder, [".env"]) if path.stat().st_size)


def _keep_profiles(data: Any, active: Sequence[str]) -> None:
    for name, service in list((data.get("services") or {}).items()):
        if service.get("profiles") and not {"*", *service["profiles"]} & set(active):
            del data["services"][name]


def _with_name(data: Any, default: str) -> Any:
    """Add the project's name, which Compose 1 does not print, and how it is joined with a service's."""
    if not isinstance(data, dict) or "name" in data:
        return data
    return {**data, "name": re.sub(r"[^a-z0-9_-]", "", default.lower()), "separator": "_"}


def _refused(files: Sequence[Path], error: Exception) -> InputError:
    """Place an error of Compose in the file that it names, or else in all."""
    named = [path for path in files if f"/{path.name}" in str(error)] or files
    return InputError([f"{printable(', '.join(map(os.path.relpath, named)), 600)}: {printable(error, 600)}"])
