# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load of a scenario."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from itertools import pairwise
from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema, model_validator

from ...module_utils.checks.executing import MOST_COMMANDS
from ...module_utils.load.filler import MAX_VALUE_SIZE
from ...module_utils.mistake import Mistake, Mistakes, mistakes_in
from ...module_utils.quantities import PERCENT_PATTERN, percent
from ...module_utils.values import parse_bytes, quoted, schema_of, unknown_key
from ...module_utils.workload import all_workloads
from ..inputs.fields import SHARE_SCHEMA, Duration, Instant, WorkloadName, one_of, share
from ..inputs.hand_written import HandWritten, as_declared
from ..inputs.secrets import without_secrets
from ..inputs.validation import as_duration, word


def _plain(value: object) -> object:
    """Return an option unchanged; raises ValueError if JSON cannot hold it, as options go into plan.json."""
    try:
        json.dumps(value, allow_nan=False, sort_keys=True)
    except TypeError, ValueError, RecursionError:
        raise Mistake(
            given=quoted(without_secrets(value)),
            allowed="text, finite number, true, false, null, list or mapping of them",
        ) from None
    return value


MIX_SCHEMA = {
    "title": "mapping",
    "anyOf": [
        {
            "type": "object",
            "additionalProperties": False,
            "properties": dict.fromkeys(workload.mix, each),
        }
        for workload in all_workloads().values()
        for each in ({"type": "number", "minimum": 0}, {"type": "string", "pattern": PERCENT_PATTERN})
    ],
}


def _shares(mix: Any) -> Any:
    """Return a mix without its percent signs if all shares have one; else it is unclear what they mean."""
    if isinstance(mix, dict) and None not in map(percent, mix.values()):
        return {f: percent(each) for f, each in mix.items()}
    return as_declared(mix, dict[str, float])


Mix = Annotated[
    dict[str, Annotated[float, Field(ge=0)]], BeforeValidator(_shares), WithJsonSchema(MIX_SCHEMA)
]
PROMISES = sorted({name for workload in all_workloads().values() for name in workload.promises})
PromiseName = Annotated[str, WithJsonSchema({"title": "name", "enum": PROMISES})]


MOST, MOST_USERS = 20000, 10000
Rate = Annotated[float, Field(ge=0, le=MOST)]
Users = Annotated[int, Field(ge=0, le=MOST_USERS)]
Weight = Annotated[float, Field(gt=0)]


def _value_size(given: object) -> int:
    size = parse_bytes(given)
    if not 1 <= size <= MAX_VALUE_SIZE:
        raise Mistake(given=quoted(given), allowed=f"from 1 byte to {MAX_VALUE_SIZE // 1024}K")
    return size


ValueSize = Annotated[
    int,
    BeforeValidator(_value_size),
    WithJsonSchema({**schema_of(parse_bytes), "title": f"size up to `{MAX_VALUE_SIZE // 1024}K`"}),
]


class ClientGroup(HandWritten):
    """Clients of one node (`to: n1`), of `each` node, of `any` node with failover, or of the `leader`."""

    to: str
    """A node, to which the clients are pinned; `each`, for one such group per node; `any`, for one group that
    fails over between all nodes; or `leader`, for one that [follows the
    leader](clients.md#following-the-leader).
    """
    weight: Weight = 1.0
    """The share of the operations, per group."""
    mix: Mix = Field(default={})
    """The weight of each operation for these clients.
    Default: `workload.mix`
    """
    options: dict[str, Annotated[Any, BeforeValidator(_plain)]] = Field(default={})
    """[Any key of a ready-made client](clients.md#settings-in-a-scenario), or the system's `client_options`,
    such as etcd's `serializable_reads: true`.
    """


class Stage(HandWritten):
    """A period in which the load changes evenly, up or down to `rate` or `users`."""

    for_: Annotated[Instant, Field(alias="for")]
    """How long the change takes."""
    rate: Rate | None = None
    """The rate at the end of the stage.
    Required without `users`
    """
    users: Users | None = None
    """Instead of `rate`: the number of users at the end of the stage."""

    @model_validator(mode="after")
    def _one_level(self) -> Stage:
        one_of(self, ("rate", "users"))
        return self

    @property
    def level(self) -> float:
        """The rate or number of users at its end."""
        return self.rate if self.rate is not None else float(self.users or 0)


class WeightedWorkload(HandWritten):
    """One of several workloads that run at once, and its share of the load."""

    type: WorkloadName
    """One of the system's [workloads](workloads.md)."""
    weight: Weight = 1.0
    """Its share of the load."""
    mix: Mix = Field(default={})
    """The weight of each of its operations.
    Default: the workload's
    """
    promise: PromiseName | None = None
    """[What the system promises](workloads.md#promises) for it.
    Default: the strictest
    """

    @property
    def shares(self) -> Mapping[str, float]:
        """The weight of each operation: from the scenario, or else the workload's defaults."""
        return self.mix or all_workloads()[self.type].mix


