# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Log in to attached hosts as the user's Ansible does. Each command asks it, so no secret is stored."""

from __future__ import annotations

import base64
import json
import re
import shlex
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..cluster.twin import Repository
from ..inputs.printable import printable
from ..inputs.validation import InputError
from ..twin.inventory_errors import without_noise
from ..users_ansible import variables
from ..users_ansible.installation import UsersAnsible
from ..users_ansible.variables import PLAIN_RUN, link_variable_folders
from ..users_ansible.vault import (
    VaultPassword,
    ask_at_terminal,
    split_vault_arguments,
    unlock,
    vault_environment,
)

VARIABLES = {
    "host": "ansible_host",
    "port": "ansible_port",
    "remote_user": "ansible_user",
    "password": "ansible_password",
    "ssh_extra_args": "ansible_ssh_extra_args",
    "sftp_extra_args": "ansible_sftp_extra_args",
    "scp_extra_args": "ansible_scp_extra_args",
    "ssh_executable": "ansible_ssh_executable",
    "timeout": "ansible_ssh_timeout",
    "pipelining": "ansible_pipelining",
    "become_method": "ansible_become_method",
    "become_pass": "ansible_become_password",
    "become_exe": "ansible_become_exe",
    "become_flags": "ansible_become_flags",
}
CHECKS_KEYS = "-o StrictHostKeyChecking=yes"
# A host that reboots may not close its connections.
KEEPS_ALIVE = "-o ServerAliveInterval=5 -o ServerAliveCountMax=3"


@dataclass(frozen=True)
class Login:
    """What `login_probe` has written about one host."""

    name: str
    groups: Sequence[str]
    place: int
    transport: str
    options: Mapping[str, str] = field(repr=False)
    outputs: Sequence[str]
    ssh_words: Sequence[str] = ()
    """Arguments with which another user's ssh finds the same settings, keys and agent."""


@dataclass(frozen=True)
class UsersInventory:
    """The user's Ansible, with the arguments and the vault's passwords by which it reaches their hosts."""

    ansible: UsersAnsible
    sources: Sequence[str]
    other_arguments: Sequence[str]
    passwords: Sequence[VaultPassword]

    @classmethod
    def unlocked(cls, ansible: UsersAnsible, repository: Repository) -> UsersInventory:
        """Return a repository's inventory, once its vaults are open; raises InputError."""
        vaults, others = split_vault_arguments(repository.arguments, ansible.settings)
        return cls(ansible, repository.inventories, others, unlock(vaults, ansible, ask_at_terminal))

    @property
    def arguments(self) -> list[str]:
        """The arguments of `ansible-playbook`, without those for vaults."""
        return [*(f"--inventory={source}" for source in self.sources), *self.other_arguments]

    def values(self, names: Sequence[str]) -> dict[str, str]:
        """Return those of some variables that the inventory has; raises InputError."""
        with self.ansible.private_folder() as folder:
            playbook = variables.write_playbook(folder, folder, self.ansible.folder, names)
            environment = PLAIN_RUN | vault_environment(self.passwords, folder, folder)
            self.ansible.run([str(self.ansible.program), *self.arguments, str(playbook)], environment)
            answers = folder / variables.ANSWERS
            return variables.parse_answers(answers.read_text(encoding="utf-8") if answers.exists() else "")

    def logins(
        self, hosts: Sequence[str], commands: Sequence[tuple[str, bool]] = (), needs_all: bool = True
    ) -> dict[str, Login]:
        """Return the logins of some hosts or groups; each command may run as root. Raises InputError."""
        with self.ansible.private_folder() as folder:
            playbook = _write_probe(folder, self.ansible.folder, hosts, commands)
            environment = PLAIN_RUN | vault_environment(self.passwords, folder, folder)
            done = self.ansible.run([str(self.ansible.program), *self.arguments, str(playbook)], environment)
            texts = [file.read_text(encoding="utf-8") for file in folder.glob("*.login")]
        if done.returncode and (needs_all or not texts):
            errors = re.findall(r"^fatal: .*", done.stdout, re.MULTILINE)
            errors = errors or list(filter(str.strip, without_noise(done.stderr).splitlines()))
            shown = [printable(line, 500) for line in errors[-10:]]
            raise InputError([f"Your Ansible cannot log in to the hosts of {self.sources[0]}:", *shown])
        # Variables may start at `playbook_dir`.
        home = json.dumps(str(self.ansible.folder))[1:-1]
        logins = [Login(**json.loads(text.replace(str(folder), home))) for text in texts]
        return {login.name: login for login in sorted(logins, key=lambda login: login.place)}


def _write_probe(
    folder: Path, home: Path, hosts: Sequence[str], commands: Sequence[tuple[str, bool]]
) -> Path:
    """Write a playbook that has the variables of one in the user's `home`, and return its path."""
    link_variable_folders(folder, home)
    (folder / "action_plugins").mkdir()
    shutil.copyfile(Path(__file__).with_name("login_probe.py"), folder / "action_plugins/testbed_login.py")
    python = "{{ ansible_python_interpreter | default('') }}"
    task = {
        "testbed_login": {"folder": str(folder), "commands": commands, "python": python},
        "tags": "always",
    }
    play = {"hosts": hosts, "gather_facts": False, "become": True, "tasks": [task]}
    (folder / "logins.yml").write_text(json.dumps([play]), encoding="utf-8")
    return folder / "logins.yml"


def login_variables(login: Login, ansible: UsersAnsible, known_hosts: Path) -> dict[str, Any]:
    """Return the variables with which the testbed's Ansible makes the same login, from any folder. Pure.

    Unlike the user's Ansible, it always checks the host's key: ssh takes the first value of an option.
    """
    options = login.options
    home = Path(ansible.environment.get("HOME", "/root"))

    def absolute(path: str) -> str:
        return str(home / path[2:] if path.startswith("~/") else ansible.folder / path)

    words = list(login.ssh_words)  # first, as the last -F counts
    words += shlex.split(f"{options.get('ssh_args', '')} {options.get('ssh_common_args', '')}")
    for place in range(1, len(words)):
        if words[place - 1] in ("-F", "-i") and words[place] != "none":
            words[place] = absolute(words[place])
    files = (known_hosts, home / ".ssh/known_hosts", "/etc/ssh/ssh_known_hosts")
    words += ["-o", "GlobalKnownHostsFile=" + " ".join(f'"{file}"' for file in files)]
    variables = {VARIABLES[key]: value for key, value in options.items() if key in VARIABLES and value}
    variables["ansible_ssh_args"] = CHECKS_KEYS
    variables["ansible_ssh_common_args"] = f"{CHECKS_KEYS} {shlex.join(words)} {KEEPS_ALIVE}"
    if key := options.get("private_key_file"):
        variables["ansible_ssh_private_key_file"] = absolute(key)
    if not options["python"].startswith("auto"):
        variables["ansible_python_interpreter"] = options["python"]
    texts = {name: _as_text(value) for name, value in variables.items()}
    return {**texts, "ansible_become": options.get("remote_user") != "root"}


def _as_text(value: str) -> str:
    """Return a variable's value so that Ansible does not take a part of it for a template."""
    if not re.search(r"\{[{%#]|^#jinja2:", value):
        return value
    return f"{{{{ '{base64.b64encode(value.encode()).decode()}' | b64decode }}}}"
