# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the series of an episode have seen and done. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from typing import Any

from pydantic import BaseModel

from ...module_utils.tracing.hits import ANY, MAX_HITS, MAX_LISTED, Hit
from ..inputs.printable import printable
from ..records.ledger_entry import number
from ..records.results import Results
from ..records.run_records import RunRecords


class Traced(BaseModel):
    """The `hits` of a series in order, the points that it has `seen`, and the actions that succeeded."""

    hits: list[str] = []
    seen: list[str] = []
    actions_done: list[str] = []
    had_time_left: bool = False
    """Whether it got through the untried points and their later occurrences."""
    note: str = ""

    @classmethod
    def of(cls, figures: Mapping[str, Any], actions: list[str]) -> Traced:
        """Return what is valid in the evidence of a series with these actions; a node may report anything."""
        hits = [hit.get("at") for hit in _items(figures.get("hits"), MAX_HITS) if isinstance(hit, dict)]
        return cls(
            hits=_valid_hits(hits, actions),
            seen=_valid_hits(_items(figures.get("seen"), MAX_LISTED), actions),
            actions_done=[
                name for name in actions if name in _items(figures.get("actions_done"), len(actions))
            ],
            had_time_left=number(figures.get("rounds"), 0.0) >= 2,
            note=printable(figures.get("note", ""), 300),
        )


def traced_in(results: Results, records: RunRecords) -> dict[str, Traced]:
    """Return the report of each series, by the id of its fault."""
    if not records.plan:
        return {}
    traced = {}
    for fault in results.faults:
        for node in fault.evidence.nodes.values():
            params = records.plan.fault(fault.id).params
            if params.get("point") == ANY:
                traced[fault.id] = Traced.of(node.figures, params.get("during", []))
    return traced


def _items(given: object, most: int) -> list[object]:
    return given[:most] if isinstance(given, list) else []


def _valid_hits(texts: Sequence[object], actions: list[str]) -> list[str]:
    hits = []
    for text in texts:
        with contextlib.suppress(ValueError):
            hits.append(Hit.parse(text))
    return [str(hit) for hit in hits if not hit.action or hit.action in actions]
