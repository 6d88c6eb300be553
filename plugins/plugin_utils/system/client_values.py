# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the Ansible variables that clients use. No message repeats a value."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from typing import Any

from ...module_utils.load.client_variables import VALUES, is_secret_variable
from ...module_utils.mistake import Mistake
from ..inputs.validation import InputError, word

NAMES = "testbed_client_variables"
"""The variable of a host with the names of all that its clients use."""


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
            if isinstance(value := variables[name], (str, int, float)):
                values[name] = str(value)
    return values


def required_values(names: Iterable[str], variables: Mapping[str, Any], host: str) -> dict[str, str]:
    """Return the text of each variable; raises InputError."""
    values = client_values(names, variables)
    if missing := sorted(set(names) - set(values)):
        allowed = "text from -e @FILE; in a lab, also from the inventory or its unlocked vault"
        raise InputError(
            [
                Mistake(
                    "system.yml", f"variable {word(name)}: given none that {host} can use", allowed=allowed
                )
                for name in missing
            ]
        )
    return values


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
