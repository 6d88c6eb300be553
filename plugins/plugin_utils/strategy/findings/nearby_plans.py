# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Longer and shifted versions of a finding's plan. Pure.

Shrinking leaves a plan at the edge of failing, so a bug survives it if a timeout has merely grown a little.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, pairwise
from typing import Any, NamedTuple

from ....module_utils.cluster_view import ClusterView
from ....module_utils.values import parse_duration
from ...inputs.printable import printable
from ...inputs.validation import InputError, parse_model
from ...plan.compiler import compile_plan
from ...scenario.scenario import Scenario

LONGER, SLOWER, LATER_MS, APART_MS = 2, 4, 700, 250
Span = tuple[int, int]
"""The start and the end of a fault, in milliseconds."""


class Nearby(NamedTuple):
    """A version of a plan; `refusal` says why it cannot be run."""

    words: str
    is_longer: bool
    scenario: dict[str, Any]
    refusal: str = ""


def nearby_plans(scenario: Mapping[str, Any], cluster: ClusterView) -> list[Nearby]:
    """Return the versions of a valid scenario, including those that the compiler refuses."""
    conditions = scenario.get("conditions") or []
    try:
        duration_ms = _ms(scenario["duration"])
        spans = [(_ms(each["at"]), _ms(each["at"]) + _ms(each["for"])) for each in conditions]
    except LookupError, TypeError, ValueError:
        return [Nearby("other times", True, {}, "that needs a `duration`, and `at` and `for` of each fault")]
    versions = []
    for words, is_longer, moved, total_ms in _versions(spans, duration_ms):
        timed = [
            {**each, "at": f"{start}ms", "for": f"{end - start}ms"}
            for each, (start, end) in zip(conditions, moved, strict=True)
        ]
        changed = {**scenario, "duration": f"{total_ms}ms", "conditions": timed}
        longest_s = max((end - start for start, end in moved), default=0) / 1000
        versions.append(Nearby(words, is_longer, changed, _refusal(changed, longest_s, cluster)))
    return versions


def _ms(given: Any) -> int:
    return round(1000 * float(parse_duration(given)))


def _versions(spans: Sequence[Span], duration_ms: int) -> Iterator[tuple[str, bool, Sequence[Span], int]]:
    """Yield the words of each version, whether it is longer, the times of its faults, and its duration."""
    if not spans:
        yield f"the load {SLOWER} times as long", True, spans, SLOWER * duration_ms
        return
    first_ms, tail_ms = min(spans)[0], duration_ms - max(end for _start, end in spans)

    def ending(moved: Sequence[Span], factor: int = 1) -> tuple[Sequence[Span], int]:
        return moved, max(end for _start, end in moved) + factor * tail_ms

    def slower(at_ms: int) -> int:
        return first_ms + SLOWER * (at_ms - first_ms)

    longer = [(_longer(start, spans), _longer(end, spans)) for start, end in spans]
    yield f"faults {LONGER} times as long", True, *ending(longer)
    slowed = [(slower(start), slower(end)) for start, end in spans]
    yield f"faults and gaps {SLOWER} times as long", True, *ending(slowed, LONGER)
    later = [(start + LATER_MS, end + LATER_MS) for start, end in spans]
    yield f"faults {LATER_MS / 1000:g} s later", False, *ending(later)
    for words, step_ms in (("further apart", APART_MS), ("closer together", -APART_MS)):
        if (moved := _spread(spans, step_ms)) != list(spans):
            yield f"faults {APART_MS / 1000:g} s {words}", False, *ending(moved)


def _longer(at_ms: int, spans: Sequence[Span]) -> int:
    """Return where an instant moves if only the time under faults is stretched; that keeps their order."""
    edges = sorted({edge for edge in chain.from_iterable(spans) if edge <= at_ms})
    under_faults_ms = 0
    for from_ms, to_ms in pairwise(edges):
        if any(start <= from_ms < end for start, end in spans):
            under_faults_ms += to_ms - from_ms
    return at_ms + (LONGER - 1) * under_faults_ms


def _spread(spans: Sequence[Span], step_ms: int) -> list[Span]:
    """Return the faults with a step added to the time between their starts, which keep their order."""
    moved: dict[int, Span] = {}
    order = sorted(range(len(spans)), key=spans.__getitem__)
    moved[order[0]] = spans[order[0]]
    for before, place in pairwise(order):
        start, end = spans[place]
        at_ms = moved[before][0] + max(start - spans[before][0] + step_ms, 0)
        moved[place] = at_ms, at_ms + end - start
    return [moved[place] for place in range(len(spans))]


def _refusal(scenario: Mapping[str, Any], longest_s: float, cluster: ClusterView) -> str:
    try:
        compile_plan("", parsed := parse_model(Scenario, scenario, ""), cluster)
    except InputError as error:
        return printable(error.problems[0], 300)
    is_too_long = longest_s > (parsed.search.longest_fault or longest_s)
    return f"a fault of {longest_s:g} s exceeds search.longest_fault" if is_too_long else ""
