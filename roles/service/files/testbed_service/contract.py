# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The contract of a service: checks requests and answers against its OpenAPI 3.1 description.

Only a part of OpenAPI is supported: parameters in path and query, one JSON body, answers by status and media
type, and references within the document.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from typing import Any, NamedTuple

from jsonschema import Draft202012Validator
from jsonschema.exceptions import ValidationError
from jsonschema.validators import extend

METHODS = ("get", "put", "post", "delete", "patch")
MOST_MISTAKES = 5
"""Maximum number of mistakes to report for one request."""


class Mistake(NamedTuple):
    """One mistake in a request: where it is, and what is wrong."""

    where: str
    what: str


class Invalid(Exception):
    """A request breaks the contract."""

    def __init__(self, mistakes: list[Mistake]) -> None:
        super().__init__("; ".join(f"{where}: {what}" for where, what in mistakes))
        self.mistakes = mistakes


@cache
def _matcher(pattern: str) -> Callable[[str], Any]:
    """Return a matcher that follows ECMA 262: `$` matches only the very end, not before a newline."""
    return re.compile(re.sub(r"(?<!\\)\$$", r"\\Z", pattern)).search


def _pattern(_validator: Any, pattern: str, instance: Any, _schema: Any) -> Iterator[ValidationError]:
    if isinstance(instance, str) and _matcher(pattern)(instance) is None:
        yield ValidationError(f"does not match {pattern}")


_Validator = extend(Draft202012Validator, {"pattern": _pattern})


@dataclass(frozen=True)
class Parameter:
    """One parameter of an operation."""

    name: str
    place: str
    required: bool
    default: Any
    read: Callable[[str], Any]
    validator: Any


@dataclass(frozen=True)
class Operation:
    """One operation of the description."""

    name: str
    method: str
    path: str
    parameters: tuple[Parameter, ...]
    body: Any
    answers: Mapping[str, Mapping[str, Any]]

    def arguments(self, path: Mapping[str, str], query: Mapping[str, list[str]]) -> dict[str, Any]:
        """Return the parameters, with the contract's types and defaults; raises Invalid."""
        given = {"path": {name: [value] for name, value in path.items()}, "query": query}
        names = {parameter.name for parameter in self.parameters if parameter.place == "query"}
        mistakes = [Mistake(f"query {name}", "is unknown") for name in query if name not in names]
        values: dict[str, Any] = {}
        for parameter in self.parameters:
            texts = given[parameter.place].get(parameter.name, [])
            where = f"{parameter.place} {parameter.name}"
            if not texts:
                values[parameter.name] = parameter.default
                mistakes += [Mistake(where, "is required")] if parameter.required else []
            elif len(texts) > 1:
                mistakes.append(Mistake(where, "is given more than once"))
            else:
                values[parameter.name] = parameter.read(texts[0])
                mistakes += _mistakes(parameter.validator, values[parameter.name], where)
        if mistakes:
            raise Invalid(mistakes[:MOST_MISTAKES])
        return values

    def check_body(self, body: Any) -> None:
        """Raise Invalid if a body breaks the contract."""
        mistakes = _mistakes(self.body, body, "body")
        if mistakes:
            raise Invalid(mistakes)

    def wrong_answer(self, status: int, media_type: str, body: Any) -> str:
        """Return what is wrong with an answer; empty if nothing is."""
        media = self.answers.get(str(status))
        if media is None:
            return f"{self.name}: status {status} is not described"
        if not media and body is None:
            return ""
        if media_type not in media:
            return f"{self.name}: {media_type} with status {status} is not described"
        mistakes = _mistakes(media[media_type], body, f"{self.name} {status}") if media[media_type] else []
        return "; ".join(f"{where}: {what}" for where, what in mistakes)


def _mistakes(validator: Any, value: Any, where: str) -> list[Mistake]:
    if _plainly_right(validator.schema, value):
        return []
    mistakes = []
    for error in validator.iter_errors(value):
        place = "".join(f"/{part}" for part in error.absolute_path)
        mistakes.append(Mistake(f"{where}{place}", error.message[:200]))
        if len(mistakes) == MOST_MISTAKES:
            break
    return mistakes


