# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The user's own installation of Ansible, with the environment that it has at home."""

from __future__ import annotations

import ast
import contextlib
import os
import pwd
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from ...module_utils.mistake import Mistake
from ...module_utils.values import quoted
from ..inputs.environment import users_environment
from ..inputs.validation import InputError

PROGRAM = "ansible-playbook"
PROJECT_ENVIRONMENTS = (".venv/bin", "venv/bin")
TIMEOUT_S = 300
DEFAULT_CALLBACK_FOLDERS = ("~/.ansible/plugins/callback", "/usr/share/ansible/plugins/callback")
DEFAULT_INVENTORY_PLUGINS = ("host_list", "script", "auto", "yaml", "ini", "toml")
# Outside the seal, Ansible must leave no log, cache or compiled code among the user's files.
WRITES_NOTHING = {
    "ANSIBLE_LOG_PATH": os.devnull,
    "ANSIBLE_CACHE_PLUGIN": "memory",
    "ANSIBLE_INVENTORY_CACHE": "false",
    "ANSIBLE_NOCOLOR": "true",
    "ANSIBLE_FORCE_COLOR": "false",
    "PYTHONDONTWRITEBYTECODE": "1",
}
_REMOVE_AT_END_OF_INPUT = 'read -r _; command -p rm -rf -- "$1"'
_SETTING = re.compile(r"^([A-Z_]+)\(.*?\) = (.*)$", re.MULTILINE)


class AnsibleFailed(InputError):
    """A program of the user's Ansible has failed; `last_lines` are the end of its own error output."""

    def __init__(self, program: str, folder: Path, last_lines: Sequence[str]):
        super().__init__([f"{program} failed in {folder}:", *last_lines])
        self.last_lines = last_lines


@dataclass(frozen=True)
class Streams:
    """The input and the error output of a command, as `subprocess` takes them."""

    stdin: int | None = subprocess.DEVNULL
    stderr: int | None = subprocess.PIPE
    is_own_terminal: bool = False
    """Whether `stdin` becomes the command's controlling terminal, which it can open as /dev/tty."""


@dataclass(frozen=True)
class UsersAnsible:
    """An `ansible-playbook` with the programs beside it, as the user runs them in `folder`.

    Under sudo, `owner` is the user who owns the folder. Whatever runs outside the seal runs as that user,
    because scripts for an inventory or a vault need their keys and agents.
    """

    program: Path
    folder: Path
    environment: Mapping[str, str]
    owner: pwd.struct_passwd | None = None

    @cached_property
    def version(self) -> str:
        """The version of Ansible, such as 2.14.3; raises InputError if the program does not work."""
        first_line = self.output([str(self.program), "--version"]).partition("\n")[0]
        number = re.search(r"\d+(\.\w+)+", first_line)
        return number[0] if number else first_line

    @cached_property
    def settings(self) -> dict[str, Any]:
        """The settings that differ from Ansible's defaults, by their names in `ansible-config dump`."""
        return parse_settings(self.output([self.beside("ansible-config"), "dump", "--only-changed"]))

    @property
    def callback_folders(self) -> list[str]:
        """The folders in which this Ansible looks for callback plugins."""
        return list(self.settings.get("DEFAULT_CALLBACK_PLUGIN_PATH", DEFAULT_CALLBACK_FOLDERS))

    def with_inventory_plugin(self, name: str, folder: Path) -> dict[str, str]:
        """Return the variables by which this Ansible tries a further inventory plugin before its own."""
        folders = self.settings.get("DEFAULT_INVENTORY_PLUGIN_PATH")
        if folders is None:
            home = self.settings.get("ANSIBLE_HOME", "~/.ansible")
            folders = [f"{home}/plugins/inventory", "/usr/share/ansible/plugins/inventory"]
        enabled = self.settings.get("INVENTORY_ENABLED", DEFAULT_INVENTORY_PLUGINS)
        return {
            "ANSIBLE_INVENTORY_PLUGINS": os.pathsep.join([str(folder), *folders]),
            "ANSIBLE_INVENTORY_ENABLED": ",".join([name, *enabled]),
        }

    def beside(self, name: str) -> str:
        """Return the path of another program of this installation, such as ansible-inventory."""
        return str(self.program.with_name(name))

    def output(self, command: Sequence[str], environment: Mapping[str, str] | None = None) -> str:
        """Run a command that must succeed, and return its output; raises InputError."""
        done = self.run(command, environment)
        if done.returncode:
            raise self.failure(command[0], done)
        return done.stdout

    def failure(self, program: str, done: subprocess.CompletedProcess[str]) -> AnsibleFailed:
        """Return the error for a program that has failed, with the end of its own error output."""
        reason = (done.stderr or "").strip() or f"exit status {done.returncode}"
        return AnsibleFailed(Path(program).name, self.folder, reason.splitlines()[-20:])

    def run(
        self,
        command: Sequence[str],
        environment: Mapping[str, str] | None = None,
        streams: Streams | None = None,
    ) -> subprocess.CompletedProcess[str]:
        """Run a command in the user's folder, outside the seal; raises InputError if it gives no result."""
        name = Path(command[0]).name
        streams = streams or Streams()
        with self.private_folder() as temporary:
            own = {"ANSIBLE_LOCAL_TEMP": str(temporary), **WRITES_NOTHING, **(environment or {})}
            try:
                return subprocess.run(
                    ["setsid", "--ctty", *command] if streams.is_own_terminal else command,
                    cwd=self.folder,
                    env={**self.environment, **own},
                    stdin=streams.stdin,
                    stdout=subprocess.PIPE,
                    stderr=streams.stderr,
                    errors="surrogateescape",
                    timeout=TIMEOUT_S,
                    check=False,
                    **self.identity(),
                )
            except OSError as error:
                raise InputError([f"{command[0]} cannot be run: {error.strerror}"]) from None
            except subprocess.TimeoutExpired:
                raise InputError([f"{name} did not finish within {TIMEOUT_S} s"]) from None

    @contextlib.contextmanager
    def private_folder(self) -> Iterator[Path]:
        """Yield a temporary folder that only the commands of `output` can use; in memory, if possible.

        It may get a vault's password, so it also goes if this process is killed.
        """
        memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
        folder = tempfile.mkdtemp(prefix="testbed-", dir=memory)
        with subprocess.Popen(
            ["/bin/sh", "-c", _REMOVE_AT_END_OF_INPUT, "remove", folder],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        ):
            if self.owner:
                os.chown(folder, self.owner.pw_uid, self.owner.pw_gid)
            yield Path(folder)

    def identity(self) -> dict[str, Any]:
        """Return the arguments with which `subprocess` runs a command as the `owner`."""
        if self.owner is None:
            return {}
        groups = os.getgrouplist(self.owner.pw_name, self.owner.pw_gid)
        return {"user": self.owner.pw_uid, "group": self.owner.pw_gid, "extra_groups": groups}


