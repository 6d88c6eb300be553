# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ansible variables in a client's settings. Plans hold only their names; each host keeps its own values."""

from __future__ import annotations

import json
from collections import deque
from collections.abc import Mapping
from typing import Any, Callable
from urllib.parse import quote

from ..linux.files import read_json, write_json
from ..logins_in_text import HIDDEN as HIDDEN
from ..paths import CLIENT_VARIABLES
from .client_settings import PROGRAM

AS_WRITTEN = ("operations", "queue_arguments")
"""Settings in which `{variable: NAME}` is data for the server."""
BY_NAME = ("headers", "environment")
"""Settings that may have an entry called `variable`."""
SECRET_PREFIX = "testbed_secret_"
"""The start of the variables that a scenario can use without `system.yml`, also in operations."""
SHORTEST_SECRET = 4
"""A shorter value would be found in any text, and so be given away by hiding it."""

VALUES: dict[str, str] = {}
"""The variables that this process has read, or was given on the controller."""
TOKENS: deque[str] = deque(maxlen=100)
"""The latest tokens of logins, which are hidden too."""


def is_variable(value: Any) -> bool:
    """Whether a setting names a variable."""
    return isinstance(value, dict) and list(value) == ["variable"] and isinstance(value["variable"], str)


def is_secret_variable(name: object) -> bool:
    """Whether a variable is one that any scenario can use."""
    return str(name).startswith(SECRET_PREFIX)


def variable(name: str) -> str:
    """Return this host's value of a variable; raises LookupError."""
    if name not in VALUES:
        VALUES.update(read_json(CLIENT_VARIABLES) or {})
    if name not in VALUES:
        raise LookupError(f"this host has no value of the variable {name}; see client_variables")
    return VALUES[name]


def with_values(settings: Mapping[str, Any], value_of: Callable[[str], Any] = variable) -> dict[str, Any]:
    """Return a client's settings with the value of each variable."""

    def filled(value: Any, may_be_one: bool = True) -> Any:
        if may_be_one and is_variable(value):
            return value_of(value["variable"])
        if isinstance(value, dict):
            return {name: filled(item) for name, item in value.items()}
        return [filled(item) for item in value] if isinstance(value, list) else value

    return {
        key: with_secrets(each, value_of) if key in AS_WRITTEN else filled(each, key not in BY_NAME)
        for key, each in settings.items()
    }


def with_secrets(data: Any, value_of: Callable[[str], Any] = variable) -> Any:
    """Return any data with the value of each variable that starts with `SECRET_PREFIX`."""
    if is_variable(data) and is_secret_variable(data["variable"]):
        return value_of(data["variable"])
    if isinstance(data, dict):
        return {name: with_secrets(item, value_of) for name, item in data.items()}
    return [with_secrets(item, value_of) for item in data] if isinstance(data, list) else data


def without_values(text: str) -> str:
    """Return an error message without the values of variables, which a server or a driver may repeat."""
    for value in sorted((each.strip() for each in (*VALUES.values(), *TOKENS)), key=len, reverse=True):
        if len(value) >= SHORTEST_SECRET and value not in PROGRAM:
            for form in (value, json.dumps(value)[1:-1], repr(value)[1:-1], quote(value, safe="")):
                text = text.replace(form, HIDDEN)
    return text


def store(values: Mapping[str, str]) -> None:
    """Keep the values on this host, also over a power cut."""
    if read_json(CLIENT_VARIABLES) != values:
        CLIENT_VARIABLES.parent.mkdir(mode=0o700, exist_ok=True)
        write_json(CLIENT_VARIABLES, values, durable=True)
