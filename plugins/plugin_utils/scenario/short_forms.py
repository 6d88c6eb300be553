# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Short forms of common conditions, and their translation into conditions with a type.

Without `for`, a condition ends before the load does, so that the recovery can be judged.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from ...module_utils.fault import fault_id
from ...module_utils.mistake import Mistake, Mistakes
from ...module_utils.quantities import as_number
from ...module_utils.values import (
    Parameter,
    Parser,
    choice,
    described,
    many,
    name,
    not_among,
    number,
    parse_duration,
    parse_instant,
    parse_parameters,
    percentage,
    quoted,
    schema_of,
    unknown_key,
    whole,
)
from ..inputs.validation import as_duration, word

# The recovery period: this many seconds or this share of the scenario, whichever is longer; at most half.
SETTLE_S, SETTLE_SHARE = 10.0, 0.2

Params = dict[str, Any]


def settling_begins_s(duration_s: float) -> float:
    """Return when the recovery period of a scenario starts, in seconds; conditions end then by default."""
    return duration_s - min(max(SETTLE_S, SETTLE_SHARE * duration_s), duration_s / 2)


def _or_milliseconds(parse: Parser, least: float) -> Parser:
    """Return a parser of durations that also takes a bare number, in milliseconds."""

    @described(
        {
            "title": "duration or milliseconds",
            "anyOf": [{"type": "number", "minimum": least, "maximum": 3.6e6}, schema_of(parse)],
        }
    )
    def seconds(value: object) -> float:
        is_bare = isinstance(as_number(value), (int, float)) and not isinstance(value, bool)
        return float(number(least, 3.6e6)(value) / 1000.0 if is_bare else parse(value))

    return seconds


_milliseconds, _from_zero = _or_milliseconds(parse_duration, 0.001), _or_milliseconds(parse_instant, 0)


def _node_failure(params: Params) -> Params:
    """Take one more node down every `interval`, until `count` are down."""
    rest = {"max_down": params["max_down"]} if "max_down" in params else {}
    return {
        "type": "power", "action": "off", "nodes": {"random": 1}, "every": as_duration(params["interval"]),
        "count": params["count"], **rest,
    }  # fmt: skip


def _network_latency(params: Params) -> Params:
    middle, half = (params["min"] + params["max"]) / 2, (params["max"] - params["min"]) / 2
    jitter = {"jitter": as_duration(half), "distribution": "uniform", "in_order": True} if half > 0 else {}
    return {"type": "link", "delay": as_duration(middle), **jitter}


def _resource_exhaustion(params: Params) -> Params:
    return {"type": "pressure", "resource": params["type"], "target": params["target_percentage"]}


def _message_loss(params: Params) -> Params:
    rest: Params = {key: params[key] for key in ("peers", "ports") if key in params}
    return {"type": "link", "loss": params["percentage"], **rest}


_SHARED = {
    "id": Parameter(fault_id, "A unique name for the report."),
    "at": Parameter(_from_zero, "The start. Default: `0`, or one `interval` for `node_failure`"),
    "for": Parameter(_milliseconds, "How long it lasts. Default: until the time for recovery begins"),
}
_SHARE = {"affected_percentage": Parameter(percentage, "The share of the nodes that it hits. Default: all")}
SHORT_FORMS: Mapping[str, tuple[Mapping[str, Parameter], Callable[[Params], Params]]] = {
    "node_failure": (
        {
            "type": Parameter(choice("random"), "How the nodes are chosen.", "random"),
            "interval": Parameter(_milliseconds, "The time between two failures.", required=True),
            "count": Parameter(whole(1, 100), "How many nodes fail.", required=True),
            "max_down": Parameter(
                whole(0, 10000), "How many nodes may be down at once. Default: `partition_tolerance`"
            ),
            **_SHARED,
        },
        _node_failure,
    ),
    "network_latency": (
        {
            "min": Parameter(_from_zero, "The shortest delay.", required=True),
            "max": Parameter(_milliseconds, "The longest delay.", required=True),
            **_SHARE,
            **_SHARED,
        },
        _network_latency,
    ),
    "resource_exhaustion": (
        {
            "type": Parameter(choice("memory", "cpu"), "What to use up.", required=True),
            "target_percentage": Parameter(percentage, "The share of the node's own limit.", required=True),
            **_SHARE,
            **_SHARED,
        },
        _resource_exhaustion,
    ),
    "message_loss": (
        {
            "percentage": Parameter(percentage, "The share of the packets that are lost.", required=True),
            "peers": Parameter(many(name), "Loses only packets to these peers. Default: all other nodes"),
            "ports": Parameter(
                many(whole(1, 65535)), "Loses only packets from or to these ports. Default: all"
            ),
            **_SHARE,
            **_SHARED,
        },
        _message_loss,
    ),
}