_ANNOTATIONS = frozenset({"default", "description"})


def _plainly_right(schema: Mapping[str, Any], value: Any) -> bool:
    """Accept most valid values at a tenth of the validator's cost; if False, the validator must decide."""
    kind = schema.get("type")
    if kind == "string" and type(value) is str:
        return all(
            key == "type"
            or key in _ANNOTATIONS
            or (key == "pattern" and _matcher(wanted)(value) is not None)
            or (key == "enum" and value in wanted)
            or (key == "minLength" and len(value) >= wanted)
            or (key == "maxLength" and len(value) <= wanted)
            for key, wanted in schema.items()
        )
    if kind in ("integer", "number") and type(value) is int:
        return bool(
            schema.keys() <= {"type", "minimum", "exclusiveMinimum", "maximum", *_ANNOTATIONS}
            and schema.get("minimum", value) <= value <= schema.get("maximum", value)
            and value > schema.get("exclusiveMinimum", -math.inf)
        )
    if kind == "object" and type(value) is dict and schema.get("additionalProperties") is False:
        if not schema.keys() <= {"type", "required", "additionalProperties", "properties", *_ANNOTATIONS}:
            return False
        properties = schema.get("properties", {})
        return all(name in value for name in schema.get("required", ())) and all(
            name in properties and _plainly_right(properties[name], each) for name, each in value.items()
        )
    return False


def merged(parts: Iterable[Mapping[str, Any]]) -> dict[str, Any]:
    """Merge partial descriptions; raises ValueError if two of them contradict each other."""
    whole: dict[str, Any] = {}
    for part in parts:
        for key, value in part.items():
            if isinstance(value, Mapping) and isinstance(whole.get(key, {}), Mapping):
                whole[key] = merged([whole.get(key, {}), value])
            elif key in whole and whole[key] != value:
                raise ValueError(f"{key} has two descriptions, {whole[key]!r} and {value!r}")
            else:
                whole[key] = value
    return whole


class Contract:
    """The operations of a description by name."""

    def __init__(self, document: Mapping[str, Any]) -> None:
        self.document = dict(document)
        whole = _resolved(document, document)
        self.operations = {
            operation.name: operation
            for path, item in whole["paths"].items()
            for method in METHODS
            if method in item
            for operation in [_operation(path, method, item[method], item.get("parameters", []))]
        }


def _operation(path: str, method: str, description: Mapping[str, Any], shared: list[Any]) -> Operation:
    body = description.get("requestBody")
    return Operation(
        name=description["operationId"],
        method=method.upper(),
        path=path,
        parameters=tuple(_parameter(each) for each in [*shared, *description.get("parameters", [])]),
        body=_Validator(body["content"]["application/json"]["schema"]) if body else None,
        answers={
            status: {
                media: _Validator(content["schema"]) if "schema" in content else None
                for media, content in answer.get("content", {}).items()
            }
            for status, answer in description["responses"].items()
        },
    )


def _parameter(description: Mapping[str, Any]) -> Parameter:
    schema = description["schema"]
    return Parameter(
        name=description["name"],
        place=description["in"],
        required=description.get("required", False),
        default=schema.get("default"),
        read=_READERS.get(schema.get("type", "string"), str),
        validator=_Validator(schema),
    )


def _integer(text: str) -> Any:
    return int(text) if re.fullmatch(r"-?[0-9]{1,18}", text) else text


def _number(text: str) -> Any:
    try:
        value = float(text)
    except ValueError:
        return text
    return value if math.isfinite(value) else text


_READERS: dict[str, Callable[[str], Any]] = {"integer": _integer, "number": _number, "string": str}


def _resolved(part: Any, document: Mapping[str, Any]) -> Any:
    """Return a part of the document with all references resolved."""
    if isinstance(part, list):
        return [_resolved(each, document) for each in part]
    if not isinstance(part, Mapping):
        return part
    if "$ref" not in part:
        return {key: _resolved(value, document) for key, value in part.items()}
    part_of: Any = document
    for step in part["$ref"].removeprefix("#/").split("/"):
        part_of = part_of[step]
    return _resolved(part_of, document)
