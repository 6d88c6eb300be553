# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The `configuration` of a Chaos Toolkit experiment, and its values in activities."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from contextlib import suppress
from string import Template
from typing import Any

from .words import Unmapped


def configured_values(configuration: Mapping[str, Any]) -> dict[str, Any]:
    """Return the values that the experiment itself contains; an environment variable has its default."""
    values = {}
    for name, value in configuration.items():
        if not isinstance(value, Mapping) or not {"type", "default"} & set(value):
            values[name] = value
        elif "default" in value:
            with suppress(ValueError):
                values[name] = _converted(value["default"], value.get("env_var_type"))
    return values


def _converted(default: Any, kind: object) -> Any:
    """Convert a default as `env_var_type` asks; numbers may stay text."""
    if kind == "bool":
        return str(default).lower() not in ("false", "0", "no")
    return json.loads(default) if kind == "json" and isinstance(default, str) else default


def filled(value: Any, values: Mapping[str, Any], where: str) -> Any:
    """Replace `${name}` and `$name` with their values; raises Unmapped if the former has none."""
    if isinstance(value, Mapping):
        return {key: filled(one, values, where) for key, one in value.items()}
    if isinstance(value, list):
        return [filled(one, values, where) for one in value]
    if not isinstance(value, str):
        return value
    for name in re.findall(r"\$\{(\w+)\}", value):
        if name not in values:
            raise Unmapped(where, f"${{{name}}} is not defined in the experiment")
        if value == f"${{{name}}}":
            return values[name]
    return Template(value).safe_substitute(values)
