# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Measures: pure functions that compute one number from a run's evidence, or say why there is none."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import numpy as np

from ...module_utils.words import listed, rounded
from ..records.columns import Bools, Columns, Floats, quantile_ms
from ..records.outage import Outage
from ..records.plan import Plan
from ..records.results import JudgedCheck, JudgedFault
from ..records.run_records import RunRecords
from .cut_members import noticed_s
from .measured import Windows, first_gap, series_named, worst_value
from .outage_periods import held_up
from .outages import find_outages, outages_of_faults, requests_of

COMPARISONS: dict[str, Callable[[float, float], bool]] = {
    ">=": operator.ge,
    "<=": operator.le,
    ">": operator.gt,
    "<": operator.lt,
    "==": operator.eq,
}
NOT_PASSED = "detection_power is measured only if everything else has passed."


@dataclass(frozen=True, slots=True)
class Evidence:
    """The input of all measures; times are seconds since the start instant of the run."""

    plan: Plan
    records: RunRecords
    columns: Columns
    faults: Sequence[JudgedFault] = ()
    checks: Sequence[JudgedCheck] = ()
    down: Windows = field(default_factory=dict)
    cut_members: Mapping[str, Sequence[str]] = field(default_factory=dict)
    """The members that each fault leaves without a majority."""
    incomplete: str = ""
    """Why the record of the load is incomplete; empty if it is complete."""


@dataclass(frozen=True, slots=True)
class Measurement:
    """A number in the criterion's unit, or None and the reason why there is none.

    With a `doubt`, some data is missing: the number can fail the criterion, but not pass it, unless the
    `worst_case` passes too. `example` shows what made it fail. `shown` is the number as sentences have
    it; it replaces the exact one in the results, unless it is on the other side of the limit.
    """

    value: float | None
    reason: str = ""
    doubt: str = ""
    example: str = ""
    worst_case: float | None = None
    shown: float | None = None


def system_availability(evidence: Evidence) -> Measurement:
    """Share of the failover clients' operations that were answered in time; ratio."""
    columns, chosen = evidence.columns, _judged_clients(evidence)
    if not chosen.any():
        failover = evidence.plan.clients(pinned=False)
        return _no_operations("of a failover client was due" if failover else "was due")
    in_time = columns.answered & (columns.latency_s <= columns.timeout_s)
    share = float(in_time[chosen].mean())
    if not evidence.plan.closed:
        return Measurement(share)
    requests = replace(requests_of(evidence.plan, columns, chosen), answered=in_time[chosen])
    waiting = held_up(requests, math.inf, evidence.plan.duration_s)[1]
    by_time = share if np.isnan(waiting).all() else 1 - float(np.nanmean(waiting))
    doubt = (
        f"system_availability is {rounded(share)} by requests, but {rounded(by_time)} by time: users who "
        "wait for answers send little during an outage. Use a URL or a rate as the load."
    )
    return Measurement(share, doubt=doubt, worst_case=by_time)


def longest_outage(evidence: Evidence, fault_ids: Sequence[str] = ()) -> Measurement:
    """Seconds of the longest outage of some faults, or else of the whole run.

    A scenario that only inherits the limit need not have faults that outlast it. So an outage that one of
    `fault_ids` ends with its heal leaves no doubt.
    """
    outages = find_outages(evidence.plan, evidence.columns, evidence.faults)
    if outages.unmeasured:
        return Measurement(None, f"Outages cannot be measured: {outages.unmeasured}.")
    found = outages.found
    if fault_ids:
        found = outages_of_faults(fault_ids, found, evidence.plan, evidence.faults)
    if not found:
        return Measurement(0.0)
    longest = max(found, key=lambda outage: outage.proved_s)
    measured = Measurement(longest.proved_s, example=outage_words(longest), shown=longest.least_s)
    unended = (outage for outage in found if outage.until_end or (outage.until_heal and not fault_ids))
    if cut_short := next(unended, None):
        what = "load" if cut_short.until_end else "fault"
        return replace(measured, doubt=f"{outage_words(cut_short)} Let the {what} outlast longest_outage.")
    vaguest = max(found, key=lambda outage: outage.length_s)
    doubt = f"{outage_words(vaguest)} Users who wait for answers cannot tell more; use a URL or a rate."
    return replace(measured, doubt=doubt, worst_case=vaguest.length_s)


def outage_words(outage: Outage) -> str:
    """Return a sentence on the length of an outage, and on the faults that it met."""
    words = f"An outage of {outage.words} began at {outage.from_s:.1f} s"
    if outage.began_before:
        words += f", before fault {listed(outage.during)}"
    elif outage.during:
        words += f", during fault {listed(outage.during)}"
    elif outage.after:
        words += f", after the end of fault {outage.after}"
    if outage.is_cut_short:
        words += f", and lasted until {'the end of the load' if outage.until_end else 'the end of the fault'}"
    return f"{words}."


def error_rate(evidence: Evidence) -> Measurement:
    """Share of all operations due that failed or got no answer; ratio."""
    if not len(evidence.columns):
        return _no_operations("was due")
    return Measurement(float((~evidence.columns.answered).mean()))


