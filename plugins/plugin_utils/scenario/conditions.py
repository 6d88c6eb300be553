# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Conditions of a scenario: which fault happens, on which nodes, when and for how long.

The model here has the keys that all fault types share. The parameters of each type are in its own file
(`module_utils/faults`).
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Annotated, Any, Literal

from pydantic import (
    BeforeValidator,
    Field,
    ModelWrapValidatorHandler,
    PlainValidator,
    PrivateAttr,
    ValidationError,
    WithJsonSchema,
    model_validator,
)

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import Fault, fault_class, fault_id, fault_kinds
from ...module_utils.mistake import Mistake, Mistakes, mistakes_in, mistakes_of_fault
from ...module_utils.values import (
    not_among,
    parse_duration,
    parse_parameters,
    quoted,
    schema_of,
    unknown_key,
)
from ..inputs.fields import Duration, FaultDuration, Figure, Instant, Percentage, given_keys, scalar
from ..inputs.hand_written import HandWritten
from ..inputs.validation import as_duration, problems_of, word
from .selection import NodesField, Selection
from .short_forms import SHORT_FORMS, required

FaultClass = type[Fault]


def answer(value: Any) -> Any:
    """Return the value of a system's state, or None; raises ValueError if it is not a scalar."""
    return None if value is None else scalar(value)


def _true(value: Any) -> Any:
    if value is None or value is True:
        return value
    raise Mistake(given=quoted(value), allowed="true")


Answer = Annotated[
    bool | int | float | str | None,
    PlainValidator(answer),
    WithJsonSchema({"type": ["string", "number", "boolean"]}),
]


class StateCondition(HandWritten):
    """A state of a node's own system: `state` and one of `is`, `above`, `below`, `changed`."""

    state: str
    """One of the system's `states`, such as `leader`."""
    is_: Annotated[Answer, Field(alias="is")] = None
    """The state has this value."""
    above: Figure = None
    """The state is above this number."""
    below: Figure = None
    """The state is below this number."""
    changed: Annotated[Literal[True] | None, PlainValidator(_true), WithJsonSchema({"const": True})] = None
    """The state has changed."""

    @model_validator(mode="after")
    def _one(self) -> StateCondition:
        given = list(self.model_dump(by_alias=True, exclude_none=True, exclude={"state"}))
        if len(given) != 1:
            raise Mistake(given=" and ".join(given) or "nothing", allowed="one of is, above, below, changed")
        return self


@dataclass(frozen=True)
class Every:
    """Repetitions every `interval` seconds, each up to `jitter` seconds earlier or later."""

    interval: float
    jitter: float = 0.0


def _every(value: object) -> Every | None:
    if value is None or isinstance(value, str):
        return None if value is None else Every(parse_duration(value))
    if not isinstance(value, Mapping):
        raise Mistake(given=quoted(value), allowed="a duration, or a mapping of interval, jitter")
    keys = ("interval", "jitter")
    problems = [unknown_key(word(key), key, keys) for key in value if key not in keys]
    values = {}
    for key in keys:
        try:
            if key in value:
                values[key] = parse_duration(value[key])
        except ValueError as error:
            problems += mistakes_in(error, key)
    if "interval" not in value:
        problems.append(Mistake("interval", "is required but missing"))
    if not problems and "jitter" in values and values["jitter"] >= values["interval"] / 2:
        half = as_duration(values["interval"] / 2)
        problems.append(
            Mistake("jitter", given=quoted(value["jitter"]), allowed=f"less than half of interval, {half}")
        )
    if problems:
        raise Mistakes(problems)
    return Every(**values)


REPETITION_SCHEMA = {
    "type": "object",
    "required": ["interval"],
    "additionalProperties": False,
    "properties": {
        "interval": {**schema_of(parse_duration), "description": "The time between two starts."},
        "jitter": {
            **schema_of(parse_duration),
            "description": "Moves each start earlier or later by up to this; less than half of `interval`.",
        },
    },
}
EVERY_SCHEMA = {"anyOf": [schema_of(parse_duration), REPETITION_SCHEMA]}


@dataclass(frozen=True)
class Broken:
    """Placeholder for a condition in short form that could not be translated."""

    mistakes: tuple[Mistake, ...]


def _no_kind(given: object) -> Mistake:
    """Return the error for an unknown fault type, or for a short form that is used as one."""
    kinds = ", ".join(fault_kinds())
    if isinstance(given, str) and given in SHORT_FORMS:
        parameters = ", ".join(f"{key}: ..." for key in required(given))
        advice = f"or, without type, {{{given}: {{{parameters}}}}}"
        return Mistake("type", given=f"{given!r}, a short form", allowed=kinds, advice=advice)
    if given is None:
        return Mistake("type", given="nothing", allowed=kinds)
    return not_among("type", given, fault_kinds())


