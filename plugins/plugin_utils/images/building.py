# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build the images of a Compose file's `build` keys with Docker, Podman or Buildah."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Callable, Iterator, Mapping
from fnmatch import fnmatch
from graphlib import CycleError, TopologicalSorter
from pathlib import Path
from typing import Annotated

from pydantic import Field, ValidationError

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among, quoted
from ..inputs.hand_written import HandWritten
from ..inputs.printable import printable
from ..inputs.validation import InputError, no_effect, problems_of
from . import copies
from .build_output import run_build
from .compose_inputs import REMOTE
from .containers import Containers, Member
from .origin import PROGRAMS
from .programs import output_of
from .service import Container, Platform, Text, Variables

TIMEOUT_S, SHOWN_LINES = 3600, 15
SERVICE = "service:"
NOTHING_TO_BUILD = str(no_effect("--build", "no service has `build`"))


class Build(HandWritten):
    """The keys of `build` that all three programs have."""

    context: str = "."
    dockerfile: str = "Dockerfile"
    dockerfile_inline: str = ""
    args: Variables = Field(default={})
    labels: Variables = Field(default={})
    additional_contexts: Variables = Field(default={})
    tags: list[str] = Field(default=[])
    platforms: Annotated[list[Platform], Field(max_length=1)] = Field(default=[])
    target: str = ""
    network: str = ""
    shm_size: Text = ""
    no_cache: bool = False
    pull: bool = False

    def located(self, folder: Path) -> Build:
        """Return a copy in which local paths are absolute and without links."""
        context = _place(self.context, folder)
        file = self.dockerfile if REMOTE.match(context) else _place(self.dockerfile, Path(context))
        more = {name: _place(path or "", folder) for name, path in self.additional_contexts.items()}
        return self.model_copy(update={"context": context, "dockerfile": file, "additional_contexts": more})

    @property
    def bases(self) -> dict[str, str]:
        """The services whose images are contexts, by the name of the context."""
        contexts = self.additional_contexts.items()
        return {
            name: place.removeprefix(SERVICE)
            for name, place in contexts
            if place and place.startswith(SERVICE)
        }

    def with_images(self, members: Mapping[str, Member]) -> Build:
        """Return a copy in which those contexts name the images of their services."""
        images = {
            name: f"docker-image://{members[base].container.image}" for name, base in self.bases.items()
        }
        return self.model_copy(update={"additional_contexts": self.additional_contexts | images})

    @property
    def paths(self) -> dict[str, Path]:
        """What a located build reads on this machine, by key."""
        places = {
            "context": self.context,
            "dockerfile": "" if self.dockerfile_inline else self.dockerfile,
            **{f"additional_contexts.{name}": each or "" for name, each in self.additional_contexts.items()},
        }
        return {key: Path(place) for key, place in places.items() if place.startswith("/")}


def _place(given: str, folder: Path) -> str:
    if given.startswith(SERVICE) or REMOTE.match(given.removeprefix("docker-")):
        return given
    return str(copies.absolute(given, folder))


def build_command(program: str, build: Build, container: Container) -> list[str]:
    """Return the command that builds a container's image. Pure."""
    platform = container.platform if "/" in container.platform else "".join(build.platforms)
    single = {
        "file": build.dockerfile, "target": build.target, "network": build.network,
        "shm-size": build.shm_size, "platform": platform,
    }  # fmt: skip
    named = {"build-arg": build.args, "label": build.labels, "build-context": build.additional_contexts}
    pairs = ((flag, name, value) for flag, values in named.items() for name, value in values.items())
    return [
        program,
        "build",
        # The OCI format has no health check, and the cache ignores a changed ARG in an ENV (buildah#5501).
        *["--format=docker", f"--layers={not build.args}".lower()] * (program != "docker"),
        *(f"--tag={name}" for name in (container.image, *build.tags)),
        *(f"--{flag}={value}" for flag, value in single.items() if value),
        *(f"--{flag}={name}={value}" for flag, name, value in pairs if value is not None),
        *["--no-cache"] * build.no_cache,
        *["--pull" if program == "docker" else "--pull-always"] * build.pull,
        build.context,
    ]


