# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the containers of a system from the keys `container` and `compose` of its `system.yml`."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Annotated

from pydantic import Field

from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.values import not_among
from ...module_utils.words import listed
from ..inputs.hand_written import HandWritten
from ..inputs.validation import Source, parse_model
from . import copies, sharing
from .compose import Project
from .compose_inputs import Inputs
from .compose_source import MergedSource
from .containers import EVERY_NODE, Containers, Member
from .exposure import Boundary, input_warnings, mount_warnings
from .members import members_of
from .mounted_files import attach_files
from .resolving import is_resolved, resolve
from .service import Container, Reference
from .shared_volumes import share_problems

JOB = "service_completed_successfully"


class Compose(HandWritten):
    """`compose` in `system.yml`; `files` are relative to the role, all other paths to the first file."""

    files: Annotated[list[str], Field(min_length=1)]
    """The Compose file and its overrides, relative to the role. A lone file gets what `docker compose` adds
    in its folder: the other files of `COMPOSE_FILE`, or an override file. A `.json` file is taken as the
    output of `docker compose config --format json`.
    """
    clients_use: list[str] = Field(default=[])
    """The services that the client talks to. Only these have `states` and `metrics`.
    Required with a client
    """
    jobs: list[str] = Field(default=[])
    """The services that run once, at every reset, and must exit with status 0. Those that others wait for
    with `service_completed_successfully` always count. Faults cannot be aimed at them.
    """
    setup_complete: list[str] = Field(default=[])
    """Only with `antithesis`: the services that send this message. Every reset waits up to 280 s for it."""
    profiles: list[str] = Field(default=[])
    """The Compose profiles to switch on.
    Default: those of `COMPOSE_PROFILES`
    """
    copy_from: list[str] = Field(default=[])
    """The paths outside the Compose file's folder that bind mounts, `secrets`, `configs` and builds may read.
    Others are refused. A path named here gives no [warning](images.md#secrets).
    """
    images: dict[str, Reference] = Field(default={})
    """Other [sources](images.md#where-images-come-from) for images, such as `{"shop:dev":
    "docker-archive:shop.tar"}`.
    """


def project_of(role: Path) -> Path:
    """Return the project that has a role in its `roles/`; a role elsewhere is its own project."""
    return (role.parents[1] if role.parent.name == "roles" else role).resolve()


def of_container(container: Container, role: Path, source: Source) -> Containers:
    """Return the containers of a system with one image; raises InputError."""
    # The user has written its paths for the testbed, so all are allowed.
    containers = Containers({EVERY_NODE: Member("container", container)}, role, source, allowed=[Path("/")])
    _check_volumes(containers, Boundary(project_of(role), role), {})
    return containers


class ComposeFile:
    """A Compose file with its overrides, resolved and checked; raises InputError."""

    def __init__(self, files: Sequence[Path], profiles: Sequence[str], variables: Mapping[str, str]):
        paths = [path.parent.resolve() / path.name for path in files]
        self._resolved = resolve(paths, profiles, variables)
        self.files, self.folder = self._resolved.files, paths[0].parent
        self._inputs = None if is_resolved(self.files) else Inputs(self.files)
        if self._inputs:
            self._inputs.files |= set(self.files) - set(paths)
        included = self._inputs.compose_files if self._inputs else []
        self.source = MergedSource(os.path.relpath(paths[0]), files=[*included, *self.files])
        self.project = parse_model(Project, self._resolved.data, self.source)

    def containers(self, system: str, settings: Compose, source: Source, project: Path) -> Containers:
        """Return one member for each replica; `source` is that of the settings. Raises InputError."""
        jobs = {*settings.jobs, *self.project.awaited(JOB)}
        if problems := list(self._setting_problems(settings, jobs)):
            raise source.refused(problems)
        consented = [copies.absolute(path, self.folder) for path in settings.copy_from]
        boundary, allowed = Boundary(project, self.folder, consented), [self.folder, *consented]
        whole = self.project.model_copy(deep=True)
        if problems := attach_files(whole, self.folder, allowed, self._resolved.values):
            raise self.source.refused(problems)
        try:
            members = members_of(whole, system, settings.clients_use, jobs, settings.images)
        except Mistakes as error:
            raise self.source.refused(error.mistakes) from None
        options = (f"--file={os.path.relpath(path)}" for path in self.files)
        texts = [path.read_text("latin-1") for path in self.files] if self._inputs else []
        containers = Containers(
            members,
            self.folder,
            self.source,
            warnings=[f"{self.source.name}: {line}" for line in self._warnings(whole, boundary)],
            build_command=shlex.join(["docker", "compose", *options, "build"]),
            words=frozenset(re.findall(r"\w+", " ".join(texts))),
            allowed=allowed,
            ignored=[*whole.ignored, *self._resolved.left_out],
            setup_senders=settings.setup_complete,
            only_built=[
                Member(f"services.{name}", service, service=name)
                for name, service in whole.services.items()
                if not service.replicas and service.image not in settings.images
            ],
        )
        _check_volumes(containers, boundary, whole.volume_names)
        return containers

    def _setting_problems(self, settings: Compose, jobs: set[str]) -> Iterator[Mistake]:
        services = self.project.services
        allowed = {
            "clients_use": {name for name, each in services.items() if each.replicas} - jobs,
            "setup_complete": {name for name, each in services.items() if each.replicas},
            "jobs": set(services),
            "images": {each.image for each in services.values()},
            "profiles": {name for each in services.values() for name in each.profiles},
        }
        for key, names in allowed.items():
            for name in sorted(set(getattr(settings, key)) - names):
                yield not_among(f"compose.{key}", name, names)

    def _warnings(self, project: Project, boundary: Boundary) -> Iterator[str]:
        if unset := self._resolved.unset:
            yield f"variables that are not set are empty: {', '.join(unset)}"
        if self._inputs:
            yield from input_warnings(self._inputs, project.services.values(), boundary)
        elif names := self._resolved.values(project.file_variables):
            yield f"nodes get variables of this machine's environment: {', '.join(sorted(names))}"


def _check_volumes(containers: Containers, boundary: Boundary, volume_names: Mapping[str, str]) -> None:
    """Locate the bind mounts, decide about the shared ones and add warnings; raises InputError."""
    members, sources = containers.members, dict[Path, str]()
    for member in reversed(list(members.values())):
        copies.locate(member.container, containers.folder)
        sources |= dict.fromkeys(copies.sources(member.container), member.key)
    problems = [
        problem.under(f"{key}.volumes")
        for path, key in sources.items()
        if (problem := copies.source_problem(path, containers.allowed))
    ]
    if problems:
        raise containers.source.refused(sorted(problems, key=str))
    shared = sharing.decide(members, containers.folder, volume_names)
    for node, shares in shared.shares.items():
        members[node] = replace(members[node], shares=tuple(shares))
        sharing.split_off(members[node].container, shares)
    if misplaced := list(share_problems(containers)):
        raise containers.source.refused(dict.fromkeys(misplaced))
    for node, paths in shared.read_only.items():
        sharing.protect(members[node].container, paths, members[node].shares)
    warnings = list(mount_warnings(sources, boundary))
    if shared.folders:
        warnings.append(f"nodes do not share {listed(sorted(shared.folders))}, and get read-only copies")
    if files := sharing.shared_files(members):
        warnings.append(f"each service gets its own copy of {listed(files)}")
    if missing := sorted(os.path.relpath(path) for path in sources if not path.exists()):
        warnings.append(f"bind mounts that do not exist are empty folders: {', '.join(missing)}")
    containers.warnings.extend(f"{containers.source.name}: {line}" for line in warnings)
