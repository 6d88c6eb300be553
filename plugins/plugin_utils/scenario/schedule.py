# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compute when each repetition of each condition starts and ends. Pure.

Times are seconds from the start of the run. `after` counts from the latest possible end of the condition
that it names, including all repetitions.
"""

from __future__ import annotations

import math
import random
from collections.abc import Callable, Iterator, Sequence

from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ..inputs.seeds import sub_seed
from ..inputs.validation import as_duration
from .conditions import Condition

Span = tuple[float, float]
# Returns the shift of each repetition in seconds, from a condition and its name.
Shifts = Callable[[str, Condition], list[float]]


def own_id(place: int, condition: Condition) -> str:
    """Return the id of a condition, or else a name from its type and its place in the file."""
    return condition.id or f"{condition.type}-{place + 1}"


def spans(conditions: Sequence[Condition], seed: int) -> list[list[Span]]:
    """Return the start and latest end of each repetition of each condition; jitter is drawn from the seed."""
    return _resolved(conditions, lambda name, condition: _drawn(name, condition, seed))


def _drawn(name: str, condition: Condition, seed: int) -> list[float]:
    jitter = condition.every.jitter if condition.every else 0.0
    draw = random.Random(sub_seed(seed, f"jitter/{name}"))
    if _whole_seconds(condition) or _whole_jitter(condition):
        return [float(draw.randint(-int(jitter), int(jitter))) for _ in range(condition.count or 1)]
    return [round(draw.uniform(-jitter, jitter), 3) for _ in range(condition.count or 1)]


def _latest(_name: str, condition: Condition) -> list[float]:
    return [condition.every.jitter if condition.every else 0.0] * (condition.count or 1)


def _whole_seconds(condition: Condition) -> bool:
    return condition.kind.whole_seconds and condition.when is None


def _whole_jitter(condition: Condition) -> bool:
    return condition.kind.whole_jitter and condition.when is None and not _fractions(condition)


def _resolved(conditions: Sequence[Condition], shifts: Shifts) -> list[list[Span]]:
    """Return the spans of conditions; every id in `after` must exist, and there must be no cycles."""
    place = _places(conditions)
    spans: dict[int, list[Span]] = {}
    for i in range(len(conditions)):
        chain = [i]
        while chain[-1] not in spans and (follows := conditions[chain[-1]].after) is not None:
            chain.append(place[follows])
        for j in reversed(chain):
            after = conditions[j].after
            begin_s = 0.0 if after is None else max(end_s for _start_s, end_s in spans[place[after]])
            spans.setdefault(j, _spans(own_id(j, conditions[j]), conditions[j], begin_s, shifts))
    return [spans[i] for i in range(len(conditions))]


def _spans(name: str, condition: Condition, begin_s: float, shifts: Shifts) -> list[Span]:
    first_s = begin_s + condition.at_s
    if _whole_seconds(condition):
        first_s = float(math.ceil(round(first_s, 6)))
    interval_s = condition.every.interval if condition.every else 0.0
    last_s = math.inf if condition.end is None else condition.end
    starts = [
        max(0.0, first_s + repeat * interval_s + shift_s)
        for repeat, shift_s in enumerate(shifts(name, condition))
    ]
    lasts_s = (condition.within or 0.0) + condition.for_
    return [(start_s, min(start_s + lasts_s, last_s)) for start_s in starts]


def _places(conditions: Sequence[Condition]) -> dict[str, int]:
    """Return the index of every condition by name; the first one if a name is repeated."""
    names = [own_id(i, condition) for i, condition in enumerate(conditions)]
    return {name: names.index(name) for name in names}


def schedule_problems(conditions: Sequence[Condition], duration_s: float) -> list[Mistake]:
    """Return what is wrong with the times of conditions in a scenario of this duration."""
    problems = list(_sequence_problems(conditions))
    for i, condition in enumerate(conditions):
        if _whole_seconds(condition):
            problems += [
                Mistake(f"conditions[{i}].{key}", given=as_duration(value), allowed="whole seconds")
                for key, value in _fractions(condition).items()
            ]
    if problems:
        return problems
    for i, spans in enumerate(_resolved(conditions, _latest)):
        problems += [
            problem.under(f"conditions[{i}]") for problem in _beyond(conditions[i], spans, duration_s)
        ]
    return problems


def _sequence_problems(conditions: Sequence[Condition]) -> Iterator[Mistake]:
    """Yield unknown ids in `after`, and cycles."""
    place = _places(conditions)
    for i, condition in enumerate(conditions):
        way = [own_id(i, condition)]
        follows = condition.after
        if follows is not None and follows not in place:
            others = [name for name in place if name != way[0]]
            yield not_among(f"conditions[{i}].after", follows, others)
        while follows in place and follows not in way:
            way.append(follows)
            follows = conditions[place[follows]].after
        if follows == way[0]:
            circle = " after ".join([*way, follows])
            yield Mistake(
                f"conditions[{i}].after", given=f"{condition.after!r}, {circle}", allowed="no cycle"
            )


def _fractions(condition: Condition) -> dict[str, float]:
    """Return the times that are not whole seconds, by key."""
    every = condition.every
    times = {
        "at": condition.at, "for": condition.for_, "end": condition.end,
        "every": every.interval if every else None, "every.jitter": every.jitter if every else None,
    }  # fmt: skip
    return {key: value for key, value in times.items() if value is not None and value != int(value)}


def _beyond(condition: Condition, spans: Sequence[Span], duration_s: float) -> Iterator[Mistake]:
    """Yield a start or end that is too late, assuming the maximum jitter."""
    limit = "the duration" if condition.end is None else "end"
    limit_s = duration_s if condition.end is None else condition.end
    key = "at" if condition.after is None else "after"
    first_s, last_s = spans[0][0], spans[-1][0]
    latest_s = max(end_s for _start_s, end_s in spans)
    before_limit = f"before {limit}, {as_duration(limit_s)}"
    if first_s >= limit_s:
        yield Mistake(key, given=_begin(condition, first_s), allowed=before_limit)
    elif last_s >= limit_s:
        yield Mistake("every", given=f"a start at {as_duration(last_s)}", allowed=before_limit)
    elif latest_s > duration_s:
        allowed = f"at most the duration, {as_duration(duration_s)}"
        yield Mistake(given=f"an end at {as_duration(latest_s)}", allowed=allowed)


def _begin(condition: Condition, first_s: float) -> str:
    start = as_duration(first_s)
    return start if condition.after is None else f"{condition.after!r}, a start at {start}"