def build_images(
    containers: Containers, report: Callable[[str], object], warn: Callable[[str], object]
) -> int:
    """Build each image after those of the services that it needs; returns how many. Raises InputError."""
    order = TopologicalSorter({node: each.needs for node, each in containers.members.items()}).static_order()
    services = [*containers.only_built, *map(containers.on, order)]
    members = {each.service: each for each in services if getattr(each.container, "build", None)}
    builds = {service: _checked(member, containers) for service, member in members.items()}
    if problems := list(_base_problems(builds)):
        raise containers.source.refused(problems)
    program = _program() if builds else ""
    if exposed := sorted({path for each in builds.values() for path in _private_folders(each)}):
        shown = printable(", ".join(map(os.path.relpath, exposed)), 500)
        warn(f"{containers.source.name}: builds may copy secrets from {shown}; add them to .dockerignore")
    for service in _bases_first(builds):
        member = members[service]
        report(f"building {printable(member.container.image, 200)} with {program}")
        if output := _failure(program, builds[service].with_images(members), member.container, report):
            problem = containers.source.placed(
                Mistake(f"{member.key}.build", f"{program} failed. Its last output:")
            )
            raise InputError([problem, *(f"  {printable(line, 300)}" for line in output[-SHOWN_LINES:])])
    return len(builds)


def _base_problems(builds: Mapping[str, Build]) -> Iterator[Mistake]:
    for service, build in builds.items():
        for base in sorted(set(build.bases.values()) - set(builds)):
            advice = "a base needs `build`, and its profile must be on"
            yield not_among(f"services.{service}.build.additional_contexts", base, builds, advice=advice)
    try:
        TopologicalSorter({service: build.bases.values() for service, build in builds.items()}).prepare()
    except CycleError as error:
        yield Mistake(
            f"services.{error.args[1][0]}.build.additional_contexts", given="a cycle", allowed="none"
        )


def _bases_first(builds: Mapping[str, Build]) -> list[str]:
    """Return the services in their order, except that each comes after its `bases`."""
    ordered: list[str] = []

    def add(service: str) -> None:
        if service not in ordered:
            for base in builds[service].bases.values():
                add(base)
            ordered.append(service)

    for service in builds:
        add(service)
    return ordered


def _checked(member: Member, containers: Containers) -> Build:
    given = getattr(member.container, "build", None)
    try:
        build = Build.model_validate({"context": given} if isinstance(given, str) else given)
        problems = list(_path_problems(build := build.located(containers.folder), containers))[:1]
    except ValidationError as error:
        advice = f"or leave out --build, and run: {containers.build_command}"
        problems = [problem.with_advice(advice) for problem in problems_of(Build, error)]
    if problems:
        raise containers.source.refused(problem.under(f"{member.key}.build") for problem in problems)
    return build


def _path_problems(build: Build, containers: Containers) -> Iterator[Mistake]:
    for key, path in build.paths.items():
        if problem := copies.outside_problem(path, containers.allowed):
            yield problem.under(key)
        elif not path.exists():
            yield Mistake(key, given=quoted(str(path)), allowed="a path that exists")


def _private_folders(build: Build) -> Iterator[Path]:
    """Yield the project's private folders at the top of a context, unless `.dockerignore` names them."""
    for context in filter(Path.is_dir, build.paths.values()):
        file = context / ".dockerignore"
        patterns = [
            each.removeprefix("**/").strip("/")
            for each in (file.read_text("latin-1") if file.is_file() else "").split()
        ]
        for name in copies.OF_THE_PROJECT if context == Path.cwd() else [".git"]:
            if (context / name).is_dir() and not any(fnmatch(name, each) for each in patterns):
                yield context / name


def _program() -> str:
    """Return the first program that works; Docker's client may have no daemon. Raises InputError."""
    for program in PROGRAMS:
        with contextlib.suppress(OSError):
            output_of(program, "images", "--quiet", timeout_s=30)
            return program
    raise InputError(
        Mistake("--build", "needs a running Docker, Podman or Buildah; run: apt-get install buildah crun")
    )


def _failure(program: str, build: Build, container: Container, report: Callable[[str], object]) -> list[str]:
    """Run a build, and return its output if it fails."""
    with tempfile.TemporaryDirectory() as folder:
        if build.dockerfile_inline:
            (file := Path(folder, "Dockerfile")).write_text(build.dockerfile_inline, encoding="utf-8")
            build = build.model_copy(update={"dockerfile": str(file)})
        return run_build(build_command(program, build, container), TIMEOUT_S, report)
