# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The keys of `system.yml` that follow from `container` or `compose`."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.oci.installed import HOME, IMAGES, ROOT, UNIT
from ..images.containers import RENEW, SETTLE, Containers
from ..images.reading import Compose, ComposeFile, of_container, project_of
from ..inputs.validation import Source
from .reset_steps import ResetStep
from .system_model import System

PACKAGES = ("crun", "tini", "umoci")
TEMPLATED = ("command", "entrypoint", "environment", "healthcheck", "post_start")
"""The keys of `container` that may use a node's variables."""


def with_unit(data: Any, source: Source) -> Any:
    """Return the data of a `system.yml` with the container's unit, if it has one; raises InputError."""
    if not isinstance(data, dict) or not (
        given := [key for key in ("container", "compose") if data.get(key) is not None]
    ):
        return data
    if others := [*given[1:], *(key for key in ("units", "data_paths") if key in data)]:
        raise source.refused(
            Mistake(key, given=f"together with {given[0]}", allowed="one of them") for key in others
        )
    return {**data, "units": [UNIT]}


def read_compose(compose: Compose, role: Path, source: Source, variables: Mapping[str, str]) -> Containers:
    """Return the services of a system, resolved with further variables; raises InputError."""
    file = ComposeFile([role / name for name in compose.files], compose.profiles, variables)
    return file.containers(role.name, compose, source, project_of(role))


def complete(system: System, role: Path, source: Source) -> Containers | None:
    """Add what a system's containers need to its description, and return them; raises InputError."""
    if system.compose:
        if system.compose.setup_complete and system.antithesis is None:
            raise source.refused(
                Mistake("compose.setup_complete", given="without antithesis", allowed="with it")
            )
        containers = read_compose(system.compose, role, source, {})
    elif system.container:
        containers = of_container(system.container.model_copy(deep=True), role, source)
    else:
        return None
    if system.compose and "self_contained" not in system.model_fields_set:
        system.self_contained = not (role / "tasks").exists()
    system.packages += PACKAGES
    start = [
        ResetStep(command=command) for command in (RENEW, *containers.sharing_steps, *containers.start_steps)
    ]
    system.reset = [*start, *system.reset, ResetStep(command=SETTLE)]
    system.data_paths = [str(HOME), str(IMAGES)]
    system.config_paths.append(f"/etc/systemd/system/{UNIT}")
    system.log_paths = [f"{ROOT}/{path.lstrip('/')}" for path in system.log_paths]
    return containers
