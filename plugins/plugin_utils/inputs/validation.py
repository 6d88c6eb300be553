# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn user input into a validated model, or into errors with file, key, given and allowed values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from pydantic import BaseModel, ValidationError

from ...module_utils.logins_in_text import without_passwords
from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.values import not_among, quoted, unknown_key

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
    """The user's input is wrong. A plain text is a mistake without place or key, such as a line of advice."""

    def __init__(self, mistakes: Mistake | Iterable[Mistake | str]):
        items = [mistakes] if isinstance(mistakes, Mistake) else mistakes
        self.mistakes = [Mistake(reason=item) if isinstance(item, str) else item for item in items]
        super().__init__(self.mistakes)

    @property
    def problems(self) -> list[str]:
        """The sentence of each mistake."""
        return [str(mistake) for mistake in self.mistakes]

    def __str__(self) -> str:
        return "\n".join(self.problems)


@dataclass(frozen=True)
class Source:
    """Where input comes from: its name, the known lines of its keys by path, and warnings about its text."""

    name: str
    lines: Mapping[str, int] = field(default_factory=dict)
    warnings: Sequence[str] = ()

    def placed(self, mistake: Mistake) -> Mistake:
        """Return a mistake with its file name and line; a missing key is reported at its parent's line."""
        line = next((self.lines[key] for key in mistake.enclosing_keys() if key in self.lines), None)
        return replace(mistake, file=self.name, line=line)

    def located(self, mistake: Mistake) -> str:
        """Return the sentence of a mistake or a warning, with its file name and line."""
        return str(self.placed(mistake))

    def refused(self, mistakes: Mistake | Iterable[Mistake]) -> InputError:
        """Return an InputError with one or several mistakes, each with its file name and line."""
        if isinstance(mistakes, Mistake):
            return InputError(self.placed(mistakes))
        return InputError(map(self.placed, mistakes))


def parse_model[Model: BaseModel](
    model: type[Model], data: object, source: str | Source, context: object = None
) -> Model:
    """Validate plain data against a model; raises InputError. `context` is for its validators."""
    where = source if isinstance(source, Source) else Source(source)
    if not isinstance(data, Mapping):
        raise where.refused(Mistake(given=quoted(data), allowed=f"a mapping with {_field_names(model)}"))
    try:
        return model.model_validate(dict(data), context=context)
    except ValidationError as error:
        raise where.refused(problems_of(model, error)) from error


def parse_part[Model: BaseModel](model: type[Model], data: object) -> Model:
    """Validate a value for which a validator has chosen the model; raises Mistakes."""
    try:
        return model.model_validate(data)
    except ValidationError as error:
        raise Mistakes(problems_of(model, error)) from None


def problems_of(model: type[BaseModel], error: ValidationError) -> list[Mistake]:
    """Return pydantic's errors as the testbed words them."""
    return [mistake for detail in error.errors() for mistake in _mistakes(model, detail)]


def _mistakes(model: type[BaseModel], detail: Any) -> list[Mistake]:
    key = key_text(detail["loc"])
    given, context, kind = detail["input"], detail.get("ctx", {}), detail["type"]
    if kind == "value_error":
        return mistakes_in(context["error"], key)
    if kind == "extra_forbidden":
        return [unknown_key(key, detail["loc"][-1], _siblings(model, detail["loc"]))]
    if kind == "missing":
        return [Mistake(key, "is required but missing")]
    if kind in ("literal_error", "enum"):
        expected = context.get("expected", "")
        return [not_among(key, given, re.findall(r"'([^']*)'", expected) or [expected])]
    if kind in _ALLOWED:
        return [Mistake(key, given=quoted(given), allowed=_ALLOWED[kind])]
    allowed = detail["msg"].removeprefix("Input should be ").removeprefix("a valid ")
    return [Mistake(key, given=quoted(given), allowed=f"{allowed[0].lower()}{allowed[1:]}")]


def no_effect(key: str, reason: str) -> Mistake:
    """Return the warning about a key that is accepted but changes nothing."""
    return Mistake(key, f"has no effect, as {reason}")


def key_text(loc: tuple[Any, ...]) -> str:
    """Return the path of a key as error messages write it, such as workload.clients[0].to."""
    text = "".join(f"[{part}]" if isinstance(part, int) else f".{word(part)}" for part in loc)
    return text.removesuffix(".[key]").removeprefix(".")


def word(part: object) -> str:
    """Return a key unchanged, or quoted if it is empty, long, not printable or not a string."""
    fits = isinstance(part, str) and part and part.isprintable() and len(part) <= 80
    return without_passwords(str(part)) if fits else quoted(part)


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
