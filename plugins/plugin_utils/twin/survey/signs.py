# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Recognise a kind of software by the names of modules, roles and programs. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import PurePath

from .hosts import Host
from .plays import Task

NOTHING = r"(?!)"
PROGRAM_KEYS = {
    **dict.fromkeys(("command", "shell", "raw"), ("line", "cmd", "argv")),
    **dict.fromkeys(("apt", "dnf", "yum", "pacman", "package", "pip", "snap"), ("name", "pkg")),
    **dict.fromkeys(("service", "systemd", "systemd_service"), ("name",)),
    "cron": ("job",),
    "docker_container": ("image",),
    "podman_container": ("image",),
}
"""The arguments in which each module names a program."""
REMOVING_STATES = ("absent", "removed", "stopped", "unmounted")


@dataclass(frozen=True)
class Signs:
    """Regular expressions for a kind of software. Roles and programs match as whole words."""

    modules: str = NOTHING
    roles: str = NOTHING
    programs: str = NOTHING
    """For commands, and for the names of packages and services."""
    mounts: str = NOTHING
    """For a whole argument of the module `mount`."""
    files: str = NOTHING
    """For the templates and files of the plays."""

    def users(self, hosts: Sequence[Host]) -> list[str]:
        """Return the roles, and the tasks and files outside roles, that use such software."""
        return list(dict.fromkeys(user for host in hosts for user in self._users_on(host)))

    def _users_on(self, host: Host) -> Iterator[str]:
        yield from (source_of(task) for task in host.tasks if self._fits(host, task))
        for play in host.plays:
            unread = [name for name, is_found in play.roles.items() if not is_found]
            yield from (f"role {name}" for name in unread if self._fits_role(name))
            for name in play.texts:
                if re.search(self.files, host.texts[name], re.MULTILINE):
                    yield source_of_file(host, name)

    def _fits(self, host: Host, task: Task) -> bool:
        module = task.short_module
        if task.is_handler or task.arguments.get("state") in REMOVING_STATES:
            return False
        if re.fullmatch(self.modules, module) or self._fits_role(task.role):
            return True
        if module == "mount":
            words = host.words_in(task, "src", "fstype", "opts")
            return bool(re.search(f"^({self.mounts})$", words, re.MULTILINE))
        return module in PROGRAM_KEYS and _has_word(self.programs, host.words_in(task, *PROGRAM_KEYS[module]))

    def _fits_role(self, name: str) -> bool:
        without_namespace = PurePath(name).name.rpartition(".")[2]
        return _has_word(self.roles, without_namespace.lower())


def source_of(task: Task) -> str:
    """Return a task's role for a message, or else its module and place."""
    return f"role {task.role}" if task.role else f"{task.short_module} in {task.place}"


def source_of_file(host: Host, name: str) -> str:
    """Return the role of a template or file for a message, or else its name."""
    folders = PurePath(name).parent.parts
    played = [role for play in host.plays for role in play.roles]
    roles = [role for role in played if role in folders or role.rpartition(".")[2] in folders]
    return f"role {roles[0]}" if roles else name


def _has_word(pattern: str, text: str) -> bool:
    return bool(re.search(f"(?<![a-z])({pattern})(?![a-z])", text))
