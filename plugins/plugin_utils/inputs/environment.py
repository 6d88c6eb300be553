# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Keep the user's settings of Ansible, which are made for their site, apart from the testbed's own."""

from __future__ import annotations

import json
import os
from pathlib import Path

USERS_ENVIRONMENT = "TESTBED_USERS_ENVIRONMENT"
"""Set in the environment by commands for a twin: the user's own values of what they replace, as JSON."""
PLAYBOOK_VARIABLES = "TESTBED_PLAYBOOK_VARIABLES"
"""Set in the environment by `testbed run`: the values of its option -e, as JSON. No record has them."""
# Without a folder of playbooks, Ansible reads the `host_vars` of the current one: the original addresses.
# Nothing can be put into /proc. With a folder of the collection, Ansible warns of a default collection.
WITHOUT_USERS_FILES = {
    "ANSIBLE_CONFIG": str(Path(__file__).with_name("no_settings.cfg")),
    "ANSIBLE_PLAYBOOK_DIR": "/proc",
}


def users_environment() -> dict[str, str]:
    """Return the environment in which the user has started the command for a twin."""
    if USERS_ENVIRONMENT not in os.environ:
        return dict(os.environ)
    others = {name: value for name, value in os.environ.items() if not is_setting(name)}
    settings: dict[str, str] = json.loads(others.pop(USERS_ENVIRONMENT))
    return others | settings


def playbook_variables() -> list[str]:
    """Return the arguments that give a run's playbooks the variables of the command line."""
    return [f"--extra-vars={given}" for given in json.loads(os.environ.get(PLAYBOOK_VARIABLES, "[]"))]


def is_setting(variable: str) -> bool:
    """Return whether an environment variable is one of Ansible's."""
    return variable.startswith(("ANSIBLE_", "_ANSIBLE_"))
