# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace the secrets among a scenario's client options with variables. Pure."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Iterator, Mapping
from typing import Any

from ...module_utils.load.client_variables import SECRET_PREFIX, is_variable
from ..cluster.clients import TYPES
from ..inputs.hand_written import as_declared
from ..inputs.secrets import is_secret
from ..inputs.validation import key_text

Keys = tuple[Any, ...]
_READY_MADE = {key for client in TYPES.values() for key in client.model_fields}
_TEXTS = ("user", "password", "database", "virtual_host", "headers", "environment")
"""The settings of ready-made clients that take a variable, besides `tls` and bodies."""
# An argument or a query parameter with a value, such as `--token=abc` or `?key=abc`.
_ASSIGNED = re.compile(r"([\w-]+)=[^$&]")


def with_secret_variables(
    scenario: Mapping[str, Any], name: str, declared: Collection[str]
) -> tuple[dict[str, Any], list[str]]:
    """Return the scenario of this name with variables, and one line of advice for each secret.

    Options that are `declared` stay, as `system.yml` lists their values anyway.
    """
    changed, advice, variables = copy.deepcopy(dict(scenario)), [], dict[str, str]()
    for place, options in _client_options(changed):
        for keys, parent in list(
            _leaves({key: options[key] for key in options if key not in declared}, options)
        ):
            value, key = parent[keys[-1]], key_text(("workload", "clients", place, "options", *keys))
            if _takes_variable(keys, value) and _is_secret(keys, value):
                if str(value) not in variables:
                    variables[str(value)] = variable = _free_name(name, keys, variables.values())
                    advice.append(
                        f"set {variable} to your scenario's {key}, in the inventory or with -e @FILE"
                    )
                parent[keys[-1]] = {"variable": variables[str(value)]}
            elif _may_hold_secret(keys, parent):
                advice.append(f"{key} may hold one, but cannot be a variable; check it before you commit")
    return changed, advice


def _client_options(scenario: Mapping[str, Any]) -> Iterator[tuple[int, dict[Any, Any]]]:
    workload = scenario.get("workload")
    clients = as_declared(workload.get("clients"), list[Any]) if isinstance(workload, dict) else None
    for place, client in enumerate(clients if isinstance(clients, list) else ()):
        if isinstance(client, dict) and isinstance(client.get("options"), dict):
            yield place, client["options"]


def _leaves(chosen: Any, parent: Any, keys: Keys = ()) -> Iterator[tuple[Keys, Any]]:
    """Yield the keys of each text and number below the chosen entries of `parent`, with its own parent."""
    for key in chosen if isinstance(chosen, dict) else range(len(chosen)):
        value = parent[key]
        if isinstance(value, (dict, list)) and not is_variable(value):
            yield from _leaves(value, value, (*keys, key))
        elif type(value) in (str, int, float) and value != "":
            yield (*keys, key), parent


def _takes_variable(keys: Keys, value: Any) -> bool:
    """Whether a variable, which is always text, means the same as the value."""
    if keys[0] in _TEXTS:
        return True
    if not isinstance(value, str):
        return False
    if keys[0] == "tls":
        return "PRIVATE KEY" in value  # a path is no secret
    if keys[0] == "operations":
        return keys[2:3] == ("body",) and "$" not in value
    return keys[:2] == ("login", "body") or keys[0] not in _READY_MADE


def _is_secret(keys: Keys, value: Any) -> bool:
    names = keys[3:] if keys[0] == "operations" else keys
    return is_secret(" ".join(map(str, names)), value)


def _may_hold_secret(keys: Keys, parent: Any) -> bool:
    """Whether a value that stays looks like a secret, assigns one, or follows a flag such as `--token`."""
    value = parent[keys[-1]]
    if not isinstance(value, str):
        return keys[0] not in ("operations", "queue_arguments") and _is_secret(keys, value)
    words = [str(parent[keys[-1] - 1])] if isinstance(parent, list) and keys[-1] else []
    flags = [word for word in (*words, *value.split()[:-1]) if word.startswith("-") and "=" not in word]
    return keys[0] != "tls" and is_secret(" ".join([*flags, *_ASSIGNED.findall(value)]), value)


def _free_name(scenario: str, keys: Keys, taken: Collection[str]) -> str:
    last = next(key for key in reversed(keys) if not isinstance(key, int) or key is keys[0])
    name = SECRET_PREFIX + re.sub(r"[^a-z0-9]+", "_", f"{scenario}_{last}".lower())[:100].strip("_")
    names = (name, *(f"{name}_{number}" for number in range(2, len(taken) + 2)))
    return next(each for each in names if each not in taken)