class LimitSearch(HandWritten):
    """Raise the rate in steps, to find the highest one at which a criterion holds."""

    criterion: Literal["p95_response_time", "average_response_time", "error_rate", "system_availability"]
    """The criterion that must hold. Its threshold comes from `success_criteria`, or else from the defaults of
    load tests.
    """


WITH_LOCUST = ("locustfile", "users", "stages", "generators", "operation_timeout", "minimum_operations")
WITH_COMMAND = (
    "rate",
    "users",
    "stages",
    "find_limit",
    "think_time",
    "operation_timeout",
    "minimum_operations",
)
STEPS, GROWTH = 20, 1.2
"""Number of steps of a search for the limit, and the factor from one rate to the next."""


class Workload(HandWritten):
    """The load: an open loop with a rate, or a closed loop of users who wait for each answer."""

    engine: Literal["testbed", "locust", "command"] = "testbed"
    """What sends the load: the testbed's own generators, [Locust](scenarios.md#your-own-locustfile), or [the
    system's `load`](scenarios.md#the-systems-own-load).
    """
    locustfile: str = "locustfile.py"
    """Only with `engine: locust`: the file, relative to the scenario."""
    type: WorkloadName = "register"
    """One of the system's [workloads](workloads.md), which defines the operations and the checks."""
    mix: Mix = Field(default={})
    """The weight of each operation. Those that are left out are not sent, and the run names them.
    Default: the workload's
    """
    promise: PromiseName | None = None
    """[What the system promises](workloads.md#promises), such as `snapshot isolation`, `at least once` or
    `eventual`.
    Default: the strictest
    """
    types: list[WeightedWorkload] = Field(default=[])
    """Several workloads at once, instead of `type`, `mix` and `promise`."""
    rate: Rate | None = None
    """The operations per second, of all generators together."""
    users: Users | None = None
    """With `rate`: the limit of operations in flight, by default 100 for each generator. Alone: users who
    [wait for each answer](scenarios.md#open-and-closed-loops).
    """
    think_time: Instant = 0.0
    """The mean pause of a user between an answer and the next operation. Only without `rate`."""
    stages: list[Stage] = Field(default=[])
    """Changes of the load over time."""
    find_limit: LimitSearch | None = None
    """Raises the rate, to find the highest one at which a criterion holds."""
    generators: Literal["observers", "nodes"] | Annotated[int, Field(ge=1, le=64)] = "observers"
    """One load generator on each observer or on each node, or so many on the observers."""
    keys: Annotated[int, Field(ge=1, le=10000)] | None = None
    """How many keys are in use at a time.
    Default: `rate` / 20 or `users`, at least 10
    """
    operations_per_key: Annotated[int, Field(ge=10, le=100000)] = 200
    """A key is replaced after about this many operations."""
    value_size: ValueSize | None = None
    """Each write also stores so many random bytes. [The client must support it](clients.md#large-values)."""
    operation_timeout: Duration = 1.0
    """The time limit for an answer. After it, a read has failed, and the effect of any other operation is
    unknown.
    """
    clients: Annotated[list[ClientGroup], Field(min_length=1)] = Field(
        default=[ClientGroup(to="each", weight=1.0), ClientGroup(to="any", weight=5.0)]
    )
    """Where the operations go.
    Default: `[{to: each}, {to: any, weight: 5}]`, unless the system has `send_to: leader`
    """
    final_read_timeout: Duration = 30.0
    """The time limit for reading every key at the end. The default grows with the cluster's
    `min_operation_timeout`.
    """
    minimum_operations: Annotated[int, Field(ge=1)] = 100
    """With fewer answers, the verdict is `unknown`."""
    minimum_rate_share: Annotated[
        float,
        Field(gt=0, le=1),
        BeforeValidator(share),
        WithJsonSchema({**SHARE_SCHEMA, "title": "ratio above 0", "exclusiveMinimum": 0}),
    ] = 0.9
    """If the generators reach a smaller share of the planned operations, the verdict is `unknown`."""

    @property
    def workloads(self) -> list[WeightedWorkload]:
        """All workloads of the load; usually one."""
        return self.types or [WeightedWorkload(type=self.type, mix=self.mix, promise=self.promise)]

    @property
    def runs_commands(self) -> bool:
        """Whether the load is the one that `system.yml` brings along."""
        return self.engine == "command"

    @property
    def closed(self) -> bool:
        """Whether users wait for each answer, as no rate is given."""
        rates = [self.rate, *(stage.rate for stage in self.stages)]
        return self.find_limit is None and all(rate is None for rate in rates)

    def levels(self, duration_s: float, highest: float = MOST) -> list[list[float]]:
        """Return the rate, or the number of users, as points `[seconds, level]` joined by straight lines."""
        if self.find_limit:
            return _staircase(self.rate or highest, duration_s)
        points = [[0.0, float((self.users if self.closed else self.rate) or 0)]]
        for stage in self.stages:
            points.append([points[-1][0] + stage.for_, stage.level])
        return points if points[-1][0] >= duration_s else [*points, [duration_s, points[-1][1]]]

    def stage_problems(self, duration_s: float) -> Iterator[Mistake]:
        """Check that the stages fit into the duration of the scenario."""
        given_s = sum(stage.for_ for stage in self.stages)
        if given_s > duration_s + 1e-6:
            yield Mistake(
                "workload.stages",
                given=f"{as_duration(given_s)} in total",
                allowed=f"at most {as_duration(duration_s)}, the duration",
            )

    @model_validator(mode="after")
    def _one_loop(self) -> Workload:
        if self.runs_commands and not (self.find_limit or self.stages):
            return self
        if self.find_limit and (self.stages or self.users is not None):
            raise Mistake("find_limit", given="together with users or stages", allowed="with rate, or alone")
        if self.rate is None and self.users is None and not self.stages and not self.find_limit:
            raise Mistake(given="neither rate nor users", allowed="rate, users, or both")
        for i, stage in enumerate(self.stages):
            if stage.users is not None and not self.closed:
                raise Mistake(f"stages[{i}]", given="users", allowed="rate, as the load has one")
        if self.think_time and not self.closed:
            raise Mistake("think_time", given="with a rate", allowed="with users alone")
        return self

    @model_validator(mode="after")
    def _fits_engine(self) -> Workload:
        if self.engine == "locust":
            for key in sorted(self.model_fields_set - {"engine", *WITH_LOCUST}):
                raise Mistake(key, given="with the engine locust", allowed=", ".join(WITH_LOCUST))
            if not self.closed:
                raise Mistake("stages", given="a rate", allowed="users, as Locust runs a closed loop")
            self.clients = [ClientGroup(to="any")]
        elif self.runs_commands:
            for key in sorted(self.model_fields_set - {"engine", *WITH_COMMAND}):
                raise Mistake(key, given="with the engine command", allowed=", ".join(WITH_COMMAND))
            if self.users is not None and not 1 <= self.users <= MOST_COMMANDS:
                raise Mistake("users", given=str(self.users), allowed=f"from 1 to {MOST_COMMANDS}")
        elif "locustfile" in self.model_fields_set:
            raise Mistake("locustfile", given="without its engine", allowed="with `engine: locust`")
        return self

    @model_validator(mode="after")
    def _mixed(self) -> Workload:
        problems = list(_wrong_mix("mix", self.mix, all_workloads()[self.type].mix))
        for i, each in enumerate(self.types):
            problems += _wrong_mix(f"types[{i}].mix", each.mix, all_workloads()[each.type].mix)
        for i, group in enumerate(self.clients):
            problems += _wrong_mix(f"clients[{i}].mix", group.mix, all_workloads()[self.type].mix)
        names = [each.type for each in self.types]
        problems += [
            Mistake("types", given=f"{name!r} {names.count(name)} times", allowed="each workload once")
            for name in dict.fromkeys(names)
            if names.count(name) > 1
        ]
        if self.types and (self.mix or any(group.mix for group in self.clients)):
            problems.append(
                Mistake("mix", given="together with types", allowed="a mix for each of the types")
            )
        if problems:
            raise Mistakes(problems)
        return self

    @model_validator(mode="after")
    def _promised(self) -> Workload:
        if self.types and self.promise is not None:
            raise Mistake("promise", given="together with types", allowed="a promise for each of the types")
        problems = []
        for i, each in enumerate(self.workloads):
            try:
                all_workloads()[each.type].promising(each.promise)
            except LookupError as error:
                problems += mistakes_in(error, f"types[{i}].promise" if self.types else "promise")
        if problems:
            raise Mistakes(problems)
        return self

    @model_validator(mode="after")
    def _apart(self) -> Workload:
        targets = [group.to for group in self.clients]
        for to in targets:
            if targets.count(to) > 1:
                raise Mistake(
                    "clients", given=f"{to!r} {targets.count(to)} times", allowed="each target once"
                )
        if "each" in targets and (nodes := set(targets) - {"each", "any", "leader"}):
            raise Mistake(
                "clients", given=f"'each' together with {min(nodes)!r}", allowed="'each', or single nodes"
            )
        return self


def _staircase(highest: float, duration_s: float) -> list[list[float]]:
    """Return equally long steps, each with a higher rate; the last one is the highest."""
    rates = [round(highest / GROWTH ** (STEPS - step), 1) for step in range(1, STEPS + 1)]
    ends_s = [duration_s * step / STEPS for step in range(STEPS + 1)]
    return [[at_s, rate] for rate, span in zip(rates, pairwise(ends_s), strict=True) for at_s in span]


def _wrong_mix(key: str, mix: Mapping[str, float], allowed: Mapping[str, float]) -> Iterator[Mistake]:
    yield from (unknown_key(f"{key}.{word(f)}", f, allowed) for f in mix if f not in allowed)
    if mix and not any(mix.values()):
        yield Mistake(key, given="shares that are all 0", allowed="at least one above 0")
