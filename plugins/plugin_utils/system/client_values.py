# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the Ansible variables that clients use. No message repeats a value."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ...module_utils.linux.files import read_json
from ...module_utils.load.client_variables import VALUES, is_secret_variable
from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError, word

NAMES = "testbed_client_variables"
"""The variable of a host with the names of all that its clients use."""
KNOWN = "testbed_client_values"
"""The variable of a host with further values by name. They are in hex, so that none is a template."""
SITE_VALUES = "testbed_site_values"
"""The variable with the path of the values that a twin has read from the user's inventory."""

URL_LOADS = "testbed_url_loads"
"""The variable of a host with the system and the name of each load that it sends to a URL with variables."""


def as_known(values: Mapping[str, str]) -> dict[str, str]:
    """Return values in the form of the variable `KNOWN`."""
    return {name: value.encode(errors="surrogateescape").hex() for name, value in values.items()}


def client_names(variables: Mapping[str, Any]) -> list[str]:
    """Return the names of the variables that a host's clients get: those of systems, and of scenarios."""
    return [*(variables.get(NAMES) or ()), *filter(is_secret_variable, variables)]


def scenario_secrets(hosts: Iterable[Mapping[str, Any]]) -> set[str]:
    """Return the names of the variables for scenarios that are set for every host, and not empty."""
    by_host = (client_values(filter(is_secret_variable, each), each) for each in hosts)
    return set.intersection(*({name for name in values if values[name]} for values in by_host))


def client_values(names: Iterable[str], variables: Mapping[str, Any]) -> dict[str, str]:
    """Return the text of each variable that can be read."""
    values = {}
    for name in names:
        with contextlib.suppress(Exception):  # undefined, or encrypted with another password
            if isinstance(value := _look_up(name, variables), (str, int, float)):
                values[name] = str(value)
    return values


def _look_up(name: str, variables: Mapping[str, Any]) -> Any:
    """Return a variable, or a part of one; the testbed's own variables go before those of the user's site."""
    if name in variables:
        return variables[name]
    if name in variables.get(KNOWN, ()):
        return bytes.fromhex(variables[KNOWN][name]).decode(errors="surrogateescape")
    if re.split(r"[.\[]", name)[0] not in variables:
        return (read_json(Path(variables[SITE_VALUES])) or {})["values"][name]
    return part_of(name, variables)


def part_of(name: str, variables: Mapping[str, Any]) -> Any:
    """Return a variable or a part of one, such as `db_users[0].password`; raises LookupError or TypeError."""
    value: Any = variables
    for quoted_step, plain_step in re.findall(r"'([^']*)'|(\w+)", name):
        is_index = plain_step.isdigit() and not isinstance(value, Mapping)
        value = value[int(plain_step) if is_index else quoted_step or plain_step]
    return value


def required_values(names: Iterable[str], variables: Mapping[str, Any], host: str) -> dict[str, str]:
    """Return the text of each variable; raises InputError."""
    values = client_values(names, variables)
    if missing := sorted(set(names) - set(values)):
        allowed = "text from -e @FILE; in a lab, also from the inventory or its unlocked vault"
        if SITE_VALUES in variables:
            allowed = "text from your inventory, its group_vars or its vault, or from -e in twin.arguments"
        raise InputError(
            [
                Mistake(
                    "system.yml", f"variable {word(name)}: given none that {host} can use", allowed=allowed
                )
                for name in missing
            ]
        )
    return values


def missing_names(task_vars: Mapping[str, Any]) -> list[str]:
    """Return the variables that the clients of any host lack."""
    missing: set[str] = set()
    for host in _hosts(task_vars):
        variables = task_vars["hostvars"][host]
        names = variables.get(NAMES, ())
        missing |= set(names) - client_values(names, variables).keys()
    return sorted(missing)


def require_client_values(task_vars: Mapping[str, Any]) -> None:
    """Raise InputError if a host of the cluster lacks a variable of its clients."""
    for host in _hosts(task_vars):
        variables = task_vars["hostvars"][host]
        required_values(variables.get(NAMES, ()), variables, host)


def hide_client_values(task_vars: Mapping[str, Any]) -> None:
    """Keep the values of all hosts out of the log lines that this process shows."""
    for host in _hosts(task_vars):
        variables = task_vars["hostvars"][host]
        for name, value in client_values(client_names(variables), variables).items():
            if value not in VALUES.values():
                VALUES[f"{name} of {host}"] = value


def _hosts(task_vars: Mapping[str, Any]) -> list[str]:
    return [name for group in ("nodes", "observers") for name in task_vars.get("groups", {}).get(group, ())]
