# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The search for the highest rate at which a criterion holds: one result for each step of the load."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import replace
from itertools import pairwise

from ..records.plan_criteria import PlannedCriterion
from ..records.results import LoadStep
from .load_proof import late_seconds, latency_of
from .measures import (
    COMPARISONS,
    Evidence,
    Measurement,
    average_response_time,
    error_rate,
    p95_response_time,
    system_availability,
)

MEASURES = {
    "p95_response_time": p95_response_time,
    "average_response_time": average_response_time,
    "error_rate": error_rate,
    "system_availability": system_availability,
}


def load_steps(evidence: Evidence) -> list[LoadStep]:
    """Judge each step of the load; empty if the run did not search for the limit."""
    limit = evidence.plan.find_limit
    return list(_steps(evidence, limit)) if limit else []


def highest_rate(evidence: Evidence) -> Measurement:
    """Highest rate at which the criterion held, before it broke in two steps in a row; ops/s."""
    if evidence.plan.find_limit is None:
        return Measurement(None, "The load has no find_limit.")
    steps = load_steps(evidence)
    both_broken = (place for place, pair in enumerate(pairwise(steps)) if not any(one.held for one in pair))
    tried = steps[: next(both_broken, len(steps))]
    return Measurement(max((step.rate for step in tried if step.held), default=0.0))


def _steps(evidence: Evidence, limit: PlannedCriterion) -> Iterator[LoadStep]:
    plan = evidence.plan
    parts = [part for part, _hosts in plan.workloads() if not part.only_data]
    late = late_seconds(plan, evidence.records)
    levels = parts[0].levels
    for place in range(0, len(levels), 2):
        from_s, to_s = levels[place][0], levels[place + 1][0]
        columns = evidence.columns.between(from_s, to_s)
        value = MEASURES[limit.name](replace(evidence, columns=columns)).value
        held = None if value is None else COMPARISONS[limit.comparison](value, limit.threshold)
        if late.intersection(range(int(from_s), math.ceil(to_s))):
            held = None
        yield LoadStep(
            rate=round(sum(part.levels[place][1] for part in parts), 3),
            answered=round(int(columns.answered.sum()) / (to_s - from_s), 3),
            latency_ms=latency_of(columns.latency_s[columns.answered]),
            value=value,
            held=held,
        )
