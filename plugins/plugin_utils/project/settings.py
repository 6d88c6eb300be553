# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The settings of Ansible that the testbed relies on: section, key, environment variable and value."""

from __future__ import annotations

import configparser
import contextlib
import os
from itertools import groupby
from pathlib import Path

SETTINGS = (
    ("defaults", "forks", "ANSIBLE_FORKS", "50"),
    ("defaults", "inject_facts_as_vars", "ANSIBLE_INJECT_FACT_VARS", "false"),
    (
        "defaults",
        "callbacks_enabled",
        "ANSIBLE_CALLBACKS_ENABLED",
        "foundation.testbed.verdict, foundation.testbed.live",
    ),
    ("defaults", "interpreter_python", "ANSIBLE_PYTHON_INTERPRETER", "auto_silent"),
    ("connection", "pipelining", "ANSIBLE_PIPELINING", "true"),
    # Without a path, the checks of `verify` log in again for every command.
    ("ssh_connection", "control_path", "ANSIBLE_SSH_CONTROL_PATH", "%(directory)s/%%C"),
    ("inventory", "any_unparsed_is_failed", "ANSIBLE_INVENTORY_ANY_UNPARSED_IS_FAILED", "true"),
)
# These depend on the user's hosts, so a value in `ansible.cfg` holds.
USERS_KEYS = ("forks", "pipelining")
# Set in the environment by commands that need the hosts, but not their systems.
HOSTS_ONLY = "TESTBED_HOSTS_ONLY"


def default_environment() -> dict[str, str]:
    """Return the settings as environment variables, which Ansible prefers to its configuration file."""
    own = _configured_keys().intersection(USERS_KEYS)
    return {variable: value for _section, key, variable, value in SETTINGS if key not in own}


def _configured_keys() -> set[str]:
    """Return the keys in the first of the files in which Ansible looks for its configuration."""
    given = Path(os.environ.get("ANSIBLE_CONFIG", ".")).expanduser()
    files = (
        given,
        given / "ansible.cfg",
        "ansible.cfg",
        Path.home() / ".ansible.cfg",
        "/etc/ansible/ansible.cfg",
    )
    parser = configparser.ConfigParser()
    with contextlib.suppress(configparser.Error, ValueError):  # Ansible reports a damaged file
        next(filter(parser.read, files), None)
    return {key for section in parser.values() for key in section}


def ansible_cfg() -> str:
    """Return the settings as an `ansible.cfg`."""
    return "\n".join(
        f"[{section}]\n" + "".join(f"{key} = {value}\n" for _section, key, _variable, value in rows)
        for section, rows in groupby(SETTINGS, key=lambda row: row[0])
    )
