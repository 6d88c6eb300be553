# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The failures that a slow machine can explain (docs/reference/criteria.md#a-starved-machine). Pure.

Where the lab's waiting was measured, each failure is compared with the waiting in its own time. Elsewhere,
only the CPU time that others took is known, and it excuses a whole phase of the run.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import numpy as np

from ...records.judgement import LATE_RETURN, Doubt, Excuse, Symptom
from ...records.ledger_entry import Entry, number
from ...records.outage import Outage
from ...records.plan_criteria import LONGEST_OUTAGE, PlannedCriterion
from ...records.results import MachineLoad
from ..criteria import GENERAL, evaluate
from ..evidence import RunEvidence
from ..holdings import overlaps, unexplained
from ..machine import (
    MAX_WAITING_SHARE,
    SEVERE_WAITING_SHARE,
    is_starved,
    is_starved_severely,
    starvation_words,
)
from ..outage_periods import Period
from ..waiting import Waiting

STARVED_MACHINE = "a starved machine"
OF_THE_LAST_WAIT = [Symptom.NOT_RECOVERED, Symptom.UNANSWERED, Symptom.MISSING_WRITES]
SYMPTOMS = [*OF_THE_LAST_WAIT, Symptom.SLOW, Symptom.NEEDED_STEP, Symptom.UNSETTLED, Symptom.STAYS_DOWN]
LEAST_SHARE = 0.1
"""A lab that waited for less than this share of a period has hardly waited; an idle machine comes close."""
MAY_BE_THE_CAUSE = "The machine was starved and may be the cause"


class Miss(NamedTuple):
    """A period that broke a limit, and the least delay in it that would explain that."""

    period: Period
    excess_s: float


class Cause(NamedTuple):
    """Starvation that may explain some symptoms. `subject` and `node` narrow it, `at_s` to one instant."""

    words: str
    covers: Sequence[Symptom]
    doubt: Doubt
    subject: str | None = None
    node: str | None = None
    at_s: float | None = None


