# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Models of links and their latency in a cluster description."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, Literal

from pydantic import BaseModel, BeforeValidator, Field, model_validator

from ...module_utils.mistake import Mistake
from ...module_utils.quantities import SECONDS
from ...module_utils.values import parse_instant, quoted, schema_of
from ..inputs.forms import allows, also_takes
from ..inputs.hand_written import HandWritten

Kind = Literal["ring", "star", "mesh", "custom"]
Pair = tuple[str, str]

_UNITS_MS = {"microsecond": 0.001, "millisecond": 1.0, "second": 1000.0}
# The longest latency of a link.
MAX_MS = 10_000.0


@allows(f"duration from 0 to {MAX_MS / 1000:g} s", schema_of(parse_instant))
def _held_ms(value: object) -> object:
    held_ms = parse_instant(value) * 1000
    if held_ms > MAX_MS:
        raise Mistake(given=quoted(value), allowed=f"at most {MAX_MS / 1000:g}s")
    return held_ms


@also_takes("array")
def _link(value: object) -> object:
    if isinstance(value, (list, tuple)):
        return {"between": value}
    if not isinstance(value, (Mapping, BaseModel)):
        raise Mistake(
            given=quoted(value),
            allowed="two nodes such as [n1, n2], or a mapping with between, latency and back",
        )
    return value


@allows("list of two nodes")
def _ends(value: object) -> object:
    if (
        not isinstance(value, (list, tuple))
        or len(value) != 2
        or not all(isinstance(one, str) for one in value)
    ):
        raise Mistake(given=quoted(value), allowed="the names of two nodes, such as [n1, n2]")
    return tuple(value)


HeldMs = Annotated[float, BeforeValidator(_held_ms)]


class LinkSpec(HandWritten):
    """One link of a custom topology; `back` is the latency from the second node to the first."""

    between: Annotated[Pair, BeforeValidator(_ends)]
    """The ends of the link."""
    latency: HeldMs | None = None
    """The one-way latency of the link. Not with a `matrix`.
    Default: from `network_latency`
    """
    back: HeldMs | None = None
    """The latency from the second node to the first. It needs `latency`.
    Default: `latency`
    """

    @model_validator(mode="after")
    def _whole(self) -> LinkSpec:
        if self.back is not None and self.latency is None:
            raise Mistake("back", given="without latency", allowed="together with latency")
        return self


class NetworkLatency(HandWritten):
    """Latency of every link: random between min and max, or a matrix from the row's node to the column's."""

    min: Annotated[float, Field(ge=0)] | None = None
    """The lowest latency of a link.
    Required without `matrix`
    """
    max: Annotated[float, Field(ge=0)] | None = None
    """The highest latency of a link, at most 10 s.
    Required without `matrix`
    """
    unit: Literal["microsecond", "millisecond", "second"]
    """The unit of all numbers here.
    Required unless `min` and `max` are durations
    """
    symmetrical: bool = True
    """With `false`, each direction has its own latency."""
    seed: Annotated[int, Field(ge=0, lt=2**63)] | None = None
    """The seed from which the latencies are drawn.
    Default: from `testbed_id`
    """
    matrix: list[list[float | None]] | None = None
    """Only for `topology: custom`: the latency from each row's node to each column's, or `null` for no link.
    It replaces all keys but `unit`, and makes `links` optional.
    """

    @model_validator(mode="before")
    @classmethod
    def _in_one_unit(cls, data: Any) -> Any:
        """Convert durations such as 5ms to `unit`, which they make optional, and spell out a short unit."""
        if not isinstance(data, Mapping):
            return data
        given = {key: SECONDS.read(data.get(key)) for key in ("min", "max")}
        needs_unit = any(seconds is None and data.get(key) != 0 for key, seconds in given.items())
        unit_s = SECONDS.read(f"1{data.get('unit', '' if needs_unit else 'ms')}")
        for unit, unit_ms in _UNITS_MS.items():
            if unit_s == unit_ms / 1000:
                bounds = {key: round(each / unit_s, 9) for key, each in given.items() if each is not None}
                return {**data, **bounds, "unit": unit}
        return data

    @model_validator(mode="after")
    def _consistent(self) -> NetworkLatency:
        beside = [key for key in ("min", "max", "symmetrical", "seed") if key in self.model_fields_set]
        if self.matrix is not None:
            if beside:
                raise Mistake(beside[0], given="together with matrix", allowed="one of the two")
            return self
        if self.min is None or self.max is None:
            key = "min" if self.min is None else "max"
            raise Mistake(key, "is required but missing")
        if self.min > self.max:
            raise Mistake(given=f"min {self.min} and max {self.max}", allowed="min <= max")
        if self.max * self.factor_ms > MAX_MS:
            raise Mistake(
                "max", given=f"{self.max:g} {self.unit}s", allowed=f"at most {MAX_MS / 1000:g} seconds"
            )
        return self

    @property
    def factor_ms(self) -> float:
        """Milliseconds per unit."""
        return _UNITS_MS[self.unit]


LinkOrPair = Annotated[LinkSpec, BeforeValidator(_link)]
