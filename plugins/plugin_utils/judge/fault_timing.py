# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find how late a fault started, and whether the faults of a run kept their planned order.

A node knows only a span of time in which a fault started or ended. Two events count as swapped only if their
spans do not overlap. Times are seconds since the start instant.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from ..records.ledger_entry import number
from ..records.plan_faults import PlannedFault
from .node_acts import EDGE_S, NodeActs

SWAP_S = 0.02
"""Seconds by which two events must be swapped to count; a busy agent is often some milliseconds late."""


class Span(NamedTuple):
    """The earliest and the latest time at which something can have happened."""

    earliest_s: float
    latest_s: float


class Edge(NamedTuple):
    """The start or the end of a fault on one node."""

    fault: str
    is_start: bool
    planned_s: float
    span: Span


def start_of(node: NodeActs) -> Span | None:
    """Return when a fault started on a node; None if it never did."""
    if node.by_itself:
        # Probes cannot tell the effect from that of another fault. The kernel is on time if it has the rules.
        load = node.first("load")
        loaded_s = number((load or {}).get("t_s"), node.start_s)
        return Span(max(node.start_s, loaded_s - EDGE_S), max(node.start_s, loaded_s)) if load else None
    span = _act(node, "apply")
    if span is None:
        return None
    prepared_s = number(node.tally()["figures"].get("prepared_ms"), 0.0) / 1000.0
    return Span(min(span.earliest_s + prepared_s, span.latest_s), span.latest_s)


def end_of(node: NodeActs) -> Span | None:
    """Return when a fault ended on a node; None if that is unknown."""
    if node.first("interrupted") or node.first("reverted"):
        return None
    if node.by_itself:
        return Span(node.end_s, node.end_s)
    span = _act(node, "revert")
    if span and node.blocked:  # the rules of a partition expire, even if the agent is late
        return Span(min(span.earliest_s, node.end_s), span.latest_s)
    return span


def _act(node: NodeActs, event: str) -> Span | None:
    felt_s = node.felt_s(event)
    if felt_s is None:
        return None
    return Span(felt_s - number((node.first(event) or {}).get("resolution_ms"), math.inf) / 1000.0, felt_s)


def late_ms(acts: Sequence[NodeActs]) -> float | None:
    """Return how long after its planned start the fault was in place on the last node; None if on none."""
    delays_s = [span.latest_s - node.start_s for node in acts if (span := start_of(node))]
    return round(max(0.0, *delays_s) * 1000, 3) if delays_s else None


def swaps(faults: Sequence[PlannedFault], acts_of: Mapping[str, Sequence[NodeActs]]) -> dict[str, str]:
    """Return a sentence for each fault that was so late that another one overtook it, by its id."""
    timed = [fault for fault in faults if not (fault.when or fault.until)]
    edges = [edge for fault in timed for edge in _edges(fault, acts_of[fault.id])]
    pairs = [(late, other) for late in edges for other in edges if _is_overtaken(late, other)]
    pairs.sort(key=lambda pair: _swapped_s(*pair))  # the widest of each fault comes last, and stays
    return {late.fault: _sentence(late, other) for late, other in pairs}


def _edges(fault: PlannedFault, acts: Sequence[NodeActs]) -> Iterator[Edge]:
    """Yield the start and the end on the first and on the last node."""
    started = [node for node in acts if node.idle is None and start_of(node)]
    for is_start, planned_s, span_of in ((True, fault.start_s, start_of), (False, fault.end_s, end_of)):
        if spans := [span for node in started if (span := span_of(node))]:
            yield Edge(fault.id, is_start, planned_s, min(spans, key=lambda span: span.latest_s))
            yield Edge(fault.id, is_start, planned_s, max(spans))


def _swapped_s(late: Edge, other: Edge) -> float:
    return late.span.earliest_s - other.span.latest_s


def _is_overtaken(late: Edge, other: Edge) -> bool:
    has_order = late.fault != other.fault and (late.is_start or other.is_start)
    return has_order and round(other.planned_s - late.planned_s, 6) > 0 and _swapped_s(late, other) > SWAP_S


def _sentence(late: Edge, other: Edge) -> str:
    own, others = ("started" if edge.is_start else "ended" for edge in (late, other))
    return (
        f"Fault {late.fault} {own} at least {_swapped_s(late, other):.3f} s after {other.fault} {others}; "
        f"the plan has it {other.planned_s - late.planned_s:.3f} s before."
    )
