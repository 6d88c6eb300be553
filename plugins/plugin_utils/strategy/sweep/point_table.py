# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Count what a sweep has seen and tried, by role and point. Pure."""

from __future__ import annotations

from ....module_utils.tracing.points import without_previous
from .sweep_results import PointResult
from .traced_states import TracedState

MAX_ROWS = 5000


class PointTable:
    """The points that have occurred in each role, and their hits.

    One verdict covers all hits of an episode. So those of a failed episode are only suspected, until one of
    them fails alone.
    """

    def __init__(self) -> None:
        self.hits = 0
        self._rows: dict[tuple[str, str], PointResult] = {}

    def add(self, state: TracedState, point: str) -> PointResult:
        """Note that a point has occurred, and return its row."""
        row = self._rows.get((state.role, point)) or PointResult(
            point=point, role=state.role, action=state.action
        )
        if len(self._rows) < MAX_ROWS:
            self._rows[state.role, point] = row
        if not state.action:  # so the point needs none
            row.action = ""
        return row

    def count(self, state: TracedState, point: str, has_failed: bool) -> None:
        """Count a hit of a judged episode."""
        self.hits += 1
        row = self.add(state, point)
        row.tried += 1
        if has_failed:
            row.suspected += 1

    def blame(self, state: TracedState, point: str) -> None:
        """Note that a point has failed alone. Only the first time counts, as its finding repeats it."""
        row = self.add(state, point)
        if not row.failed:
            row.failed = 1
            row.tried = max(row.tried, 1)
            row.suspected = max(row.suspected - 1, 0)

    def results(self) -> list[PointResult]:
        """Return the rows, without those that may only be a second name of another.

        A call lacks its `after` if the tracer came too late to see the call before it.
        """
        shortened = {
            (role, without_previous(point)) for role, point in self._rows if without_previous(point) != point
        }
        return [row.model_copy() for key, row in self._rows.items() if row.failed or key not in shortened]
