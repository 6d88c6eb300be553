# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Success criteria, steady state and abort conditions of a scenario."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator, Mapping
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field, PlainValidator, WithJsonSchema, model_validator

from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.quantities import as_number, percent
from ...module_utils.values import not_among, parse_duration, quoted, schema_of
from ..inputs.fields import SHARE_SCHEMA, Duration, Figure, Query, Share, figure, given_keys, one_of
from ..inputs.hand_written import HandWritten
from ..inputs.validation import parse_part
from ..judge.criteria import all_criteria
from .conditions import Answer

BOUNDS: Mapping[str, str] = {"at_most": "<=", "at_least": ">=", "below": "<", "above": ">"}
# Every system reports this state in addition to its own.
HEALTHY = "healthy"
NEWER_NAMES = ("longest_outage",)


class QueryCriterion(HandWritten):
    """A success criterion measured with PromQL: `promql` and one of the bounds."""

    promql: Query
    at_most: Figure = None
    at_least: Figure = None
    above: Figure = None
    below: Figure = None
    unit: str = ""

    @model_validator(mode="after")
    def _one_bound(self) -> QueryCriterion:
        one_of(self, ("promql",))
        one_of(self, tuple(BOUNDS))
        return self


def _criterion(value: object) -> float | str | QueryCriterion:
    """Return a threshold, or a criterion measured with PromQL."""
    if isinstance(value, Mapping):
        return parse_part(QueryCriterion, dict(value))
    allowed = "a number, a duration such as 15s, or a mapping with promql and one of " + ", ".join(BOUNDS)
    if isinstance(as_number(value), str):
        return str(value)
    with contextlib.suppress(ValueError):
        if value is not None:
            return float(figure(value))
    raise Mistake(given=quoted(value), allowed=allowed)


def _threshold_schema(unit: str) -> dict[str, Any]:
    if unit in ("s", "ms"):
        return {"anyOf": [{"type": "number"}, schema_of(parse_duration)]}
    return SHARE_SCHEMA if unit == "ratio" else {"type": "number"}


QUERY_SCHEMA = {
    "type": "object",
    "required": ["promql"],
    "properties": {
        "promql": {"type": "string", "minLength": 1, "description": "The expression to measure."},
        **{
            bound: {"type": "number", "description": f"Every value must be {bound.replace('_', ' ')} this."}
            for bound in BOUNDS
        },
        "unit": {"type": "string", "description": "The unit of the values, for the report."},
    },
    "additionalProperties": False,
    "oneOf": [{"required": [bound]} for bound in BOUNDS],
}
CRITERIA_SCHEMA = {
    "type": "object",
    "minProperties": 1,
    "title": "mapping",
    "properties": {
        name: {
            "description": f"{criterion.definition} ({criterion.unit}, {criterion.comparison})",
            **_threshold_schema(criterion.unit),
        }
        for name, criterion in all_criteria().items()
    },
    "additionalProperties": QUERY_SCHEMA,
}
Criterion = Annotated[float | str | QueryCriterion, PlainValidator(_criterion)]


def _checked(criteria: dict[str, Criterion]) -> dict[str, Criterion]:
    if problems := list(_criteria_problems(criteria)):
        raise Mistakes(problems)
    return criteria


Criteria = Annotated[
    dict[str, Criterion], Field(min_length=1), AfterValidator(_checked), WithJsonSchema(CRITERIA_SCHEMA)
]


def _criteria_problems(criteria: Mapping[str, float | str | QueryCriterion]) -> Iterator[Mistake]:
    """Yield unknown criteria, and thresholds that do not fit their criterion."""
    for name, given in criteria.items():
        if is_built_in(name, given):
            try:
                threshold(name, given)
            except ValueError as error:
                yield from mistakes_in(error, name)
        elif not isinstance(given, QueryCriterion):
            yield not_among(
                name, name, all_criteria(), advice="or any name, with a mapping of promql and a bound"
            )
        elif not name.isprintable() or not 0 < len(name) <= 60:
            yield Mistake(given=quoted(name), allowed="names of 1 to 60 printable characters")


def is_built_in(name: str, given: float | str | QueryCriterion) -> bool:
    """Return whether the testbed measures a criterion. A newer name may still be that of an expression."""
    return name in all_criteria() and not (name in NEWER_NAMES and isinstance(given, QueryCriterion))