class Condition(HandWritten):
    """One condition. The parameters of its fault type are checked with it, and are then in `params`."""

    type: str
    """The [fault type](faults.md), such as `partition`."""
    id: Annotated[str, BeforeValidator(fault_id), WithJsonSchema(schema_of(fault_id))] | None = None
    """A unique name for the report and for `after`.
    Default: `<type>-<position>`
    """
    at: Instant | None = None
    """The start, counted from the beginning of the load.
    Required without `after`
    """
    after: str | None = None
    """The `id` of another condition. This one starts when that has ended, and `at` then adds a delay."""
    for_: Annotated[FaultDuration, Field(alias="for")]
    """How long the fault lasts. It must end within `duration`."""
    end: Instant | None = None
    """Cuts repetitions off at this time. Not with `when`."""
    nodes: NodesField = None
    """[The nodes](scenarios.md#nodes) that it hits. A fault that takes nodes down must name them.
    Default: `all`
    """
    affected_percentage: Percentage | None = None
    """Short for `nodes: {percentage: P}`."""
    when: StateCondition | None = None
    """Waits from `at` for this state of the system, and then starts. It needs `within`."""
    within: Duration | None = None
    """The longest wait for the state of `when`."""
    until: StateCondition | None = None
    """Ends the fault early when the system reaches this state."""
    every: Annotated[Every | None, PlainValidator(_every), WithJsonSchema(EVERY_SCHEMA)] = None
    """The time between the starts of [repetitions](scenarios.md#timing). It needs `count`."""
    count: Annotated[int, Field(ge=1, le=100)] | None = None
    """The number of repetitions. Their ids end in `-1`, `-2`, and so on."""
    max_down: Annotated[int, Field(ge=0)] | None = None
    """How many nodes may be down at once, over all conditions.
    Default: the cluster's `partition_tolerance`
    """

    _params: dict[str, Any] = PrivateAttr(default_factory=dict)

    @model_validator(mode="wrap")
    @classmethod
    def _with_all_mistakes(cls, data: Any, handler: ModelWrapValidatorHandler[Condition]) -> Condition:
        """Check the whole condition, and report all of its mistakes at once."""
        if isinstance(data, Broken):
            raise Mistakes(data.mistakes)
        if not isinstance(data, Mapping):
            return handler(data)
        if data.get("type") not in fault_kinds():
            raise _no_kind(data.get("type"))
        kind, shared = fault_class(data["type"]), shared_keys()
        allowed = [*shared, *kind.parameters]
        problems = [unknown_key(word(key), key, allowed) for key in data if key not in allowed]
        condition = None
        try:
            condition = handler({key: value for key, value in data.items() if key in shared})
        except ValidationError as error:
            problems += problems_of(cls, error)
        params, wrong = _read(kind, {key: value for key, value in data.items() if key in kind.parameters})
        problems += [*wrong, *_clashes(data, kind, None if wrong else params)]
        if problems or condition is None:
            raise Mistakes(problems)
        condition._params = params
        return condition

    @property
    def kind(self) -> FaultClass:
        """The class of the fault type."""
        return fault_class(self.type)

    @property
    def params(self) -> dict[str, Any]:
        """The parsed parameters of the fault type, with defaults."""
        return self._params

    def resolved(self, cluster: ClusterView, system: str = "") -> Condition:
        """Return the condition with the parameters that the cluster adds; raises ValueError."""
        resolved = self.model_copy()
        resolved._params = self.kind.resolve(self.params, cluster, system)
        return resolved

    @property
    def at_s(self) -> float:
        """Start, in seconds after the start of the run or after the end of the condition in `after`."""
        return self.at or 0.0

    def scale_times(self, factor: float) -> None:
        """Multiply the times by `factor`, and round them to whole seconds."""
        for name in ("at", "end"):
            if (value := getattr(self, name)) is not None:
                setattr(self, name, float(round(value * factor)))
        for name in ("for_", "within"):
            if (value := getattr(self, name)) is not None:
                setattr(self, name, max(1.0, float(round(value * factor))))
        if self.every:
            interval_s = max(1.0, float(round(self.every.interval * factor)))
            self.every = Every(interval_s, float(int(self.every.jitter * factor)))

    @property
    def targets(self) -> str | list[str] | Selection | None:
        """The target nodes, as given."""
        if self.affected_percentage is not None:
            return Selection(percentage=self.affected_percentage)
        return self.nodes


def shared_keys() -> list[str]:
    """Return the keys that all conditions share."""
    return [field.alias or name for name, field in Condition.model_fields.items()]


def _read(kind: FaultClass, given: Mapping[str, Any]) -> tuple[dict[str, Any], list[Mistake]]:
    params, wrong = parse_parameters(kind.parameters, given)
    if wrong:
        return params, wrong
    return params, [mistake for problem in kind.problems(params) for mistake in mistakes_of_fault(problem)]


def _clashes(
    data: Mapping[str, Any], kind: FaultClass, params: Mapping[str, Any] | None
) -> Iterator[Mistake]:
    """Yield conflicts between keys, and missing keys; `params` is None if the parameters are wrong."""
    given = set(given_keys(data, data))
    if not given & {"at", "after"}:
        yield Mistake("at", "is required but missing", allowed="at, or after")
    if ("when" in given) != ("within" in given):
        yield Mistake("within", "belongs to when", allowed="both, or neither")
    if ("every" in given) != ("count" in given):
        yield Mistake("count", "belongs to every", allowed="both, or neither")
    if {"end", "when"} <= given:
        yield Mistake(
            "end", given="together with when", allowed="one of them, as only the node knows when it started"
        )
    if {"affected_percentage", "nodes"} <= given:
        yield Mistake("affected_percentage", given="together with nodes", allowed="one of them")
    named_by = None if params is None else kind.names_nodes(params)
    for key in ("nodes", "affected_percentage"):
        if named_by and key in given:
            yield Mistake(key, given=f"together with {named_by}", allowed="one of them")
