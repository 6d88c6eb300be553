# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Worst values and gaps of a run's Prometheus series (`metrics.json`). All functions are pure."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence

from ..records.ledger_entry import Entry
from ..records.plan import Plan
from ..records.results import JudgedFault

ABSENT_S = 5
"""Seconds in a row for which a series may be missing; a longer gap leaves the result in doubt."""
BOOT_S = 15.0
"""Seconds after a planned power cut for which a node's series may still be missing."""

Windows = Mapping[str, Sequence[tuple[float, float]]]
"""The periods in which each node was switched off by the plan."""


def series_named(metrics: Entry, name: str) -> Entry | None:
    """Return a series of the testbed or of the system by its name."""
    series = metrics.get("series") or []
    return next((each for each in series if each.get("name") == name and not each.get("criterion")), None)


def series_of_criterion(metrics: Entry, name: str) -> Entry | None:
    """Return the series of a criterion's own expression."""
    return next((each for each in metrics.get("series") or [] if each.get("criterion") == name), None)


def points_of(line: Entry, duration_s: float) -> list[tuple[float, float]]:
    """Return the points of one line within the declared duration."""
    pairs = [(float(at), float(value)) for at, value in line.get("points") or []]
    return [(at, value) for at, value in pairs if 0 <= at <= duration_s and math.isfinite(value)]


def worst_value(lines: Iterable[Entry], highest: bool, duration_s: float) -> float | None:
    """Return the highest, or the lowest, value of all lines within the declared duration."""
    values = [value for line in lines for _at, value in points_of(line, duration_s)]
    return (max if highest else min)(values, default=None)


def first_gap(lines: Iterable[Entry], duration_s: float, down: Windows) -> str:
    """Describe the first gap of any line that is too long; empty if there is none."""
    for line in lines:
        node = str((line.get("labels") or {}).get("node"))
        seen = {round(at) for at, _value in points_of(line, duration_s)}
        for from_s, to_s in _absences(seen, duration_s, down.get(node, ())):
            return f"{line.get('label')} is missing from {from_s} s to {to_s} s"
    return ""


def _absences(
    seen: set[int], duration_s: float, down: Sequence[tuple[float, float]]
) -> Iterator[tuple[int, int]]:
    """Yield the first and the last second of each gap that is too long, except for planned power cuts."""
    absent: list[int] = []
    for second in [*range(math.floor(duration_s) + 1), None]:
        excused = second is not None and any(from_s <= second <= to_s for from_s, to_s in down)
        if second is not None and second not in seen and not excused:
            absent.append(second)
            continue
        if len(absent) > ABSENT_S:
            yield absent[0], absent[-1]
        absent = []


def switched_off(plan: Plan, faults: Iterable[JudgedFault]) -> dict[str, list[tuple[float, float]]]:
    """Return when each node was switched off by the plan, including the time to boot."""
    windows: dict[str, list[tuple[float, float]]] = {}
    for fault in faults:
        planned = plan.fault(fault.id)
        if planned.takes_down and planned.power and fault.applied_s is not None:
            from_s, to_s = fault.window(planned)
            for node in planned.power:
                windows.setdefault(node, []).append((from_s, to_s + BOOT_S))
    return windows
