# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the containers of a system from the keys `container` and `compose` of its `system.yml`."""

from __future__ import annotations

import contextlib
import os
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Annotated

from pydantic import Field

from ...module_utils.values import not_allowed
from ...module_utils.words import listed
from ..inputs.hand_written import HandWritten
from ..inputs.source_file import read_source
from ..inputs.validation import InputError, Mistakes, Source, parse_model
from . import copies
from .compose import Project
from .compose_inputs import Inputs
from .containers import EVERY_NODE, Containers, Member
from .exposure import Boundary, input_warnings, mount_warnings
from .members import members_of
from .resolving import is_resolved, resolve, with_override
from .service import Container, Reference

JOB = "service_completed_successfully"


class Compose(HandWritten):
    """`compose` in `system.yml`; `files` are relative to the role, all other paths to the first file."""

    files: Annotated[list[str], Field(min_length=1)]
    clients_use: Annotated[list[str], Field(min_length=1)]
    jobs: list[str] = Field(default=[])
    profiles: list[str] = Field(default=[])
    copy_from: list[str] = Field(default=[])
    images: dict[str, Reference] = Field(default={})


def project_of(role: Path) -> Path:
    """Return the project that has a role in its `roles/`; a role elsewhere is its own project."""
    return (role.parents[1] if role.parent.name == "roles" else role).resolve()


def of_container(container: Container, role: Path, source: Source) -> Containers:
    """Return the containers of a system with one image; raises InputError."""
    containers = Containers({EVERY_NODE: Member("container", container)}, role, source)
    # The user has written these paths for the testbed.
    _check_volumes(containers, [Path("/")], Boundary(project_of(role), role))
    return containers


class ComposeFile:
    """A Compose file with its overrides, resolved and checked; raises InputError."""

    def __init__(self, files: Sequence[Path], profiles: Sequence[str], variables: Mapping[str, str]):
        paths = [path.parent.resolve() / path.name for path in files]
        self.files = paths if paths[1:] else with_override(paths[0])
        self.folder, self.source = paths[0].parent, Source(os.path.relpath(paths[0]))
        data, self._unset = resolve(self.files, profiles, variables)
        with contextlib.suppress(InputError):  # only for the lines of errors
            self.source = Source(self.source.name, read_source(paths[0])[1].lines)
        if isinstance(data, dict):  # Compose 1 prints no name, and joins those of built images differently
            default = re.sub(r"[^a-z0-9_-]", "", self.folder.name.lower())
            data["built_as"] = f"{data['name']}-" if "name" in data else f"{default}_"
        self.project = parse_model(Project, data, self.source)

    def containers(self, system: str, settings: Compose, source: Source, project: Path) -> Containers:
        """Return one member for each replica; `source` is that of the settings. Raises InputError."""
        jobs = {*settings.jobs, *self.project.awaited(JOB)}
        if problems := list(self._setting_problems(settings, jobs)):
            raise source.refused(problems)
        try:
            members = members_of(self.project, system, settings.clients_use, jobs, settings.images)
        except Mistakes as error:
            raise self.source.refused(error.problems) from None
        build = shlex.join(
            ["docker", "compose", *(f"--file={os.path.relpath(path)}" for path in self.files), "build"]
        )
        texts = [] if is_resolved(self.files) else [path.read_text("latin-1") for path in self.files]
        words = frozenset(re.findall(r"\w+", " ".join(texts)))
        boundary = Boundary(
            project, self.folder, [copies.absolute(path, self.folder) for path in settings.copy_from]
        )
        allowed = [self.folder, *boundary.consented]
        containers = Containers(
            members, self.folder, self.source, list(self._warnings(boundary)), build, words, allowed
        )
        _check_volumes(containers, allowed, boundary)
        return containers

    def _setting_problems(self, settings: Compose, jobs: set[str]) -> Iterator[str]:
        services = self.project.services
        allowed = {
            "clients_use": {name for name, each in services.items() if each.replicas} - jobs,
            "jobs": set(services),
            "images": {each.image for each in services.values()},
            "profiles": {name for each in services.values() for name in each.profiles},
        }
        for key, names in allowed.items():
            for name in sorted(set(getattr(settings, key)) - names):
                yield f"compose.{key}: {not_allowed(name, names)}"

    def _warnings(self, boundary: Boundary) -> Iterator[str]:
        if ignored := self.project.ignored:
            yield f"{self.source.name}: the testbed ignores {listed(ignored)}"
        if self._unset:
            yield f"{self.source.name}: variables that are not set are empty: {', '.join(self._unset)}"
        if not is_resolved(self.files):
            lines = input_warnings(Inputs(self.files), self.project.services.values(), boundary)
            yield from (f"{self.source.name}: {line}" for line in lines)


def _check_volumes(containers: Containers, allowed: Sequence[Path], boundary: Boundary) -> None:
    by_key = {each.key: each.container for each in containers.members.values()}
    for member in containers.members.values():
        copies.locate(member.container, containers.folder)
    sources = {path: key for key, container in reversed(by_key.items()) for path in copies.sources(container)}
    mounts = [(node, each.key, each.container) for node, each in containers.members.items()]
    problems = [*copies.shared_folders(mounts).items()]
    problems += [(key, why) for path, key in sources.items() if (why := copies.source_problem(path, allowed))]
    if problems:
        raise containers.source.refused(f"{key}.volumes: {why}" for key, why in sorted(problems))
    containers.warnings.extend(
        f"{containers.source.name}: {line}" for line in mount_warnings(sources, boundary)
    )
    if shared := copies.shared_files(by_key):
        containers.warnings.append(
            f"{containers.source.name}: each service gets its own copy of {listed(shared)}"
        )
    if missing := sorted(os.path.relpath(path) for path in sources if not path.exists()):
        containers.warnings.append(
            f"{containers.source.name}: bind mounts that do not exist are empty folders: {', '.join(missing)}"
        )
