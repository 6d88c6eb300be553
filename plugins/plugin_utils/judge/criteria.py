# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Success criteria: what is measured, how it is compared with the plan's threshold, and the verdict.

Without data a measurement is None and its criterion ``unknown``: missing data never passes. ``GENERAL`` is
the table of all names, definitions, units and comparisons.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from ...module_utils.words import rounded
from ...module_utils.workload import all_workloads
from ..records.plan_criteria import PlannedCriterion
from ..records.results import JudgedCriterion, Verdict
from . import limit, measures
from .measured import series_of_criterion
from .measures import COMPARISONS, Evidence, Measurement

NOTHING_ANSWERED = "No operation was answered."
BOUNDS = {">=": "at least ", "<=": "", ">": "above ", "<": "below ", "==": "exactly "}


@dataclass(frozen=True, slots=True)
class Criterion:
    """A criterion: its definition, its unit, its default comparison and its measure."""

    name: str
    definition: str
    unit: str
    comparison: str
    measure: Callable[[Evidence], Measurement] = field(repr=False)
    final: bool = False
    """Whether a failure counts even if part of the record is missing."""
    decisive: bool = True
    """Whether the run fails if it misses the criterion; otherwise it is unknown."""


GENERAL: dict[str, Criterion] = {
    criterion.name: criterion
    for criterion in (
        Criterion(
            "system_availability",
            "Share of requests answered within the timeout, counted from when each was due. Where some "
            "clients may use any node, only their requests count. Unknown if users wait for their answers, "
            "and only that hides the time without any.",
            "ratio", ">=", measures.system_availability,
        ),
        Criterion(
            "longest_outage",
            "Longest time in which over 10 % of the due requests failed or took over 1 s, unless `outage` "
            "sets other limits. Unknown if a shorter one lasted until its fault ended.",
            "s", "<=", measures.longest_outage,
        ),
        Criterion(
            "error_rate",
            "Share of all requests that failed, timed out or could not be sent.",
            "ratio", "<=", measures.error_rate,
        ),
        Criterion(
            "data_consistency",
            "Share of the checked keys without a violation. It cannot pass while a key is undecided.",
            "ratio", ">=", measures.data_consistency, final=True,
        ),
        Criterion(
            "recovery_time",
            "Time from the end of a fault until the requests of all clients succeed and keep succeeding for "
            "`recovery_window`. The longest one counts; faults that overlap count as one.",
            "s", "<=", measures.recovery_time,
        ),
        Criterion(
            "partition_detection_time",
            "Time from the start of a partition until a member without a majority reports that it is "
            "unhealthy. The slowest member counts; one that never does so fails.",
            "s", "<=", measures.partition_detection_time,
        ),
        Criterion(
            "average_response_time",
            "Mean time from when a request was due to its answer, for the same clients as "
            "`system_availability`. A request that timed out counts with its timeout.",
            "ms", "<=", measures.average_response_time,
        ),
        Criterion(
            "p95_response_time",
            "Time within which 95 % of these requests were answered.",
            "ms", "<=", measures.p95_response_time,
        ),
        Criterion(
            "throughput",
            "Answered requests per second, over the whole duration.",
            "ops/s", ">=", measures.throughput,
        ),
        Criterion(
            "highest_rate",
            "Highest rate at which the criterion of `find_limit` was met, before it was missed in two "
            "steps in a row.",
            "ops/s", ">=", limit.highest_rate,
        ),
        Criterion(
            "memory_usage",
            "Highest share of its memory limit that any node of the system used.",
            "ratio", "<=", measures.memory_usage, final=True,
        ),
        Criterion(
            "gc_pressure",
            "Highest share of time that any member spent in garbage collection pauses.",
            "ratio", "<=", measures.gc_pressure, final=True,
        ),
        Criterion(
            "log_errors",
            "Lines in the system's own logs that match `log_errors` of its `system.yml`, such as a panic. "
            "Lines that a fault excuses do not count. "
            "Unknown if a log is missing or has a gap. 0 unless the scenario sets it.",
            "lines", "<=", measures.log_errors, final=True,
        ),
        Criterion(
            "detection_power",
            "Share of planted violations that the workload's checks notice, for the type that they notice "
            "least. Below the threshold, a pass becomes unknown.",
            "ratio", ">=", measures.detection_power, decisive=False,
        ),
    )
}  # fmt: skip


