# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Which cells have their first run together, and what becomes of them if that run does not pass. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterable, Sequence

from ....strategy.cell_id import CellId
from ....strategy.space import Space
from ....strategy.trial import Episode, Trial
from ..cell_progress import CellProgress
from ..column import GridCell, Sharing

MAX_COMPANY = 64
FEW = 4
"""So few cells run alone after a shared run that has no suspect. Halving them would save nothing."""
ALONE = None


class SharedRuns:
    """Puts cells into companies, and takes these apart again until each cell has its answer.

    A shared run that passes without any doubt answers its cells. After any other, the suspects run alone, and
    the rest stay together. If there is no suspect, the company is halved. So each run makes a company
    smaller, and only a cell's own runs can fail it.
    """

    def __init__(self, space: Space, progress_of: Callable[[GridCell], CellProgress]):
        self._space = space
        self._progress_of = progress_of
        self._passed: list[tuple[Episode, Sequence[GridCell]]] = []
        self._parts: dict[CellId, Hashable | None] = {}
        """For each cell whose company was taken apart, the part that it is in, or `ALONE`."""

    def companies(self, untried: Iterable[GridCell]) -> list[list[GridCell]]:
        """Return the groups of several cells that can share a run."""
        space = self._space
        circles = defaultdict[Hashable, list[list[GridCell]]](list)
        for cell in untried:
            sharing = cell.column.sharing
            part = self._parts.get(cell.id, "whole")
            if sharing is None or part is ALONE or (circle := sharing.circle(cell, space)) is None:
                continue
            companies = circles[type(sharing), circle, part]
            company = next((each for each in companies if self._admits(each, cell, sharing)), None)
            if company is None:
                companies.append([cell])
            else:
                company.append(cell)
        return [company for companies in circles.values() for company in companies if len(company) > 1]

    def _admits(self, company: Sequence[GridCell], cell: GridCell, sharing: Sharing) -> bool:
        is_independent = (sharing.are_independent(cell, other, self._space) for other in company)
        return len(company) < MAX_COMPANY and all(is_independent)

    def trial(self, company: Sequence[GridCell]) -> Trial:
        """Return the run of a company."""
        plan = _sharing_of(company).plan(company, self._space)
        return Trial("shared", plan, cells=tuple(cell.id for cell in company))

    def record(self, shared: Episode, company: Sequence[GridCell], always_open: Collection[str]) -> None:
        """Answer the cells that a run has passed, and give the others new companies.

        Promises that are `always_open`, even without a fault, are no reason to run again.
        """
        if _is_clean(shared, always_open):
            self._passed.append((shared, company))
            self.answer_cells()
        rest = []
        # A fault on many units may start too late. Their troubles then show only that they were too many.
        was_late = bool(shared.outcome.site.late_s)
        for cell in self._unanswered(company):
            if not was_late and _sharing_of(company).is_suspect(cell, shared, self._space):
                self._parts[cell.id] = ALONE
            else:
                rest.append(cell)
        if len(rest) == len(company):
            for place, cell in enumerate(rest):
                half = (shared.number, place < len(rest) / 2)
                self._parts[cell.id] = half if len(rest) > FEW else ALONE

    def answer_cells(self) -> None:
        """Give each cell that has not run its view of a shared run, if that says enough by now."""
        for shared, company in self._passed:
            judged = (run for cell in company for run in self._progress_of(cell).judged)
            alone = [run for run in judged if not run.trial.cells]
            for cell in self._unanswered(company):
                if own := _sharing_of(company).own_outcome(cell, shared, alone, self._space):
                    self._progress_of(cell).record(shared.model_copy(update={"outcome": own}))

    def _unanswered(self, company: Sequence[GridCell]) -> list[GridCell]:
        return [cell for cell in company if not self._progress_of(cell).has_run]


def _sharing_of(company: Sequence[GridCell]) -> Sharing:
    sharing = company[0].column.sharing
    if sharing is None:
        raise LookupError(company[0].column.name)
    return sharing


def _is_clean(episode: Episode, always_open: Collection[str]) -> bool:
    """Return whether a run has passed, and has left nothing open that its faults could be the reason for."""
    outcome = episode.outcome
    has_passed = not (outcome.failures or outcome.inconclusive or outcome.suspected)
    is_in_doubt = outcome.site.began_in_outage or outcome.site.slow_stop_s
    return has_passed and not is_in_doubt and set(outcome.left_open) <= set(always_open)
