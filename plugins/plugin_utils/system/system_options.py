# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Options of a system: settings that a scenario can change, as variables of the system's role."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Annotated, Any, Literal

from pydantic import Field, ValidationInfo, field_validator, model_validator

from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.quantities import SECONDS
from ...module_utils.values import not_among, parse_duration, quoted, whole
from ..inputs.hand_written import HandWritten
from ..inputs.validation import key_text

# The words that YAML reads as a boolean.
TRUTH = {True: ("true", "yes", "on"), False: ("false", "no", "off")}


class AtLeast(HandWritten):
    """A lower bound for an option: `times` the value of another option."""

    times: Annotated[float, Field(gt=0)]
    """The factor for the value of the other option."""
    option: str
    """The name of the other option."""


class Option(HandWritten):
    """One option, and the role's variable that it sets. Durations are set in milliseconds.

    `default` is the role's own; `minimum` and `maximum` are in the variable's unit. An option of type `words`
    is given as allowed words separated by commas, and sets a list. One of type `word` sets one
    of them. Neither has a default.
    """

    about: str
    """What the option does."""
    variable: Annotated[str, Field(pattern=r"^[a-z][a-z0-9_]*$")]
    """The role's variable that it sets. With `compose`, `shop_mode` also sets `${SHOP_MODE}`."""
    type: Literal["duration", "number", "word", "words"]
    """`duration` sets milliseconds, `number` a whole number, `word` a text, and `words` a list."""
    default: int = 0
    """The value in the role's `defaults/main.yml`.
    Required for `duration` and `number`
    """
    minimum: int = 0
    """The lowest allowed value.
    Required for `duration` and `number`
    """
    maximum: int = 0
    """The highest allowed value.
    Required for `duration` and `number`
    """
    words: list[str] = Field(default=[])
    """The allowed values. For `words`, a scenario gives one or more, separated by commas.
    Required for `word` and `words`
    """
    at_least: AtLeast | None = None
    """Only for `duration` and `number`: a lower limit that depends on another option."""

    @field_validator("default", "minimum", "maximum", mode="before")
    @classmethod
    def _in_milliseconds(cls, value: Any, info: ValidationInfo) -> Any:
        seconds = SECONDS.read(value) if info.data.get("type") == "duration" else None
        return value if seconds is None else round(seconds * 1000, 6)

    @model_validator(mode="after")
    def _of_its_type(self) -> Option:
        bounds = ("default", "minimum", "maximum")
        needed, foreign = (
            (("words",), (*bounds, "at_least")) if self.type in ("word", "words") else (bounds, ("words",))
        )
        given = self.model_fields_set
        wrong = [Mistake(key, "is required but missing") for key in needed if key not in given]
        wrong += [
            Mistake(key, given=f"with type {self.type}", allowed=", ".join(needed))
            for key in foreign
            if key in given
        ]
        if wrong:
            raise Mistakes(wrong)
        return self

    def parse(self, given: object) -> int | str | list[str]:
        """Return the variable's value; raises ValueError with the allowed values."""
        if self.type == "words":
            return self._parse_words(given)
        if self.type == "word":
            return self._parse_word(given)
        if self.type == "number":
            return int(whole(self.minimum, self.maximum)(given))
        value = round(parse_duration(given) * 1000)
        if not self.minimum <= value <= self.maximum:
            raise Mistake(given=quoted(given), allowed=f"from {self.minimum} ms to {self.maximum} ms")
        return value

    def _parse_word(self, given: object) -> str:
        forms = TRUTH[given] if isinstance(given, bool) else (str(given).strip().lower(),)
        for word in (word for word in self.words if word.lower() in forms):
            return word
        raise not_among("", given, self.words)

    def _parse_words(self, given: object) -> list[str]:
        words = [each.strip() for each in given.split(",") if each.strip()] if isinstance(given, str) else []
        if not words or set(words) - set(self.words):
            raise Mistake(
                given=quoted(given), allowed=f"{', '.join(self.words)}, or several, separated by commas"
            )
        return sorted(set(words))


def role_variables(given: Mapping[str, Any], declared: Mapping[str, Option]) -> dict[str, Any]:
    """Return the role's variables, without wrong options (see `wrong_options`)."""
    variables = {}
    for name, value in given.items():
        try:
            variables[declared[name].variable] = declared[name].parse(value)
        except KeyError, ValueError:
            continue
    return variables


def wrong_options(given: Mapping[str, Any], declared: Mapping[str, Option]) -> Iterator[Mistake]:
    """Yield a mistake for each wrong option, with the option's name as its key."""
    for name, value in given.items():
        if name not in declared:
            yield not_among(key_text((name,)), name, declared)
            continue
        try:
            declared[name].parse(value)
        except ValueError as error:
            yield from mistakes_in(error, key_text((name,)))
    variables = role_variables(given, declared)
    values = {name: variables.get(option.variable, option.default) for name, option in declared.items()}
    for name, option in declared.items():
        bound = option.at_least
        if bound and values[name] < bound.times * values[bound.option]:
            unit = " ms" if option.type == "duration" else ""
            yield Mistake(
                key_text((name,)),
                given=f"{values[name]}{unit} together with {bound.option} of {values[bound.option]}{unit}",
                allowed=f"at least {bound.times:g} times that",
            )
