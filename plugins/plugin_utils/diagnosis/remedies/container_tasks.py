# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A container's new restart policy: the tasks that try it, and the lines for its definition. Pure."""

from __future__ import annotations

from typing import Any

import yaml

from ....module_utils.linux.engine_containers import DOCKER, PODMAN, STARTERS, engine_of
from ....module_utils.services import short_name
from ..diagnosis import NewPolicy

POLICIES = {DOCKER: "unless-stopped", PODMAN: "always"}
"""Podman starts no container with `unless-stopped` at boot."""


def policy_words(unit: str, policy: NewPolicy) -> str:
    """Return the change in the form in which the user has defined the container."""
    name = POLICIES[engine_of(unit)]
    if policy.compose_service:
        words = f"`restart: {name}` for the service {policy.compose_service}"
    elif policy.is_of_command:
        words = f"`--restart {name}` for the container {policy.container}"
    else:
        words = f"`restart_policy: {name}` for the container {policy.container}"
    return f"{words}, and {short_name(STARTERS[PODMAN])} enabled" if engine_of(unit) == PODMAN else words


def trial_tasks(unit: str, policy: NewPolicy) -> list[dict[str, Any]]:
    """Return the tasks that change the running container. The next deployment would undo that."""
    engine = engine_of(unit)
    command = [engine, "update", f"--restart={POLICIES[engine]}", policy.container]
    tasks: list[dict[str, Any]] = [
        {"name": "Change the restart policy", "become": True, "ansible.builtin.command": {"argv": command}}
    ]
    if engine == PODMAN:
        enabled = {"name": STARTERS[PODMAN], "enabled": True}
        tasks.append({"name": "Start containers at boot", "become": True, "ansible.builtin.systemd": enabled})
    return tasks


def definition_text(unit: str, policy: NewPolicy) -> str:
    """Return the file with the lines to add to the container's definition."""
    engine = engine_of(unit)
    name = POLICIES[engine]
    lines: dict[str, Any]
    if policy.compose_service:
        comment = "# Add the last line to this service, in the Compose file or in its template.\n"
        lines = {"services": {policy.compose_service: {"restart": name}}}
    elif policy.is_of_command:
        comment = "# Add the option --restart to the command that runs this container.\n"
        lines = {"cmd": f"{engine} run --restart {name} --name {policy.container}"}
    else:
        comment = f"# Add the last line to the arguments of the {engine}_container task for this container.\n"
        lines = {"name": policy.container, "restart_policy": name}
    if engine == PODMAN:
        comment += f"# Also enable {STARTERS[PODMAN]}, which starts such containers at boot.\n"
    return f"---\n{comment}{yaml.safe_dump(lines, sort_keys=False, width=1000)}"
