# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Models of files that people write by hand: a number may be text, and a list of one may be its item."""

from __future__ import annotations

import re
from functools import cache
from types import UnionType
from typing import Annotated, Any, Union, get_args, get_origin

from pydantic import BeforeValidator, PlainValidator, ValidationInfo, field_validator

from ...module_utils.quantities import NUMBER_PATTERN, as_number
from .fields import Strict

# Editors follow YAML 1.2, in which these are text.
BOOLEAN_WORDS = "^([Yy]es|YES|[Nn]o|NO|[Oo]n|ON|[Oo]ff|OFF)$"


class HandWritten(Strict):
    """A model that rejects unknown keys, but takes values as people type them."""

    @field_validator("*", mode="before")
    @classmethod
    def _as_typed(cls, value: Any, info: ValidationInfo) -> Any:
        return as_declared(value, _annotation(cls, str(info.field_name)))


@cache
def _annotation(model: type[HandWritten], field: str) -> Any:
    return model.model_fields[field].rebuild_annotation()


def as_declared(value: Any, annotation: Any) -> Any:
    """Return a value in the form of its type if its meaning is clear; else unchanged, for the error."""
    origin, arguments = get_origin(annotation), get_args(annotation)
    if origin is Annotated:
        parses_itself = any(isinstance(each, (BeforeValidator, PlainValidator)) for each in arguments)
        return (
            value
            if parses_itself and get_origin(arguments[0]) is not list
            else as_declared(value, arguments[0])
        )
    if origin in (Union, UnionType) and str not in arguments:
        for member in arguments:
            value = as_declared(value, member)
    elif origin is list and (isinstance(value, list) or _is_one(value, arguments[0])):
        return [as_declared(item, arguments[0]) for item in (value if isinstance(value, list) else [value])]
    elif origin is dict and isinstance(value, dict):
        return {key: as_declared(item, arguments[1]) for key, item in value.items()}
    elif annotation in (int, float):
        number = as_number(value)
        return (
            int(number) if annotation is int and isinstance(number, float) and number.is_integer() else number
        )
    return value


def _is_one(value: Any, item: Any) -> bool:
    """Whether a value is one item. Commas may separate several, and so may spaces between plain words."""
    if not isinstance(value, str):
        return value not in (None, {})
    return bool(value) and not re.search("," if get_origin(item) is Annotated else r"[,\s]", value)


def hand_written_schema(schema: Any) -> Any:
    """Return a JSON Schema that also allows the forms that `HandWritten` takes."""
    if isinstance(schema, list):
        return [hand_written_schema(each) for each in schema]
    if not isinstance(schema, dict):
        return schema
    schema = {key: hand_written_schema(each) for key, each in schema.items()}
    if schema.get("type") in ("number", "integer"):
        return {**schema, "type": [schema["type"], "string"], "pattern": NUMBER_PATTERN}
    if schema.get("type") in ("boolean", ["boolean"]):
        return {**schema, "type": ["boolean", "string"], "pattern": BOOLEAN_WORDS}
    if schema.get("type") == "array" and "items" in schema:
        about = {key: schema.pop(key) for key in ("title", "description", "default") if key in schema}
        return {**about, "anyOf": [schema, schema["items"]]}
    return schema
