# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Describe each anomaly for a reader who does not know the checker: sentences, a diagram and log lines."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from ...module_utils.words import duration, listed
from ..checkers.findings import MOST_OPERATIONS
from ..records.log_lines import AROUND_S, LogLine
from ..records.results import Anomaly, Explanation, Results
from ..records.run_records import FaultPeriod, RunRecords
from .fault_words import as_applied, happened
from .spacetime import Diagram, diagram, label

MOST_STORIES = 20
MOST_MESSAGES, MOST_NOTABLE = 6, 2
"""The most different log messages of one node that are folded away, and that are shown."""


@dataclass(frozen=True, slots=True)
class Story:
    """What the page shows of an anomaly; each log line has the number of lines that it stands for."""

    check: str
    anomaly: Anomaly
    sentences: list[str]
    diagram: Diagram | None
    lines: dict[LogLine, int]
    more_lines: int = 0
    folded: dict[LogLine, int] = field(default_factory=dict)
    """The lines that are neither errors nor changes of state."""


def stories(results: Results, records: RunRecords, lines: Sequence[LogLine]) -> list[Story]:
    """Return the example of each check, then the next anomaly of each, and so on; the gravest first."""
    ranked = [
        (rank, check.name, one)
        for check in results.checks
        for rank, one in enumerate(sorted(check.anomalies, key=lambda one: one.order))
    ]
    ranked.sort(key=lambda item: (item[0], item[2].order))
    faults = _faults(results, records)
    return [_story(check, one, faults, lines) for _, check, one in ranked[:MOST_STORIES]]


def _faults(results: Results, records: RunRecords) -> list[FaultPeriod]:
    if records.plan is None:
        return records.history_faults
    plan = as_applied(records.plan, results.faults)
    applied = ((one, plan.fault(one.id)) for one in results.faults if one.applied_s is not None)
    return [FaultPeriod(*one.window(planned), happened(planned)) for one, planned in applied]


def _story(check: str, anomaly: Anomaly, faults: Sequence[FaultPeriod], lines: Sequence[LogLine]) -> Story:
    why = anomaly.explanation
    if why is None:
        return Story(
            check,
            anomaly,
            [anomaly.message],
            diagram(anomaly.operations[-MOST_OPERATIONS:], None, faults),
            {},
        )
    near = [line for line in lines if abs(line.at_s - why.at_s) <= AROUND_S]
    chosen = _different([line for line in near if line.notable], why.at_s, MOST_NOTABLE)
    shown = set(map(_pattern, chosen))
    folded = _different([line for line in near if _pattern(line) not in shown], why.at_s, MOST_MESSAGES)
    sentences = [_what(why), f"It is impossible because {why.cause}.", _meanwhile(faults, why.at_s)]
    drawn = diagram([*why.others[-MOST_OPERATIONS:], why.first], why.first, faults, list(chosen))
    more = len(near) - sum(chosen.values()) - sum(folded.values())
    return Story(check, anomaly, sentences, drawn, chosen, more, folded)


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
    last, delay = earlier[max(earlier)], _about(why.at_s - max(earlier))
    return f"{text}, {delay} after {last.node or 'the system'} had confirmed \u201c{label(last)}\u201d."


def _meanwhile(faults: Sequence[FaultPeriod], at_s: float) -> str:
    """Name the faults that were active at an instant, or else the last one before it."""
    begun = [one for one in faults if one.from_s <= at_s]
    if active := [f"{one.text} (since {one.from_s:.3f} s)" for one in begun if one.to_s >= at_s]:
        return f"At that time {listed(active)}."
    if not begun:
        return "No fault is recorded up to that time."
    last = max(begun, key=lambda one: one.to_s)
    return f"No fault was active; the last one ({last.text}) had ended {_about(at_s - last.to_s)} earlier."


def _about(seconds: float) -> str:
    return duration(float(f"{seconds:.3g}"))


def _different(lines: Sequence[LogLine], at_s: float, most: int) -> dict[LogLine, int]:
    """Count lines that start alike but for numbers; keep those of each node nearest to an instant."""
    nodes: defaultdict[str, dict[tuple[str, str], list[LogLine]]] = defaultdict(dict)
    for line in sorted(lines, key=lambda line: abs(line.at_s - at_s)):
        nodes[line.node].setdefault(_pattern(line), []).append(line)
    groups = (group for own in nodes.values() for group in list(own.values())[:most])
    return dict(sorted((group[0], len(group)) for group in groups))


def _pattern(line: LogLine) -> tuple[str, str]:
    return line.node, re.sub(r"\w*\d\w*", "", line.text)[:50]
