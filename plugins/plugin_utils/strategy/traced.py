# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the tracers of an episode have seen. Pure."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from itertools import islice

from pydantic import BaseModel

from ...module_utils.tracing.points import MOST_POINTS, parse_point
from ...module_utils.values import whole
from ..inputs.printable import printable
from ..records.ledger_entry import number
from ..records.results import Results
from ..records.run_records import RunRecords


class Traced(BaseModel):
    """The `points` that a tracer has listed, with their counts, or whether it `reached` its own."""

    points: dict[str, int] = {}
    reached: bool = False
    led: bool = False
    """Whether its node was the leader when the fault started."""
    note: str = ""


def traced_in(results: Results, records: RunRecords) -> dict[str, Traced]:
    """Return the report of each tracer, by the id of its fault."""
    return {
        fault.id: Traced(
            points={} if "missed" in each.figures else dict(_valid_points(each.figures.get("points"))),
            reached="missed" not in each.figures,
            led=_led(records, node, each.applied_s or 0.0),
            note=printable(each.figures.get("note", ""), 300),
        )
        for fault in results.faults
        for node, each in fault.evidence.nodes.items()
        if "occurred" in each.figures
    }


def _valid_points(given: object) -> Iterator[tuple[str, int]]:
    """Yield the points that a scenario accepts; a node may report anything."""
    for point, count in islice(given.items(), MOST_POINTS) if isinstance(given, dict) else ():
        with contextlib.suppress(ValueError):
            yield parse_point(point), whole(1, 10**9)(count)


def _led(records: RunRecords, node: str, at_s: float) -> bool:
    own = (each for each in records.samples if each.get("node") == node)
    before = [each for each in own if number(each.get("t_s"), 0.0) <= at_s]
    return bool(before and before[-1].get("leader"))
