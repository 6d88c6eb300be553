# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The Ansible for a playbook on a cluster of the testbed's own inventory: the one that deploys its roles."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from .installation import PROGRAM, UsersAnsible

# The command line's options that say how to reach the hosts and to read their variables.
KEPT_OPTIONS = {
    "remote_user": "--user",
    "private_key_file": "--private-key",
    "ssh_common_args": "--ssh-common-args",
    "ssh_extra_args": "--ssh-extra-args",
    "connection_password_file": "--connection-password-file",
    "become_password_file": "--become-password-file",
    "vault_ids": "--vault-id",
    "vault_password_files": "--vault-password-file",
    "extra_vars": "--extra-vars",
}
# These undo settings that are meant for the testbed's own playbooks.
ENVIRONMENT = {
    "ANSIBLE_STDOUT_CALLBACK": "default",
    "ANSIBLE_CALLBACKS_ENABLED": "default",
    "ANSIBLE_INJECT_FACT_VARS": "true",
    "ANSIBLE_LOG_PATH": os.devnull,
}


def lab_ansible() -> UsersAnsible:
    """Return the Ansible that runs this process, in the project's folder."""
    running = Path(sys.argv[0]).absolute()
    program = running if running.name == PROGRAM else Path(sys.executable).with_name(PROGRAM)
    return UsersAnsible(program, Path.cwd(), {**os.environ, **ENVIRONMENT})


def lab_arguments(inventories: Sequence[str], options: Mapping[str, Any]) -> list[str]:
    """Return the arguments for a playbook, in which `hosts: all` means only the nodes. Pure."""
    arguments = [*(f"--inventory={source}" for source in inventories), "--limit=nodes,localhost"]
    for name, option in KEPT_OPTIONS.items():
        given = options.get(name) or ()
        values = [given] if isinstance(given, str) else given
        arguments += [f"{option}={value}" for value in values]
    return arguments
