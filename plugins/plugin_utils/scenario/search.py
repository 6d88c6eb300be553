# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The sections of a scenario that `testbed search` and `testbed regress` read."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping
from typing import Annotated, Any, Literal

from pydantic import Field, PlainValidator, WithJsonSchema, model_validator

from ...module_utils.fault import fault_class, fault_kinds
from ...module_utils.mistake import Mistake
from ...module_utils.quantities import percent
from ...module_utils.values import flag, not_among, quoted
from ..inputs.fields import Duration
from ..inputs.forms import durations
from ..inputs.hand_written import HandWritten
from ..inputs.validation import as_duration, parse_part
from .conditions import Condition, shared_keys

SHORTEST_EPISODE_S, LONGEST_EPISODE_S = 1.0, 3600.0
SWEEPING = 0.4
"""The share of the searching that goes to crash points by default, and that of calls."""


def fault_names() -> list[str]:
    """Return the fault types that a search can draw, and their variants."""
    variants = {
        kind: [each.name for each in fault_class(kind).variants if not each.in_sweep]
        for kind in fault_kinds()
    }
    kinds = (kind for kind, names in variants.items() if names or "variants_for" in vars(fault_class(kind)))
    return [name for kind in kinds for name in (kind, *variants[kind])]


def _share(given: Any) -> float | None:
    with contextlib.suppress(ValueError):
        return None if given is None else SWEEPING * flag(given)
    share = percent(given)
    if share is None or not 0 <= share <= 100:
        raise Mistake(given=quoted(given), allowed="true, false, or a share such as 80%")
    return share / 100


def _fault(given: Any) -> str | dict[str, Any]:
    if not isinstance(given, Mapping):
        if given not in fault_names():
            raise not_among("", given, fault_names(), advice="or a mapping of a type and its parameters")
        return str(given)
    for key in (key for key in given if key != "type" and key in shared_keys()):
        raise Mistake(key, "given, but the search draws nodes and times", allowed="the fault's parameters")
    parse_part(Condition, {**given, "at": 0, "for": "1s"})
    return dict(given)


SearchedFault = Annotated[
    str | dict[str, Any],
    PlainValidator(_fault),
    WithJsonSchema(
        {"anyOf": [{"title": "name", "enum": fault_names()}, {"type": "object", "required": ["type"]}]}
    ),
]


class Search(HandWritten):
    """What a search may draw."""

    faults: Annotated[list[SearchedFault], Field(min_length=1, max_length=40)] = Field(default=[])
    """What to draw: [variants](search-reference.md#what-is-drawn) such as `pause`; fault types such as
    `partition`, for all their variants; or [faults](faults.md) with your own parameters, but without nodes
    and times.
    Default: the default variants
    """
    no_faults_on: list[str] = Field(default=[])
    """The services, tiers, groups or nodes that no fault may hit, besides those in `system.yml`. If one of
    them could become the leader, no fault is aimed at the leader.
    """
    max_faults: Annotated[int, Field(ge=1, le=20)] = 7
    """The most faults in a drawn plan."""
    strength: Literal["low", "medium", "high"] = "high"
    """Most faults come in several strengths. `low` uses the weakest, `medium` the weaker half, and `high`
    all.
    """
    longest_fault: Duration | None = None
    """The longest time that a fault may last.
    Default: as measured, or half of `episode`
    """
    episode: Annotated[Duration, durations(SHORTEST_EPISODE_S, LONGEST_EPISODE_S)] | None = None
    """A fixed duration of the load. The search then does not time your failover, so make it at least four
    times as long as one.
    Default: as the faults need
    """
    crash_points: Annotated[
        float | None, PlainValidator(_share), WithJsonSchema({"type": ["boolean", "string"]})
    ] = None
    """Whether to try [crash points](search-reference.md#crash-points), or their share of the searching, such
    as `80%`.
    Default: `true`, except in an application, on your own hosts, or with `faults` or `episode`
    """

    calls: Annotated[
        float | None, PlainValidator(_share), WithJsonSchema({"type": ["boolean", "string"]})
    ] = None
    """Whether to break [the calls between services](search-reference.md#calls), or their share of the time.
    Default: `true` in an application, except on your own hosts, or with `faults` or `episode`
    """

    @model_validator(mode="after")
    def _sound(self) -> Search:
        if self.episode and not SHORTEST_EPISODE_S <= self.episode <= LONGEST_EPISODE_S:
            raise Mistake("episode", given=as_duration(self.episode), allowed="from 1s to 1h")
        return self


class Certified(HandWritten):
    """The kind of failure that a scenario showed, and in how many of its runs."""

    format: int = 2
    """The format of the finding's file."""
    kind: Annotated[str, Field(min_length=1)]
    """The kind of failure that the scenario showed."""
    failed: Annotated[int, Field(ge=1)]
    """How many of the runs failed."""
    runs: Annotated[int, Field(ge=1, le=1000)]
    """How often the search ran the scenario to measure that."""

    @model_validator(mode="after")
    def _sound(self) -> Certified:
        if self.failed > self.runs:
            raise Mistake("failed", given=str(self.failed), allowed=f"at most runs, {self.runs}")
        return self
