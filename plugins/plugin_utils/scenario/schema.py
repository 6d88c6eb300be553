# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The JSON Schema of scenario files, from the models and the parameters of the faults.

Editors use it to complete and check scenarios. The compiler checks what a schema cannot express, such as the
names of nodes.
"""

from __future__ import annotations

from collections.abc import Mapping

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.values import Parameter, Schema, schema_of
from ..inputs.key_schema import editor_schema, key_schema, reference
from .conditions import shared_keys
from .scenario import Scenario
from .short_forms import SHORT_FORMS
from .surprises import WHEN_EMPTY
from .workload import MIX_SCHEMA


def scenario_schema() -> Schema:
    """Return the schema of a whole file."""
    schema = key_schema(Scenario)
    definitions = schema["$defs"]
    own = definitions["Condition"]["properties"]
    definitions |= {f"condition_{key}": own[key] for key in shared_keys() if key != "type"}
    definitions["Condition"] = {"anyOf": [reference(kind) for kind in [*fault_kinds(), *SHORT_FORMS]]}
    definitions |= {kind: _condition(kind) for kind in fault_kinds()}
    definitions |= {word: _specified(word, parameters) for word, (parameters, _) in SHORT_FORMS.items()}
    return editor_schema(schema, "A scenario of the Foundation Testbed", mix=MIX_SCHEMA)


def _condition(kind: str) -> Schema:
    parameters = fault_class(kind).parameters
    shared = {key: reference(f"condition_{key}") for key in shared_keys() if key != "type"}
    return {
        "type": "object",
        "required": ["type", "for", *_required(parameters)],
        "anyOf": [{"required": ["at"]}, {"required": ["after"]}],
        "additionalProperties": False,
        "properties": {"type": {"const": kind}, **shared, **_properties(parameters)},
    }


def _specified(word: str, parameters: Mapping[str, Parameter]) -> Schema:
    """Return the schema of a condition in short form."""
    properties = {word: parameter_keys(parameters)}
    return {"type": "object", "required": [word], "additionalProperties": False, "properties": properties}


def parameter_keys(parameters: Mapping[str, Parameter]) -> Schema:
    """Return the key schema of the parameters of a fault type or a short form."""
    return {
        "type": "object",
        "required": _required(parameters),
        "additionalProperties": False,
        "properties": _properties(parameters),
    }


def _required(parameters: Mapping[str, Parameter]) -> list[str]:
    return [name for name, parameter in parameters.items() if parameter.required]


def _properties(parameters: Mapping[str, Parameter]) -> dict[str, Schema]:
    properties = {}
    for name, parameter in parameters.items():
        schema = schema_of(parameter.parse)
        schema = {"anyOf": [schema, {"type": "null"}]} if name in WHEN_EMPTY else schema
        properties[name] = {**schema, "description": parameter.about}
        if parameter.default is not None:
            properties[name]["default"] = parameter.default
    return properties