def data_consistency(evidence: Evidence) -> Measurement:
    """Share of the checked keys in which no checker found a violation; ratio."""
    details = [check.detail for check in evidence.checks]
    keys, failed = sum(one.keys for one in details), sum(len(one.failed_keys) for one in details)
    undecided = sum(one.undecided for one in details)
    verdicts = {check.verdict for check in evidence.checks}
    if "fail" in verdicts and not failed:
        return Measurement(None, "A check failed without naming a key.")
    doubt = "A check is undecided." if verdicts - {"pass", "fail"} else ""
    if undecided:
        doubt = f"{undecided} of {keys} keys are undecided."
    if doubt and not failed:
        return Measurement(None, doubt)
    if not keys:
        return Measurement(None, "No key was checked.")
    return Measurement(max(0.0, (keys - failed) / keys), doubt=doubt)


def recovery_time(evidence: Evidence) -> Measurement:
    """Seconds that the slowest recovery from a fault took."""
    if not evidence.faults:
        return Measurement(None, "The run had no fault to recover from.")
    worst = 0.0
    for fault in evidence.faults:
        recovery = fault_recovery(evidence, fault)
        if recovery.value is None:
            return recovery
        worst = max(worst, recovery.value)
    return Measurement(worst)


def fault_recovery(evidence: Evidence, fault: JudgedFault) -> Measurement:
    """Seconds from the end of ``fault`` until the requests of all client groups succeed again.

    They must keep succeeding for the plan's recovery window. If faults overlap, the time counts from the end
    of the last one.
    """
    if fault.reverted_s is None:
        return Measurement(None, f"The end of fault {fault.id} was not proved.")
    end_s = _joint_end_s(evidence.faults, fault.reverted_s)
    columns, window_s = evidence.columns, evidence.plan.recovery_window_s
    start_s = _settled_from(columns, end_s, window_s, evidence.plan.duration_s)
    if start_s is None:
        return Measurement(
            None, f"The load ended before requests had succeeded for {window_s:g} s after fault {fault.id}."
        )
    window = (columns.intended_s >= start_s) & (columns.intended_s < start_s + window_s)
    firsts = [columns.complete_s[window & (columns.client == group)] for group in range(len(columns.clients))]
    if not all(len(times) for times in firsts):
        return Measurement(None, f"A client group sent nothing in the {window_s:g} s after fault {fault.id}.")
    return Measurement(max(float(np.min(times)) for times in firsts) - end_s)


def _joint_end_s(faults: Sequence[JudgedFault], end_s: float) -> float:
    """Return the end of the last fault that overlaps ``end_s``, directly or through other faults."""
    windows = [(fault.applied_s, fault.reverted_s) for fault in faults]
    for from_s, to_s in sorted((a, b) for a, b in windows if a is not None and b is not None):
        if from_s <= end_s < to_s:
            end_s = to_s
    return end_s


def partition_detection_time(evidence: Evidence) -> Measurement:
    """Seconds that the slowest member without a majority took to report that it is unhealthy."""
    cuts = [fault for fault in evidence.faults if evidence.cut_members.get(fault.id)]
    if not cuts:
        return Measurement(None, "No partition left a member without a majority.")
    worst, doubt = 0.0, ""
    for fault in cuts:
        from_s, to_s = fault.applied_s, fault.reverted_s
        if from_s is None or to_s is None:
            return Measurement(None, f"The start or the end of fault {fault.id} was not proved.")
        for node in evidence.cut_members[fault.id]:
            after_s = noticed_s(evidence.records.samples, node, from_s, to_s, evidence.plan.sample_every_s)
            if after_s is None:
                return Measurement(None, f"{node} did not report its health throughout fault {fault.id}.")
            if math.isinf(after_s):
                after_s = to_s - from_s
                until = f"until fault {fault.id} ended, after {rounded(after_s)} s"
                doubt = f"{node} reported that it was healthy {until}."
            worst = max(worst, after_s)
    return Measurement(worst, doubt=doubt)


def average_response_time(evidence: Evidence) -> Measurement:
    """Mean time from intended send to answer, or until the client gave up; milliseconds."""
    latency_s, _ = _response_times(evidence)
    return Measurement(float(latency_s.mean() * 1000.0)) if len(latency_s) else _no_operations("was answered")


def p95_response_time(evidence: Evidence) -> Measurement:
    """95th percentile of the time from intended send to answer; milliseconds."""
    latency_s, timed_out = _response_times(evidence)
    if not len(latency_s):
        return _no_operations("was answered")
    least = quantile_ms(latency_s, 0.95)
    exact = least == quantile_ms(np.where(timed_out, np.inf, latency_s), 0.95)
    doubt = (
        f"The response time is at least {rounded(least)} ms, as {int(timed_out.sum())} operations timed out."
    )
    return Measurement(least, doubt="" if exact else doubt)


