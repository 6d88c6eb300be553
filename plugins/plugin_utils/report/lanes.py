# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The states of each node over time, as spans in seconds since the start instant."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from ..plan.fault_words import with_parameters
from ..records.ledger_entry import Entry, number
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.results import JudgedFault
from .refusals import REFUSES

FINISHED = "finished"
"""The state of a job that has succeeded."""


@dataclass(frozen=True, slots=True)
class Span:
    """One node in one state from ``from_s`` to ``to_s``: health, leadership, or the effect of a fault."""

    node: str
    kind: str
    from_s: float
    to_s: float
    label: str = ""


def health_spans(
    samples: Iterable[Entry], duration_s: float, every_s: float, jobs: Collection[str] = ()
) -> list[Span]:
    """Return the spans in which each node was healthy, unhealthy or silent."""
    spans = []
    for node, series in _by_node(samples):
        states = [(at_s, _health(sample, node in jobs)) for at_s, sample in series]
        spans += _runs(node, states, duration_s, every_s)
    return spans


def leader_spans(samples: Iterable[Entry], duration_s: float, every_s: float) -> list[Span]:
    """Return the spans in which a node reported that it was the leader."""
    spans = []
    for node, series in _by_node(samples):
        states = [(at_s, "leader" if sample.get("leader") else "") for at_s, sample in series]
        spans += [span for span in _runs(node, states, duration_s, every_s) if span.kind == "leader"]
    return spans


def fault_spans(plan: Plan, faults: Iterable[JudgedFault]) -> list[Span]:
    """Return one span per fault and node that took part: its effect, at the times observed by the node."""
    spans = []
    for fault in faults:
        planned, evidence = plan.fault(fault.id), fault.evidence
        window, kind = fault.window(planned), planned.kind.node_becomes(planned.params)
        for node in (name for name in fault.targets if name not in evidence.idle):
            own = evidence.nodes.get(node)
            from_s = window[0] if own is None or own.applied_s is None else own.applied_s
            to_s = window[1] if own is None or own.reverted_s is None else own.reverted_s
            spans.append(Span(node, kind, from_s, max(from_s, to_s), _label(planned, node)))
    return spans


def tracks(spans: Sequence[Span]) -> list[tuple[int, int]]:
    """Return each span's row within its node and the node's number of rows; overlaps get separate rows."""
    ends: dict[str, list[float]] = {}
    rows = [0] * len(spans)
    for place in sorted(range(len(spans)), key=lambda place: spans[place].from_s):
        span = spans[place]
        own = ends.setdefault(span.node, [])
        rows[place] = next((row for row, end_s in enumerate(own) if end_s <= span.from_s), len(own))
        own[rows[place] : rows[place] + 1] = [span.to_s]
    return [(row, len(ends[span.node])) for row, span in zip(rows, spans, strict=True)]


def recovery_spans(faults: Sequence[JudgedFault]) -> list[tuple[float, float]]:
    """Return the periods between the end of a fault and its recovery in which no other fault was active."""
    held = sorted((one.applied_s or 0.0, one.reverted_s or 0.0) for one in faults)
    ends = [
        one.reverted_s + one.recovery_s
        for one in faults
        if one.reverted_s is not None and one.recovery_s is not None
    ]
    spans: list[tuple[float, float]] = []
    for place, (_, to_s) in enumerate(held):
        from_s = max(end_s for _, end_s in held[: place + 1])
        until_s = held[place + 1][0] if place + 1 < len(held) else max(ends, default=0.0)
        reached_s = max((end_s for end_s in ends if end_s > to_s), default=0.0)
        if min(until_s, reached_s) > from_s:
            spans.append((from_s, min(until_s, reached_s)))
    return spans


def _label(planned: PlannedFault, node: str) -> str:
    groups = planned.params.get("groups") or {}
    side = next((f", side {name}" for name, members in groups.items() if node in members), "")
    return f"{planned.id}: {with_parameters(planned)}{side}"


def _health(sample: Entry, is_job: bool) -> str:
    if not sample.get("healthy"):
        return "not healthy"
    if is_job:
        return FINISHED
    return REFUSES if sample.get(REFUSES) else "up"


def _by_node(samples: Iterable[Entry]) -> Iterator[tuple[str, list[tuple[float, Entry]]]]:
    ordered = sorted(samples, key=lambda sample: (str(sample.get("node")), number(sample.get("t_s"), 0.0)))
    for node, series in groupby(ordered, key=lambda sample: str(sample.get("node"))):
        yield node, [(number(sample.get("t_s"), 0.0), sample) for sample in series]


def _runs(node: str, states: Sequence[tuple[float, str]], duration_s: float, every_s: float) -> list[Span]:
    """Join samples of the same state; a node without a sample for more than two intervals is silent."""
    spans: list[Span] = []
    for place, (at_s, kind) in enumerate(states):
        after_s = states[place + 1][0] if place + 1 < len(states) else max(duration_s, at_s)
        to_s = min(after_s, at_s + 2 * every_s)
        spans.append(Span(node, kind, at_s, to_s))
        if after_s > to_s:
            spans.append(Span(node, "silent", to_s, after_s))
    merged = []
    for kind, group in groupby(spans, key=lambda span: span.kind):
        members = list(group)
        merged.append(Span(node, kind, members[0].from_s, members[-1].to_s))
    return merged