def parse_settings(dump: str) -> dict[str, Any]:
    """Return the settings in the output of `ansible-config dump`, in the form that all versions have."""
    settings = {}
    for name, value in _SETTING.findall(dump):
        is_literal = value.startswith("[") or value in ("True", "False")
        try:
            settings[name] = ast.literal_eval(value) if is_literal else value
        except SyntaxError, ValueError:
            settings[name] = value
    return settings


def find_ansible(folder: Path, given: str | None = None, key: str = "twin") -> UsersAnsible:
    """Return the `given` ansible-playbook, or else the user's, or else the testbed's; raises InputError."""
    if not folder.is_dir():
        raise InputError(
            Mistake(f"{key}.folder", given=str(folder), allowed="the folder in which you run Ansible")
        )
    owner = _owner_under_sudo(folder)
    environment = users_environment()
    if owner:
        environment |= {"HOME": owner.pw_dir, "USER": owner.pw_name, "LOGNAME": owner.pw_name}
    home = Path(environment.get("HOME", "/root"))

    def installation(program: Path) -> UsersAnsible:
        path = os.pathsep.join([str(program.parent), environment.get("PATH", os.defpath)])
        return UsersAnsible(program, folder, {**environment, "PATH": path, "PWD": str(folder)}, owner)

    if given:
        program = home / given[2:] if given.startswith("~/") else folder / given
        if not (program.is_file() and os.access(program, os.X_OK)):
            raise InputError(
                Mistake(f"{key}.ansible_playbook", given=quoted(given), allowed=f"the path of {PROGRAM}")
            )
        return installation(program)
    ours = Path(sys.executable).with_name(PROGRAM)
    for program in _candidates(folder, home, environment.get("PATH", os.defpath)):
        if program != ours and os.access(program, os.X_OK):
            ansible = installation(program)
            with contextlib.suppress(InputError):  # such as a shim of pyenv for another Python
                if ansible.version:
                    return ansible
    return installation(ours)


def _candidates(folder: Path, home: Path, path: str) -> Iterator[Path]:
    """Yield where the user's ansible-playbook may be; sudo takes their own folders out of `path`."""
    folders = [
        *(folder / name for name in PROJECT_ENVIRONMENTS),
        *(Path(name).absolute() for name in path.split(os.pathsep) if name),
        home / ".local/bin",
    ]
    return (place / PROGRAM for place in dict.fromkeys(folders))


def _owner_under_sudo(folder: Path) -> pwd.struct_passwd | None:
    """Return the user who has called sudo, if the folder is theirs."""
    uid = folder.stat().st_uid
    if os.geteuid() != 0 or uid == 0 or os.environ.get("SUDO_UID") != str(uid):
        return None
    try:
        return pwd.getpwuid(uid)
    except KeyError:
        return None