def excuses(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield that others kept the lab waiting during a failure.

    Excuses: **A [starved machine](criteria.md#a-starved-machine)** makes the failure `unknown`. It excuses no
    unit that nothing will start, and one that exits only if systemd has timed it out. After a second wait, it
    no longer excuses a site that has not recovered.
    """
    if not evidence.plan.excuse_starvation:
        return
    waiting = evidence.waiting
    for cause in _by_waiting(evidence, waiting) if waiting else _by_shares(evidence):
        for symptom in cause.covers:
            if symptom == Symptom.NOT_RECOVERED and _has_had_enough_time(evidence):
                continue
            nodes = _excusable_nodes(symptom, evidence)
            yield Excuse(
                name=STARVED_MACHINE,
                sentence=f"{MAY_BE_THE_CAUSE}: {cause.words[0].lower()}{cause.words[1:]}",
                covers=[symptom],
                nodes=[node for node in nodes if cause.node in (None, node)],
                subjects=None if cause.subject is None else [cause.subject],
                from_s=cause.at_s or 0.0,
                to_s=cause.at_s,
                verdict="unknown",
                doubt=cause.doubt,
            )


def _has_had_enough_time(evidence: RunEvidence) -> bool:
    """Return whether a site has had two waits. A steady state may limit durations, so is left out."""
    plan = evidence.plan
    return bool(evidence.asked_again and plan.site.groups and not plan.steady_state)


def _excusable_nodes(symptom: Symptom, evidence: RunEvidence) -> list[str]:
    """Return the nodes on which more time might have prevented a symptom."""
    if symptom == Symptom.STAYS_DOWN:
        exits = [entry for entry in evidence.unhealthy if entry.get("exited")]
        crashing = {entry["node"] for entry in exits if not _has_only_timed_out(entry)}
        return sorted({entry["node"] for entry in exits} - crashing)
    entries = []
    if symptom == Symptom.NEEDED_STEP:
        entries = evidence.events("recovery_step")
    elif symptom != Symptom.SLOW:
        entries = evidence.unhealthy
    hopeless = [entry.get("node") for entry in entries if entry.get("abandoned")]
    return [host for host in evidence.plan.hosts if host not in hopeless]


def _has_only_timed_out(entry: Entry) -> bool:
    timed_out = entry.get("timed_out") or ()
    return not entry.get("abandoned") and all(unit in timed_out for unit in entry["exited"])


def _by_shares(evidence: RunEvidence) -> Iterator[Cause]:
    if (load := evidence.machine) and is_starved(load):
        yield Cause(starvation_words(load), [Symptom.SLOW], Doubt.UNDECIDED)
        # No second wait can take the step back.
        yield Cause(starvation_words(load), [Symptom.NEEDED_STEP], Doubt.STARVED)
    if (load := evidence.machine_at_end) and is_starved(load):
        yield Cause(starvation_words(load), _late_symptoms(load), Doubt.STARVED)


def _late_symptoms(load: MachineLoad) -> list[Symptom]:
    symptoms = [*OF_THE_LAST_WAIT, Symptom.STAYS_DOWN]
    if is_starved_severely(load):  # a check has already had twice its time on a busy machine
        symptoms.append(Symptom.UNSETTLED)
    return symptoms


def _by_waiting(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    yield from _of_criteria(evidence, waiting)
    yield from _of_late_return(evidence, waiting)
    yield from _of_two_holders(evidence, waiting)
    yield from _of_steps(evidence, waiting)
    yield from _of_the_last_wait(evidence, waiting)


def can_explain(waiting: Waiting, miss: Miss) -> bool:
    """Return whether the lab waited long enough to explain a miss.

    Severe starvation explains any excess, as timeouts, retries and queues then multiply the delay.
    """
    share = waiting.share_of(miss.period)
    if share >= SEVERE_WAITING_SHARE:
        return True
    return share >= LEAST_SHARE and waiting.within(miss.period) >= miss.excess_s


def _words(waiting: Waiting, period: Period) -> str:
    return (
        f"Others kept the lab waiting for up to {waiting.within(period):.1f} s "
        f"between {period.from_s:.1f} s and {period.to_s:.1f} s."
    )


def _of_criteria(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    load = Period(0.0, evidence.plan.duration_s)
    is_overloaded = waiting.share_of(load) > MAX_WAITING_SHARE and _has_timed_out_before_faults(evidence)
    for wanted in evidence.plan.criteria:
        if wanted.query is not None or wanted.name not in GENERAL or GENERAL[wanted.name].final:
            continue
        if wanted.name == "detection_power":
            continue
        if is_overloaded:  # queues keep growing, so far more requests fail than the waiting alone explains
            words = f"{_words(waiting, load)} Requests timed out even without a fault."
            yield Cause(words, [Symptom.SLOW], Doubt.UNDECIDED, wanted.name)
            continue
        if wanted.name == LONGEST_OUTAGE:
            misses = _long_outages(evidence.outages_under(wanted), wanted.threshold)
            if not all(can_explain(waiting, miss) for miss in misses):
                continue
        else:
            misses = [miss for miss in _candidates(wanted, evidence, waiting) if can_explain(waiting, miss)]
        if misses:
            worst = max((miss.period for miss in misses), key=waiting.within)
            yield Cause(_words(waiting, worst), [Symptom.SLOW], Doubt.UNDECIDED, wanted.name)


def _has_timed_out_before_faults(evidence: RunEvidence) -> bool:
    plan = evidence.plan
    starts_s = [fault.window(plan.fault(fault.id))[0] for fault in evidence.faults]
    columns = evidence.columns
    deadline_s = columns.intended_s + columns.timeout_s
    in_time = columns.complete_s < deadline_s
    return bool((~in_time & (deadline_s < min(starts_s, default=plan.duration_s))).any())


def _long_outages(outages: list[Outage], allowed_s: float) -> list[Miss]:
    """Return the outages over the limit."""
    misses = []
    for outage in outages:
        if outage.proved_s > allowed_s:
            excess_s = outage.proved_s - allowed_s
            if outage.is_cut_short:  # it might have gone on for ever, which a little waiting does not explain
                excess_s = max(excess_s, MAX_WAITING_SHARE * outage.length_s)
            misses.append(Miss(Period(outage.from_s, outage.to_s), excess_s))
    return misses


def _candidates(wanted: PlannedCriterion, evidence: RunEvidence, waiting: Waiting) -> list[Miss]:
    """Return the periods of which one must have had enough waiting to explain a missed criterion."""
    judged = evaluate(wanted, evidence.measurable)
    if judged.verdict != "fail" or judged.actual is None:
        return []
    plan = evidence.plan
    load = Period(0.0, plan.duration_s)
    excess = abs(judged.actual - wanted.threshold)
    windows = [Period(*fault.window(plan.fault(fault.id))) for fault in evidence.faults]
    if wanted.name == "recovery_time":  # a short stall starts the window of good answers again
        length_s = judged.actual + plan.recovery_window_s
        excess_s = excess - plan.recovery_window_s
        return [Miss(Period(window.to_s, window.to_s + length_s), excess_s) for window in windows]
    if wanted.name == "partition_detection_time":
        return [Miss(Period(window.from_s, window.from_s + judged.actual), excess) for window in windows]
    if judged.unit == "ms":  # a request is delayed only by the waiting in its own time
        periods = {delay.period for delays in waiting.delays.values() for delay in delays}
        stalls = [Miss(period, excess / 1000) for period in sorted(periods) if period.from_s < load.to_s]
        return [stall for stall in stalls if stall.period.length_s >= stall.excess_s]
    if judged.unit == "ratio":
        return [Miss(period, excess * load.length_s) for period in _time_of_errors(evidence)]
    return [Miss(load, excess / max(wanted.threshold, judged.actual, 1e-9) * load.length_s)]


def _time_of_errors(evidence: RunEvidence) -> list[Period]:
    """Return the time from the first to the last request without an answer in time; nothing without any."""
    columns = evidence.columns
    missed = ~(columns.answered & (columns.latency_s <= columns.timeout_s))
    if not missed.any():
        return []
    due_s = columns.intended_s[missed]
    end_s = np.fmax(columns.complete_s[missed], due_s)
    return [Period(float(due_s.min()), float(end_s.max()))]


def _of_late_return(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    promise = evidence.plan.serving_again
    served = evidence.serving_again
    if not (promise and served and served.least_s > promise.within_s):
        return
    period = Period(served.from_s, served.from_s + served.least_s)
    # The load ends soon after the limit. A site that stays down after that fails by other rules.
    if can_explain(waiting, Miss(period, served.least_s - promise.within_s)):
        yield Cause(_words(waiting, period), [Symptom.SLOW], Doubt.UNDECIDED, LATE_RETURN)


def _of_two_holders(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    limits_s = [wanted.threshold for wanted in evidence.plan.criteria if wanted.name == LONGEST_OUTAGE]
    by_address: dict[str, list[Miss]] = {}
    for overlap in overlaps(evidence.holdings) if limits_s else ():
        period = unexplained(overlap, evidence.plan, evidence.faults)
        if period.length_s > limits_s[0]:
            by_address.setdefault(overlap.address, []).append(Miss(period, period.length_s - limits_s[0]))
    for address, misses in by_address.items():
        if all(can_explain(waiting, miss) for miss in misses):
            yield Cause(_words(waiting, misses[0].period), [Symptom.SLOW], Doubt.UNDECIDED, address)


def _of_steps(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    """Yield each `recovery_step` for which the lab was starved in the wait before it."""
    plan = evidence.plan
    for entry in evidence.events("recovery_step"):
        began_s = number(entry.get("began_s"), plan.duration_s)
        wait = Period(max(began_s - plan.recovery_wait_s, 0.0), began_s)
        if waiting.share_of(wait) > MAX_WAITING_SHARE:
            node = str(entry.get("node"))
            yield Cause(_words(waiting, wait), [Symptom.NEEDED_STEP], Doubt.STARVED, node=node, at_s=began_s)


def _of_the_last_wait(evidence: RunEvidence, waiting: Waiting) -> Iterator[Cause]:
    """Yield what the waiting after the load explains; the load stands for a wait without readings."""
    from_s = evidence.asked_again.at_s if evidence.asked_again else evidence.plan.duration_s
    load = Period(0.0, evidence.plan.duration_s)
    wait = Period(from_s, waiting.end_s) if evidence.has_readings_after_load else load
    share = waiting.share_of(wait)
    if share > MAX_WAITING_SHARE:
        yield Cause(_words(waiting, wait), [*OF_THE_LAST_WAIT, Symptom.STAYS_DOWN], Doubt.STARVED)
    elif waiting.share_of(load) > MAX_WAITING_SHARE:  # a start that has timed out is not tried again
        yield Cause(_words(waiting, load), [Symptom.STAYS_DOWN], Doubt.STARVED)
    if share >= SEVERE_WAITING_SHARE:  # a check has already had twice its time on a busy machine
        yield Cause(_words(waiting, wait), [Symptom.UNSETTLED], Doubt.STARVED)
