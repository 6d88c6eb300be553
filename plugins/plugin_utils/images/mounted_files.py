# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn `secrets` and `configs` into bind mounts and files, as Compose does without a swarm."""

from __future__ import annotations

import posixpath
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path

from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.values import not_among, quoted
from . import copies
from .compose import FileSource, Project
from .compose_service import MountedFile, Service
from .service import Volume, parse_target

FOLDERS = {"secrets": "/run/secrets", "configs": "/"}


def attach_files(
    project: Project,
    folder: Path,
    allowed: Sequence[Path],
    values_of: Callable[[set[str]], Mapping[str, str]],
) -> list[Mistake]:
    """Give each service its secrets and configs, and return the problems; `values_of` looks up variables."""
    problems, values = [], values_of(project.file_variables)
    for name, kind, used in _uses(project):
        sources = getattr(project, kind)
        try:
            if used.source not in sources:
                raise not_among("", used.source, sources)
            used.target = parse_target(posixpath.join(FOLDERS[kind], used.target or used.source))
            if path := _local(used, sources[used.source]).file:
                _mount(project.services[name], used, copies.absolute(path, folder), allowed)
            else:
                used.content = _content(sources[used.source], values)
        except ValueError as error:
            problems += mistakes_in(error, f"services.{name}.{kind}")
    return problems


def _uses(project: Project) -> Iterator[tuple[str, str, MountedFile]]:
    for name, service in project.services.items():
        yield from (
            (name, kind, each) for kind in FOLDERS for each in getattr(service, kind) if service.replicas
        )


def _local(used: MountedFile, source: FileSource) -> FileSource:
    if source.external or source.driver or source.template_driver:
        given = f"{quoted(used.source)}, which is external or has a driver"
        raise Mistake(given=given, allowed="one with file, environment or content")
    return source


def _mount(service: Service, used: MountedFile, path: Path, allowed: Sequence[Path]) -> None:
    if problem := copies.source_problem(path, allowed):
        raise problem
    if not path.exists():
        raise Mistake(given=repr(str(path)), allowed="a file that exists")
    service.volumes.append(Volume(type="bind", source=str(path), target=used.target, read_only=True))


def _content(source: FileSource, values: Mapping[str, str]) -> str:
    if source.environment and source.environment not in values:
        raise Mistake(given=f"the variable {source.environment}", allowed="one that is set in .env")
    return values.get(source.environment, source.content)
