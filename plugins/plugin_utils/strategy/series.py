# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A series is a fault of a plan that acts at one point after the other. Pure.

The sweep plans *open* series, which take any untried point. A *pinned* one repeats a list of hits.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ...module_utils.tracing.hits import ANY, LOAD, START, Hit
from ...module_utils.words import listed
from .fault_plan import DrawnFault, ExtraParameters, FaultPlan
from .traced import Traced

POINT_KEYS = ("point", "occurrence", "during", "calls", "skip", "only")
"""The keys that the sweep adds to a fault, in their order."""
NAMED_HITS = 3
"""Words name the hits of a series if it has no more than these."""


def point_parameters(given: Mapping[str, Any]) -> ExtraParameters:
    """Return the sweep's own keys among those of a fault, without empty ones."""
    return tuple(
        (key, tuple(given[key]) if isinstance(given[key], list) else given[key])
        for key in POINT_KEYS
        if given.get(key)
    )


def is_series(fault: DrawnFault) -> bool:
    """Return whether a fault is a series."""
    return ("point", ANY) in fault.extra_parameters


def pinned_hits(fault: DrawnFault) -> list[Hit]:
    """Return the hits of a pinned series, in the order in which they once came; none for another fault."""
    return [Hit.parse(text) for text in dict(fault.extra_parameters).get("only", ())]


def pin(fault: DrawnFault, hits: Sequence[Hit], actions: Iterable[str] | None = None) -> DrawnFault:
    """Return a series that acts only at some hits. It keeps its actions, unless others are given."""
    during = dict(fault.extra_parameters).get("during") if actions is None else list(actions)
    only = [str(hit._replace(led=False)) for hit in hits]  # another run has other elections
    return fault._replace(extra_parameters=point_parameters({"point": ANY, "during": during, "only": only}))


def as_it_hit(plan: FaultPlan, traced: Mapping[str, Traced]) -> FaultPlan:
    """Return a plan with each open series pinned to the hits that it had."""
    for fault in plan.faults:
        if is_series(fault) and not pinned_hits(fault) and fault.id in traced and traced[fault.id].hits:
            plan = plan.with_fault(pin(fault, [Hit.parse(text) for text in traced[fault.id].hits]))
    return plan


def implied_types(fault: DrawnFault) -> set[str]:
    """Return the fault types whose work a series does itself: an action, or the kill before a start."""
    return {"action" if hit.action else "process" for hit in pinned_hits(fault) if hit.phase != LOAD}


def points_words(fault: DrawnFault) -> str:
    """Describe where a fault of the sweep acts, such as `"sync log" (occurrence 2)`."""
    parameters = dict(fault.extra_parameters)
    if not is_series(fault):
        return f'"{parameters["point"]}" (occurrence {parameters["occurrence"]})'
    hits = pinned_hits(fault)
    if not hits:
        return f"each untried {' or '.join(parameters.get('calls', ['point']))}"
    words = (
        listed([_hit_words(hit) for hit in hits])
        if len(hits) <= NAMED_HITS
        else f"{len(hits)} points in turn"
    )
    return f"{words}, with {listed(parameters['during'])} repeated" if "during" in parameters else words


def _hit_words(hit: Hit) -> str:
    phase = {START: "in a start", LOAD: "under load"}.get(hit.phase, f"in the {hit.phase}")
    return f'"{hit.point}" (occurrence {hit.occurrence} {phase})'