def required(kind: str) -> list[str]:
    """Return the required parameters of a short form."""
    return [key for key, parameter in SHORT_FORMS[kind][0].items() if parameter.required]


def translated(entry: Any, duration_s: float) -> Any:
    """Translate a condition in short form into one with a type; raises ValueError.

    A short form maps one name to its parameters, such as `{network_latency: {min: 100, max: 1000,
    affected_percentage: 30}}`. Anything else is returned unchanged.
    """
    if not isinstance(entry, Mapping) or len(entry) != 1:
        return entry
    ((kind, given),) = entry.items()
    if kind not in SHORT_FORMS:
        if isinstance(kind, str) and isinstance(given, Mapping):
            raise not_among(word(kind), kind, SHORT_FORMS, advice="or a condition with its type")
        return entry
    parameters, translate = SHORT_FORMS[kind]
    if not isinstance(given, Mapping):
        raise Mistake(kind, given=quoted(given), allowed=f"a mapping with {', '.join(parameters)}")
    unknown = [unknown_key(word(key), key, parameters) for key in given if key not in parameters]
    params, wrong = parse_parameters(parameters, {key: given[key] for key in given if key in parameters})
    problems = [*unknown, *(wrong or _problems(kind, given, params, duration_s))]
    if problems:
        raise Mistakes(problem.under(kind) for problem in problems)
    shared = {key: params[key] for key in ("id", "affected_percentage") if key in params}
    return {**shared, **_times(params, duration_s), **translate(params)}


def _begin_s(params: Params) -> float:
    """Return the start in seconds; without `at`, the first node fails after one interval."""
    begin_s: float = params["at"] if "at" in params else params.get("interval", 0.0)
    return begin_s


def _times(params: Params, duration_s: float) -> dict[str, str]:
    at_s, end_s = _begin_s(params), settling_begins_s(duration_s)
    times = {"at": as_duration(at_s), "for": as_duration(params.get("for", end_s - at_s))}
    return times if "for" in params or "count" not in params else {**times, "end": as_duration(end_s)}


def _problems(kind: str, given: Mapping[str, Any], params: Params, duration_s: float) -> list[Mistake]:
    """Return the conflicts between parameters that are valid on their own."""
    if kind == "network_latency" and params["min"] > params["max"]:
        return [Mistake("min", given=quoted(given["min"]), allowed=f"at most max, {quoted(given['max'])}")]
    end_s = settling_begins_s(duration_s)
    allowed = f"before {as_duration(end_s)}, when the recovery period starts"
    if "for" in params:
        return []
    if _begin_s(params) >= end_s:
        key = "at" if "at" in params else "interval"
        return [Mistake(key, given=quoted(given[key]), allowed=allowed)]
    last_s = _begin_s(params) + (params.get("count", 1) - 1) * params.get("interval", 0.0)
    if last_s >= end_s:
        count = f"{params['count']}, the last one at {as_duration(last_s)}"
        return [Mistake("count", given=count, allowed=allowed)]
    return []
