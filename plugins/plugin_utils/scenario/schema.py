# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The JSON Schema of scenario files, from the models and the parameters of the faults.

Editors use it to complete and check scenarios. The compiler checks what a schema cannot express, such as the
names of nodes.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.values import Parameter, parse_duration, schema_of
from ..inputs.hand_written import hand_written_schema
from .conditions import Condition, shared_keys
from .scenario import Scenario
from .short_forms import SHORT_FORMS
from .surprises import WHEN_EMPTY
from .workload import MIX_SCHEMA

Schema = dict[str, Any]
# Long parts that occur often.
SHARED = {"duration": schema_of(parse_duration), "mix": MIX_SCHEMA}


def scenario_schema() -> Schema:
    """Return the schema of a whole file."""
    schema = Scenario.model_json_schema(by_alias=True)
    definitions = schema["$defs"]
    own = Condition.model_json_schema(by_alias=True)["properties"]
    definitions |= {f"condition_{key}": own[key] for key in shared_keys() if key != "type"}
    definitions["Condition"] = {
        "anyOf": [{"$ref": f"#/$defs/{kind}"} for kind in [*fault_kinds(), *SHORT_FORMS]]
    }
    definitions |= {kind: _condition(kind) for kind in fault_kinds()}
    definitions |= {word: _specified(word, parameters) for word, (parameters, _) in SHORT_FORMS.items()}
    schema = _with_references(schema)
    schema["$defs"] |= SHARED
    schema = hand_written_schema(schema)
    return {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "A scenario of the Foundation Testbed",
        **{key: value for key, value in schema.items() if key not in ("title", "description")},
    }


def _with_references(schema: Any) -> Any:
    """Replace each shared part with a reference to it."""
    if isinstance(schema, list):
        return [_with_references(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    for name, part in SHARED.items():
        if part.items() <= schema.items():
            return {"$ref": f"#/$defs/{name}", **{key: schema[key] for key in schema if key not in part}}
    return {key: _with_references(each) for key, each in schema.items()}


def _condition(kind: str) -> Schema:
    parameters = fault_class(kind).parameters
    shared = {key: {"$ref": f"#/$defs/condition_{key}"} for key in shared_keys() if key != "type"}
    return {
        "type": "object",
        "required": ["type", "for", *_required(parameters)],
        "anyOf": [{"required": ["at"]}, {"required": ["after"]}],
        "additionalProperties": False,
        "properties": {"type": {"const": kind}, **shared, **_properties(parameters)},
    }


def _specified(word: str, parameters: Mapping[str, Parameter]) -> Schema:
    """Return the schema of a condition in short form."""
    inner = {
        "type": "object",
        "required": _required(parameters),
        "additionalProperties": False,
        "properties": _properties(parameters),
    }
    return {"type": "object", "required": [word], "additionalProperties": False, "properties": {word: inner}}


def _required(parameters: Mapping[str, Parameter]) -> list[str]:
    return [name for name, parameter in parameters.items() if parameter.required]


def _properties(parameters: Mapping[str, Parameter]) -> dict[str, Schema]:
    properties = {}
    for name, parameter in parameters.items():
        schema = schema_of(parameter.parse)
        schema = {"anyOf": [schema, {"type": "null"}]} if name in WHEN_EMPTY else schema
        properties[name] = {**schema, "description": parameter.about}
    return properties