def all_criteria() -> dict[str, Criterion]:
    """Return the general criteria and those of all workloads, by name."""
    return GENERAL | {
        name: Criterion(name, counts, "keys", "<=", measures.checked(name), final=True)
        for workload in all_workloads().values()
        for name, counts in workload.criteria.items()
    }


def evaluate(wanted: PlannedCriterion, evidence: Evidence) -> JudgedCriterion:
    """Judge one criterion of the plan."""
    name = wanted.name
    if wanted.query is not None:
        return _judged(wanted, wanted.unit, _promql(wanted, evidence))
    criterion = all_criteria().get(name)
    if criterion is None:  # the plan was compiled by another version
        allowed = ", ".join(sorted(all_criteria()))
        return _judged(wanted, "", Measurement(None, f"Unknown criterion {name!r}; allowed: {allowed}."))
    measured = (
        measures.longest_outage(evidence, wanted.faults) if wanted.faults else criterion.measure(evidence)
    )
    if evidence.incomplete and criterion.final and measured.value is not None:
        measured = _shortened(measured, name, evidence)
    elif evidence.incomplete:
        measured = Measurement(None, f"{name} could not be measured: {evidence.incomplete}")
    judged = _judged(wanted, criterion.unit, measured)
    if judged.verdict == "fail" and not criterion.decisive:
        judged.verdict = "unknown"
    return judged


def _promql(wanted: PlannedCriterion, evidence: Evidence) -> Measurement:
    """Return the worst value that a criterion's own expression had over the declared duration."""
    lines = (series_of_criterion(evidence.records.metrics, wanted.name) or {}).get("lines")
    if not lines:
        return Measurement(
            None, f"The expression of {wanted.name} gave no value{measures.why(evidence, wanted.name)}."
        )
    measured = measures.worst(lines, wanted.comparison in ("<", "<="), wanted.name, evidence)
    return _shortened(measured, wanted.name, evidence) if evidence.incomplete else measured


def _shortened(measured: Measurement, name: str, evidence: Evidence) -> Measurement:
    """Add a doubt to a measurement that does not cover the whole run."""
    return replace(
        measured, doubt=measured.doubt or f"{name} was not measured until the end: {evidence.incomplete}"
    )


def _holds_at_worst(wanted: PlannedCriterion, measured: Measurement) -> bool:
    worst_case = measured.worst_case
    return worst_case is not None and COMPARISONS[wanted.comparison](worst_case, wanted.threshold)


def _shown_value(wanted: PlannedCriterion, measured: Measurement) -> float | None:
    """Return the value as sentences have it, if that gives the same verdict as the exact one."""
    if measured.value is None or measured.shown is None:
        return measured.value
    holds = COMPARISONS[wanted.comparison]
    is_on_same_side = holds(measured.shown, wanted.threshold) == holds(measured.value, wanted.threshold)
    return measured.shown if is_on_same_side else measured.value


def _judged(wanted: PlannedCriterion, unit: str, measured: Measurement) -> JudgedCriterion:
    name, value, reason = wanted.name, _shown_value(wanted, measured), measured.reason
    verdict: Verdict = "pass"
    if value is None or not math.isfinite(value):
        verdict, value = "unknown", None
    elif not COMPARISONS[wanted.comparison](value, wanted.threshold):
        verdict = "fail"
        suffix = "" if unit in ("", "ratio") else f" {unit}"
        bound = f"{BOUNDS[wanted.comparison]}{wanted.threshold:g}{suffix}"
        reason = f"{name} {rounded(value)}{suffix}, allowed {bound}."
        reason += f" {measured.example}" if measured.example else ""
    elif measured.doubt and not _holds_at_worst(wanted, measured):
        verdict, value, reason = "unknown", None, measured.doubt
    return JudgedCriterion(
        name=name, threshold=wanted.threshold, comparison=wanted.comparison, actual=value, unit=unit,
        verdict=verdict, reason=reason,
    )  # fmt: skip
