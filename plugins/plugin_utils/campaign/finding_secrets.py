# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Replace the secrets among a scenario's client options with variables. Pure."""

from __future__ import annotations

import copy
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from ...module_utils.load.client_variables import SECRET_PREFIX, is_variable
from ..inputs.hand_written import as_declared
from ..inputs.secrets import is_certain_secret, is_secret
from ..inputs.validation import key_text
from ..system.clients import TYPES

Keys = tuple[Any, ...]
_READY_MADE = {key for client in TYPES.values() for key in client.model_fields}
_TEXTS = ("user", "password", "database", "virtual_host", "headers", "environment")
"""The settings of ready-made clients in which a number means its text."""
_PLACEHOLDER = re.compile(r"(?<!\$)\$(key|flat_key|value|filler|token|[1-3])")


@dataclass
class Cleaned:
    """A scenario with variables, one line of advice for each secret, and whether any has stayed in it."""

    scenario: dict[str, Any]
    advice: list[str] = field(default_factory=list)
    has_secret: bool = False


def with_secret_variables(scenario: Mapping[str, Any], name: str, declared: Collection[str]) -> Cleaned:
    """Return the scenario of this name with variables; `declared` options are in `system.yml` anyway."""
    cleaned, variables = Cleaned(copy.deepcopy(dict(scenario))), dict[str, str]()
    for place, options in _client_options(cleaned.scenario):
        for keys, parent in list(_leaves(options, [key for key in options if key not in declared])):
            value, key = parent[keys[-1]], key_text(("workload", "clients", place, "options", *keys))
            own_name = _name_of(keys, parent)
            is_certain = is_certain_secret(own_name, value)
            if is_certain and _takes_variable(keys, value):
                if str(value) not in variables:
                    variables[str(value)] = variable = _free_name(name, keys, variables.values())
                    where = "in the inventory or with -e @FILE"
                    cleaned.advice.append(f"set {variable} to your scenario's {key}, {where}")
                parent[keys[-1]] = {"variable": variables[str(value)]}
            elif is_certain or (keys[0] != "tls" and is_secret(own_name, value)):
                cleaned.advice.append(
                    f"{key} may be one and is still in the file; check it before you commit"
                )
                cleaned.has_secret |= is_certain
    return cleaned


def _client_options(scenario: Mapping[str, Any]) -> Iterator[tuple[int, dict[Any, Any]]]:
    workload = scenario.get("workload")
    clients = as_declared(workload.get("clients"), list[Any]) if isinstance(workload, dict) else None
    for place, client in enumerate(clients if isinstance(clients, list) else ()):
        if isinstance(client, dict) and isinstance(client.get("options"), dict):
            yield place, client["options"]


def _leaves(parent: Any, entries: Iterable[Any], keys: Keys = ()) -> Iterator[tuple[Keys, Any]]:
    """Yield the keys of each text and number below some entries, with the mapping or list that holds it."""
    for key in entries:
        value = parent[key]
        if isinstance(value, (dict, list)) and not is_variable(value):
            yield from _leaves(value, value if isinstance(value, dict) else range(len(value)), (*keys, key))
        elif type(value) in (str, int, float) and value != "":
            yield (*keys, key), parent


def _name_of(keys: Keys, parent: Any) -> str:
    """Return what a value is called: its key, or in a command the word before it. A template has no name."""
    if _PLACEHOLDER.search(str(parent[keys[-1]])) and keys[0] in ("operations", "login"):
        return ""
    if isinstance(parent, list) and keys[-2] == "command":
        return str(parent[keys[-1] - 1]) if keys[-1] else ""
    return _last_name(keys)


def _last_name(keys: Keys) -> str:
    return next((key for key in reversed(keys) if isinstance(key, str)), "")


def _takes_variable(keys: Keys, value: Any) -> bool:
    """Whether a variable, which is always text, means the same as the value."""
    if keys[0] in _TEXTS:
        return True
    is_body = keys[:2] == ("login", "body") or (keys[0] == "operations" and keys[2:3] == ("body",))
    return isinstance(value, str) and (is_body or keys[0] == "tls" or keys[0] not in _READY_MADE)


def _free_name(scenario: str, keys: Keys, taken: Collection[str]) -> str:
    name = SECRET_PREFIX + re.sub(r"[^a-z0-9]+", "_", f"{scenario}_{_last_name(keys)}".lower())[:100].strip(
        "_"
    )
    names = (name, *(f"{name}_{number}" for number in range(2, len(taken) + 2)))
    return next(each for each in names if each not in taken)