def _response_times(evidence: Evidence) -> tuple[Floats, Bools]:
    """Return how long clients waited, at most until the timeout, and which operations timed out."""
    columns = evidence.columns
    timed_out = ~columns.answered & ~(columns.latency_s < columns.timeout_s)
    chosen = _judged_clients(evidence) & (columns.answered | timed_out)
    return np.where(timed_out, columns.timeout_s, columns.latency_s)[chosen], timed_out[chosen]


def throughput(evidence: Evidence) -> Measurement:
    """Answered operations per second of the declared duration."""
    if not len(evidence.columns):
        return _no_operations("was due")
    return Measurement(float(evidence.columns.answered.sum()) / evidence.plan.duration_s)


def memory_usage(evidence: Evidence) -> Measurement:
    """Highest share of its own memory limit that a node of the system used; ratio."""
    return _highest(evidence, "memory_share")


def gc_pressure(evidence: Evidence) -> Measurement:
    """Highest share of time that a member of the system spent in garbage collection pauses; ratio."""
    return _highest(evidence, "gc_pressure")


def _highest(evidence: Evidence, name: str) -> Measurement:
    """Return the highest value of a series among the nodes of the system, which must all be in it."""
    series, members = series_named(evidence.records.metrics, name), evidence.plan.monitor.endpoints
    if series is None:
        return Measurement(None, f"No series {name} was recorded{why(evidence, name)}.")
    lines = {str((line.get("labels") or {}).get("node")): line for line in series["lines"]}
    missing = [node for node in members if node not in lines]
    if missing or not members:
        return Measurement(
            None, f"No {name} was recorded for {', '.join(missing) or 'any node'}{why(evidence, name)}."
        )
    return worst([lines[node] for node in members], True, name, evidence)


def worst(lines: Sequence[Mapping[str, Any]], highest: bool, name: str, evidence: Evidence) -> Measurement:
    """Return the worst value, with a doubt if a line is missing for too long."""
    value = worst_value(lines, highest, evidence.plan.duration_s)
    gap = first_gap(lines, evidence.plan.duration_s, evidence.down)
    if value is None:
        return Measurement(None, f"{name} gave no value within the declared duration.")
    return Measurement(value, doubt=f"{name} was not measured throughout: {gap}." if gap else "")


def why(evidence: Evidence, name: str) -> str:
    """Return the recorded reason why a series is missing; empty if there is none."""
    problems = map(str, evidence.records.metrics.get("problems") or [])
    problem = next((each for each in problems if each.startswith(f"{name}: ")), "")
    return f": {problem.removeprefix(f'{name}: ').rstrip('.')}" if problem else ""


def log_errors(evidence: Evidence) -> Measurement:
    """Number of error lines in the system's own logs."""
    if not evidence.plan.logs.nodes:
        return Measurement(None, "No node's log was checked.")
    lines = evidence.records.log_errors
    unread = evidence.records.unread_logs
    return Measurement(float(len(lines)), doubt=unread[0].reason if unread else "")


def detection_power(evidence: Evidence) -> Measurement:
    """Share of planted violations that the checks noticed, for the type that they noticed least."""
    detections = evidence.records.would_have_caught
    if detections is None:
        return Measurement(None, NOT_PASSED)
    least = min(detections, key=lambda one: one.share, default=None)
    if least is None:
        reason = "No violation could be planted: the workload lacks support, or the history is too long."
        return Measurement(None, reason)
    example = f"The checks noticed {least.caught} of {least.planted} planted violations ({least.violation})."
    return Measurement(least.share, example=example)


def checked(name: str) -> Callable[[Evidence], Measurement]:
    """Return the measure of a checker: the number of keys with an anomaly, None if it is undecided."""

    def measure(evidence: Evidence) -> Measurement:
        check = next((check for check in evidence.checks if check.name == name), None)
        if check is None:
            return Measurement(None, f"The checker {name} did not run.")
        if check.verdict == "pass" or check.detail.failed_keys:
            return Measurement(float(len(check.detail.failed_keys)))
        return Measurement(None, f"The checker {name} is undecided.")

    return measure


def _no_operations(what: str) -> Measurement:
    return Measurement(None, f"No operation {what}.")


def _judged_clients(evidence: Evidence) -> Bools:
    """Choose the operations of failover clients, or all if no client fails over."""
    columns, failover = evidence.columns, evidence.plan.clients(pinned=False)
    if not failover:
        return np.full(len(columns), True)
    numbers = [number for number, name in enumerate(columns.clients) if name in failover]
    return np.isin(columns.client, numbers)


def _settled_from(columns: Columns, end_s: float, window_s: float, duration_s: float) -> float | None:
    """Return the first due time after ``end_s`` from which all operations are answered for ``window_s``."""
    after = columns.intended_s >= end_s
    times_s, answered = columns.intended_s[after], columns.answered[after]
    gaps = np.flatnonzero(~answered)
    starts = np.concatenate(([0], gaps + 1))
    ends_s = np.append(times_s[gaps], np.inf)
    for start, next_gap_s in zip(starts, ends_s, strict=True):
        if start >= len(times_s) or times_s[start] + window_s > duration_s:
            return None
        if times_s[start] + window_s <= next_gap_s:
            return float(times_s[start])
    return None
