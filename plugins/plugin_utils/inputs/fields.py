# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Field types of scenario files, each with its validation and its JSON Schema."""

from __future__ import annotations

import contextlib
import math
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Annotated, Any

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    PlainSerializer,
    PlainValidator,
    WithJsonSchema,
)

from ...module_utils.mistake import Mistake
from ...module_utils.quantities import NUMBER_PATTERN, PERCENT_PATTERN, as_number, percent
from ...module_utils.values import (
    choice,
    parse_duration,
    parse_fault_duration,
    parse_instant,
    percentage,
    quoted,
    schema_of,
)
from ...module_utils.workload import all_workloads
from .forms import allows


class Strict(BaseModel):
    """A model that rejects unknown keys."""

    model_config = ConfigDict(extra="forbid", strict=True, allow_inf_nan=False)


def share(value: Any) -> Any:
    """Return a percentage such as '99.9%' as a ratio, and a number as `figure` does; raises ValueError."""
    ratio = percent(value, of=1)
    return figure(value if ratio is None else ratio)


def figure(value: Any) -> Any:
    """Return a finite number or None; raises ValueError for anything else."""
    value = as_number(value)
    with contextlib.suppress(OverflowError):
        if value is None or (isinstance(value, (int, float)) and _finite(value)):
            return value
    raise Mistake(given=quoted(value), allowed="a number")


def _finite(value: float) -> bool:
    return not isinstance(value, bool) and math.isfinite(value)


def scalar(value: Any) -> Any:
    """Return a string, finite number or boolean unchanged; raises ValueError for anything else."""
    if isinstance(value, (str, bool)):
        return value
    with contextlib.suppress(ValueError):
        if value is not None:
            return figure(value)
    raise Mistake(given=quoted(value), allowed="a string, a number, true or false")


def query(value: Any) -> Any:
    """Return a PromQL expression or None; raises ValueError. Prometheus checks the syntax later."""
    if value is None or (isinstance(value, str) and value.strip()):
        return value if value is None else value.strip()
    raise Mistake(given=quoted(value), allowed="a PromQL expression, as a non-empty string")


def given_keys(data: Mapping[str, Any], words: Iterable[str]) -> list[str]:
    """Return those of `words` that have a value in `data`."""
    return [word for word in words if data.get(word) is not None]


def one_of(model: Strict, words: tuple[str, ...], what: str = "") -> str:
    """Return the one key in `words` that has a value; raises ValueError if there is none or several."""
    given = given_keys(model.model_dump(by_alias=True), words)
    if len(given) != 1:
        raise Mistake(given=f"{' and '.join(given) or 'nothing'}{what}", allowed=f"one of {', '.join(words)}")
    return given[0]


AS_IT_IS = PlainSerializer(lambda value: value, return_type=Any)
"""Dumps a value by its own type, where a validator and not the annotation has chosen that."""

Duration = Annotated[float, BeforeValidator(parse_duration), WithJsonSchema(schema_of(parse_duration))]
FaultDuration = Annotated[
    float, BeforeValidator(parse_fault_duration), WithJsonSchema(schema_of(parse_fault_duration))
]
Instant = Annotated[float, BeforeValidator(parse_instant), WithJsonSchema(schema_of(parse_instant))]
Percentage = Annotated[float, BeforeValidator(percentage), WithJsonSchema(schema_of(percentage))]
Figure = Annotated[float | int | None, PlainValidator(figure), WithJsonSchema({"type": "number"})]
SHARE_SCHEMA = {
    "title": "ratio",
    "type": ["number", "string"],
    "minimum": 0,
    "maximum": 1,
    "pattern": f"{NUMBER_PATTERN}|{PERCENT_PATTERN}",
}
Share = Annotated[float | int | None, PlainValidator(share), WithJsonSchema(SHARE_SCHEMA)]
Scalar = Annotated[
    bool | int | float | str,
    PlainValidator(scalar),
    WithJsonSchema({"type": ["string", "number", "boolean"]}),
]
Query = Annotated[str | None, PlainValidator(query), WithJsonSchema({"type": "string", "minLength": 1})]


def short_name(system: str) -> str:
    """Return a system's name without that of its collection."""
    return system.rpartition(".")[2]


def among(names: Callable[[], Collection[str]]) -> AfterValidator:
    """Return a validator that allows some names, which are looked up only when it is used."""
    return AfterValidator(lambda given: choice(*names())(given))


WorkloadName = Annotated[
    str, among(all_workloads), WithJsonSchema({"title": "name", "enum": sorted(all_workloads())})
]


@allows("regular expression")
def _regular_expression(text: str) -> str:
    try:
        re.compile(text)
    except re.error as error:
        raise Mistake(given=quoted(text), allowed=f"a regular expression ({error})") from None
    return text


RegularExpression = Annotated[str, Field(min_length=1), AfterValidator(_regular_expression)]
