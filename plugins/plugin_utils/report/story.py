# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Describe each anomaly for a reader who does not know the checker: sentences and a diagram."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ...module_utils.words import listed
from ..checkers.findings import MOST_OPERATIONS
from ..plan.fault_words import applied_faults
from ..records.results import Anomaly, Explanation, Results
from ..records.run_records import FaultPeriod, RunRecords
from .requests import about
from .spacetime import Diagram, diagram, label

MOST_STORIES = 20


@dataclass(frozen=True, slots=True)
class Story:
    """What the page shows of an anomaly."""

    check: str
    anomaly: Anomaly
    sentences: list[str]
    diagram: Diagram | None


def stories(results: Results, records: RunRecords) -> list[Story]:
    """Return the example of each check, then the next anomaly of each, and so on; the gravest first."""
    ranked = [
        (rank, check.name, one)
        for check in results.checks
        for rank, one in enumerate(sorted(check.anomalies, key=lambda one: one.order))
    ]
    ranked.sort(key=lambda item: (item[0], item[2].order))
    faults = _faults(results, records)
    return [_story(check, one, faults) for _, check, one in ranked[:MOST_STORIES]]


def _faults(results: Results, records: RunRecords) -> list[FaultPeriod]:
    if records.plan is None:
        return records.history_faults
    return [FaultPeriod(*one[:3]) for one in applied_faults(records.plan, results.faults)]


def _story(check: str, anomaly: Anomaly, faults: Sequence[FaultPeriod]) -> Story:
    why = anomaly.explanation
    if why is None:
        return Story(
            check, anomaly, [anomaly.message], diagram(anomaly.operations[-MOST_OPERATIONS:], None, faults)
        )
    meanwhile = _meanwhile(faults, min(one.invoke_s for one in anomaly.proof), why.at_s)
    sentences = [_what(why), f"It is impossible because {why.cause}.", meanwhile]
    return Story(
        check, anomaly, sentences, diagram([*why.others[-MOST_OPERATIONS:], why.first], why.first, faults)
    )


def _what(why: Explanation) -> str:
    """Name the wrong answer, and the last answer of the proof before its request."""
    first = why.first
    source = f" from {first.node}" if first.node else ""
    text = (
        f"{'The first' if why.earliest else 'An'} impossible answer was \u201c{label(first)}\u201d, "
        f"which client {first.process} got{source} at {why.at_s:.3f} s"
    )
    earlier = {
        op.complete_s: op
        for op in why.others
        if op.outcome == "ok" and op.complete_s and op.complete_s < first.invoke_s
    }
    # An operation with another value explains more than the one that merely supplied this answer.
    earlier = {at_s: op for at_s, op in earlier.items() if op.value != first.value} or earlier
    if not earlier:
        return f"{text}."
    last, delay = earlier[max(earlier)], about(why.at_s - max(earlier))
    return f"{text}, {delay} after {last.node or 'the system'} had confirmed \u201c{label(last)}\u201d."


def _meanwhile(faults: Sequence[FaultPeriod], from_s: float, to_s: float) -> str:
    """Name the faults that were active in a period, or else the last one before it."""
    begun = [one for one in faults if one.from_s <= to_s]
    if active := [f"{one.text} (from {one.from_s:.3f} s)" for one in begun if one.to_s >= from_s]:
        return f"During these operations {listed(active)}."
    if not begun:
        return "No fault is recorded up to that time."
    last = max(begun, key=lambda one: one.to_s)
    return f"No fault was active; the last one ({last.text}) had ended {about(from_s - last.to_s)} earlier."