def threshold(name: str, given: float | str | QueryCriterion) -> float:
    """Return a threshold in the criterion's unit; text is a duration or percentage. Raises ValueError."""
    unit = all_criteria()[name].unit
    if isinstance(given, QueryCriterion):
        raise Mistake(given="promql", allowed=f"a number ({unit}), as the testbed measures it itself")
    if not isinstance(given, str):
        return _ratio(given) if unit == "ratio" else float(given)
    if unit == "ratio" and (ratio := percent(given, of=1)) is not None:
        if ratio > 1:
            raise Mistake(given=repr(given), allowed="a ratio from 0 to 1, or up to 100%")
        return ratio
    if unit not in ("s", "ms"):
        raise Mistake(given=repr(given), allowed=f"a number ({unit})")
    return round(parse_duration(given) * (1000.0 if unit == "ms" else 1.0), 9)


def _ratio(given: float) -> float:
    """Return a ratio; raises ValueError outside 0 to 1, such as for a percentage."""
    if 0 <= given <= 1:
        return float(given)
    meant = f" (did you mean {given / 100:g}?)" if 1 < given <= 100 else ""
    raise Mistake(given=f"{given:g}", allowed=f"a ratio from 0 to 1{meant}")


def planned_criterion(name: str, given: float | str | QueryCriterion) -> dict[str, Any]:
    """Return a criterion in the plan's format."""
    if isinstance(given, QueryCriterion):
        bound = one_of(given, tuple(BOUNDS))
        limit = {"threshold": float(getattr(given, bound)), "comparison": BOUNDS[bound]}
        return {"name": name, **limit, "query": given.promql, "unit": given.unit}
    return {"name": name, "threshold": threshold(name, given), "comparison": all_criteria()[name].comparison}


class SteadyState(HandWritten):
    """A state that the system must be in before and after the run: one of its own, or a PromQL expression."""

    state: str | None = None
    """`healthy`, or one of the system's `states`.
    Required without `promql`
    """
    promql: Query = None
    """Instead of `state`: a [PromQL expression](criteria.md#promql-criteria)."""
    is_: Annotated[Answer, Field(alias="is")] = None
    """Only with `state`: it must have this value."""
    above: Figure = None
    """The value must be above this number."""
    below: Figure = None
    """The value must be below this number."""
    at_most: Figure = None
    """Only with `promql`: the highest allowed value."""
    at_least: Figure = None
    """Only with `promql`: the lowest allowed value."""
    nodes: Literal["any", "all"] | None = None
    """Only with `state`: whether it must hold on at least one node, or on all.
    Default: `all`
    """

    @model_validator(mode="after")
    def _one(self) -> SteadyState:
        one_of(self, ("state", "promql"))
        if self.promql is None:
            one_of(self, ("is", "above", "below"))
            wrong = given_keys(self.model_dump(), ("at_most", "at_least"))
        else:
            one_of(self, tuple(BOUNDS))
            wrong = given_keys(self.model_dump(by_alias=True), ("is", "nodes"))
        for key in wrong:
            if self.promql is None:
                raise Mistake(key, given="together with state", allowed="is, above, below")
            raise Mistake(key, given="together with promql", allowed=", ".join(BOUNDS))
        return self

    def planned(self) -> dict[str, Any]:
        """Return it in the plan's format."""
        given = self.model_dump(by_alias=True, exclude_none=True)
        return given if self.state is None else {"nodes": "all", **given}


class AbortBound(HandWritten):
    """A limit, and how long a measure must be beyond it before the run ends."""

    above: Figure = None
    """The run ends if the measure stays above this."""
    below: Figure = None
    """Instead of `above`: the run ends if the measure stays below this."""
    for_: Annotated[Duration, Field(alias="for")]
    """How long the measure must stay there."""

    @model_validator(mode="after")
    def _one_bound(self) -> AbortBound:
        one_of(self, ("above", "below"))
        return self


class ShareBound(AbortBound):
    """A limit of a ratio, and how long the ratio must be beyond it before the run ends."""

    above: Share = None
    below: Share = None


class AbortCondition(HandWritten):
    """A limit for one measure of the running system."""

    error_rate: ShareBound | None = None
    """The share of the operations that failed or got no answer, from 0 to 1 or as a percentage."""
    throughput: AbortBound | None = None
    """The answered operations per second."""
    unhealthy_nodes: AbortBound | None = None
    """The number of nodes that received requests and answered none."""

    @model_validator(mode="after")
    def _one(self) -> AbortCondition:
        measure = one_of(self, tuple(type(self).model_fields))
        if self.error_rate is not None:
            side = one_of(self.error_rate, ("above", "below"))
            try:
                _ratio(getattr(self.error_rate, side))
            except ValueError as error:
                raise Mistakes(mistakes_in(error, f"{measure}.{side}")) from None
        return self

    def planned(self) -> dict[str, Any]:
        """Return it in the plan's format."""
        measure = one_of(self, tuple(type(self).model_fields))
        bound: AbortBound = getattr(self, measure)
        side = one_of(bound, ("above", "below"))
        return {"measure": measure, side: getattr(bound, side), "for_s": bound.for_}
