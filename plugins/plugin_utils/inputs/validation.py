# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn user input into a validated model, or into errors with file, key, given and allowed values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, TypeVar

from pydantic import BaseModel, ValidationError

from ...module_utils.values import not_allowed, quoted

Model = TypeVar("Model", bound=BaseModel)

# Allowed values by pydantic's error type; pydantic's own messages use Python's names.
_ALLOWED = {
    "model_type": "a mapping",
    "model_attributes_type": "a mapping",
    "dict_type": "a mapping",
    "list_type": "a list",
    "bool_type": "true or false",
    "int_type": "a whole number",
    "float_type": "a number",
    "string_type": "a string",
    "invalid_key": "keys that are strings",
    "finite_number": "a finite number",
}


class InputError(Exception):
    """The user's input is wrong; `problems` holds one line for each mistake."""

    def __init__(self, problems: Sequence[str]):
        self.problems = list(problems)
        super().__init__("\n".join(self.problems))


class Mistakes(ValueError):
    """Several mistakes in one value; `problems` holds one line for each, starting with its key."""

    def __init__(self, problems: Sequence[str]):
        self.problems = list(problems)
        super().__init__("; ".join(self.problems))


def reasons_of(error: ValueError) -> list[str]:
    """Return the problems in an error, one line for each."""
    return error.problems if isinstance(error, Mistakes) else [str(error)]


@dataclass(frozen=True)
class Source:
    """Where input comes from: its name, the known lines of its keys by path, and warnings about its text."""

    name: str
    lines: Mapping[str, int] = field(default_factory=dict)
    warnings: Sequence[str] = ()

    def located(self, problem: str) -> str:
        """Return a problem with its file name and line; a missing key is reported at its parent's line."""
        ends = [len(problem), *(match.start() for match in re.finditer(r": |[.\[]", problem))]
        numbers = (self.lines.get(problem[:end]) for end in sorted(ends, reverse=True))
        line = next((line for line in numbers if line is not None), self.lines.get(""))
        text = "".join(character if character.isprintable() else " " for character in problem)
        return f"{self.name}: {text}" if line is None else f"{self.name}:{line}: {text}"

    def refused(self, problems: Iterable[str]) -> InputError:
        """Return an InputError with these problems and their lines."""
        return InputError([self.located(problem) for problem in problems])


def parse_model(model: type[Model], data: object, source: str | Source) -> Model:
    """Validate plain data against a model; raises InputError with one line for each mistake."""
    where = source if isinstance(source, Source) else Source(source)
    if not isinstance(data, Mapping):
        raise where.refused([f"given {quoted(data)}; allowed: a mapping with {_field_names(model)}"])
    try:
        return model.model_validate(dict(data))
    except ValidationError as error:
        raise where.refused(problems_of(model, error)) from error


def problems_of(model: type[BaseModel], error: ValidationError) -> list[str]:
    """Return pydantic's errors as the testbed words them, one line for each mistake."""
    return [problem for detail in error.errors() for problem in _problems(model, detail)]


def _problems(model: type[BaseModel], detail: Any) -> list[str]:
    if detail["type"] == "value_error":
        key = key_text(detail["loc"])
        return [joined(key, problem) for problem in reasons_of(detail["ctx"]["error"])]
    return [joined(key_text(detail["loc"]), _message(model, detail))]


def _message(model: type[BaseModel], detail: Any) -> str:
    given, context, kind = detail["input"], detail.get("ctx", {}), detail["type"]
    if kind == "extra_forbidden":
        return f"unknown key; {not_allowed(detail['loc'][-1], _siblings(model, detail['loc']))}"
    if kind == "missing":
        return "is required but missing"
    if kind in ("literal_error", "enum"):
        expected = context.get("expected", "")
        return not_allowed(given, re.findall(r"'([^']*)'", expected) or [expected])
    if kind in _ALLOWED:
        return f"given {quoted(given)}; allowed: {_ALLOWED[kind]}"
    allowed = detail["msg"].removeprefix("Input should be ").removeprefix("a valid ")
    return f"given {quoted(given)}; allowed: {allowed[0].lower()}{allowed[1:]}"


def joined(key: str, message: str) -> str:
    """Append the keys at the start of a message to `key`: `a` and `b: message` become `a.b: message`."""
    while inner := re.match(r"([\w.\[\]-]+): ", message):
        key = f"{key}.{inner[1]}" if key else inner[1]
        message = message[inner.end() :]
    return f"{key}: {message}" if key else message


def no_effect(key: str, reason: str) -> str:
    """Return the warning about a key that is accepted but changes nothing."""
    return f"{key}: has no effect, as {reason}"


def key_text(loc: tuple[Any, ...]) -> str:
    """Return the path of a key as error messages write it, such as workload.clients[0].to."""
    text = "".join(f"[{part}]" if isinstance(part, int) else f".{word(part)}" for part in loc)
    return text.removesuffix(".[key]").removeprefix(".")


def word(part: object) -> str:
    """Return a key unchanged, or quoted if it is empty, long, not printable or not a string."""
    fits = isinstance(part, str) and part and part.isprintable() and len(part) <= 80
    return str(part) if fits else quoted(part)


def as_duration(seconds: float) -> str:
    """Return seconds as a user writes them, such as 70s or 0.5s."""
    return f"{seconds:.9f}".rstrip("0").rstrip(".") + "s"


def _field_names(model: type[BaseModel]) -> str:
    return ", ".join(field.alias or name for name, field in model.model_fields.items())


def _siblings(model: type[BaseModel], loc: tuple[int | str, ...]) -> list[str]:
    """Return the keys allowed where an unknown one was given, found by following `loc` through the model."""
    current: type[BaseModel] | None = model
    for part in loc[:-1]:
        if current is None or isinstance(part, int):
            continue
        by_name = {field.alias or name: field for name, field in current.model_fields.items()}
        if part in by_name:  # otherwise it is a key of a mapping
            current = _inner_model(by_name[part].annotation)
    if current is None:
        return []
    return [field.alias or name for name, field in current.model_fields.items()]


def _inner_model(annotation: Any) -> type[BaseModel] | None:
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        return annotation
    for argument in getattr(annotation, "__args__", ()):
        inner = _inner_model(argument)
        if inner is not None:
            return inner
    return None
