# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask the user's own Ansible for variables of their inventory or vault, with their templates resolved."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterable
from pathlib import Path

from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError

PLAYBOOK = "variables.yml"
ANSWERS = "variables.jsonl"
PLAIN_RUN = {
    "ANSIBLE_STDOUT_CALLBACK": "default",
    "ANSIBLE_CALLBACKS_ENABLED": "default",
    "ANSIBLE_STRATEGY": "linear",
    "ANSIBLE_INVENTORY_UNPARSED_FAILED": "true",
}
"""The environment of a playbook that only looks, and that the user's callbacks must not see."""


def link_variable_folders(folder: Path, home: Path) -> None:
    """Give a playbook in a folder the variables of one in the user's `home`."""
    for name in ("group_vars", "host_vars"):
        if (home / name).is_dir():
            (folder / name).symlink_to(home / name)


def write_playbook(
    folder: Path, seen_as: Path, home: Path, names: Iterable[str], hosts: Iterable[str] = ("all",)
) -> Path:
    """Write a playbook that looks up variables for some hosts, and return its path below `seen_as`."""
    link_variable_folders(folder, home)
    for name in ("collections", "lookup_plugins", "filter_plugins"):  # the variables' templates may need them
        if (home / name).is_dir():
            (folder / name).symlink_to(home / name)
    (folder / "action_plugins").mkdir()
    shutil.copyfile(
        Path(__file__).with_name("variable_probe.py"), folder / "action_plugins/testbed_variable.py"
    )
    tasks = [
        {
            "testbed_variable": {"file": str(seen_as / ANSWERS), "name": name, "value": f"{{{{ {name} }}}}"},
            "ignore_errors": True,  # a host need not have the variable
            "no_log": True,
            "tags": "always",
        }
        for name in names
    ]
    play = {"hosts": list(hosts), "gather_facts": False, "tasks": tasks}
    (folder / PLAYBOOK).write_text(json.dumps([play]), encoding="utf-8")
    return seen_as / PLAYBOOK


def parse_answers(text: str) -> dict[str, str]:
    """Return the values that the playbook has written; raises InputError if hosts disagree. Pure."""
    return agreed_values(map(json.loads, text.splitlines()))


def agreed_values(of_hosts: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Return each variable's value from those of all hosts; raises InputError if these disagree. Pure."""
    values: dict[str, str] = {}
    for name, value in of_hosts:
        if values.setdefault(name, value) != value:
            problem = f"variable {name}: given one that differs between hosts"
            raise InputError(Mistake("system.yml", problem, allowed="one value for all hosts that have it"))
    return values
