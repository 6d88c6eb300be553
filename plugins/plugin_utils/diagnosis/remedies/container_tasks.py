# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container's new restart policy: the tasks that try it, and the lines for its definition. Pure."""

from __future__ import annotations

from typing import Any

import yaml

from ....module_utils.linux.engine_containers import PODMAN, STARTERS, engine_of
from ....module_utils.services import short_name
from ....module_utils.words import listed
from ..diagnosis import Definition, Remedy

POLICY = "always"
"""`unless-stopped` covers no crash of Docker, and no boot with an older Podman."""
RETRIES = {"register": "updated", "until": "updated.rc == 0", "retries": 10, "delay": 1}
"""Docker cannot update a container that is just exiting, as one in a crash loop often is."""


def policy_words(remedy: Remedy) -> str:
    """Return the change in the form in which the user has defined the containers."""
    names_by_form: dict[str, list[str]] = {}
    for definition in remedy.definitions:
        names_by_form.setdefault(_form(definition), []).append(
            definition.compose_service or definition.container
        )
    changes = [f"`{form}` for {listed(names)}" for form, names in names_by_form.items()]
    if engine_of(remedy.unit) == PODMAN:
        changes.append(f"{short_name(STARTERS[PODMAN])} enabled")
    return ", ".join(changes)


def _form(definition: Definition) -> str:
    if definition.compose_service:
        return f"restart: {POLICY}"
    return f"--restart {POLICY}" if definition.is_of_command else f"restart_policy: {POLICY}"


def trial_tasks(remedy: Remedy) -> list[dict[str, Any]]:
    """Return the tasks that change the running containers. The next deployment may undo that."""
    engine = engine_of(remedy.unit)
    tasks: list[dict[str, Any]] = []
    for definition in remedy.definitions:
        command = {"argv": [engine, "update", f"--restart={POLICY}", definition.container]}
        task = {"name": "Change a restart policy", "become": True, "ansible.builtin.command": command}
        tasks.append(task | RETRIES)
    if engine == PODMAN:
        enabled = {"name": STARTERS[PODMAN], "enabled": True}
        tasks.append({"name": "Start containers at boot", "become": True, "ansible.builtin.systemd": enabled})
    return tasks


def definition_text(remedy: Remedy) -> str:
    """Return the file with the lines to add, in one YAML document for each container."""
    engine = engine_of(remedy.unit)
    text = "".join(_document(engine, definition) for definition in remedy.definitions)
    if engine == PODMAN:
        text += f"# Also enable {STARTERS[PODMAN]}, which starts such containers at boot.\n"
    return text


def _document(engine: str, definition: Definition) -> str:
    lines: dict[str, Any]
    if definition.compose_service:
        comment = "Set the last line for this service, in the Compose file or in its template."
        lines = {"services": {definition.compose_service: {"restart": POLICY}}}
    elif definition.is_of_command:
        comment = "Set the option --restart in the command that runs this container."
        lines = {"cmd": f"{engine} run --restart {POLICY} --name {definition.container}"}
    else:
        comment = f"Set the last line in the arguments of the {engine}_container task for this container."
        lines = {"name": definition.container, "restart_policy": POLICY}
    return f"---\n# {comment}\n{yaml.safe_dump(lines, sort_keys=False, width=1000)}"
