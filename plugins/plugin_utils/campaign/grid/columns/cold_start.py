# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The column that switches all hosts off, and boots them at once."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from .....module_utils.fault_variant import COLD
from ....diagnosis.diagnosis import Diagnosis
from ....plan.promises import promises_of
from ....records.judgement import COLD_START
from ....records.kind import Kind
from ....strategy.boots import Boots, Lack
from ....strategy.cell_id import ALL_HOSTS, CONFIRMING_FAILURES
from ....strategy.findings.statistics import Tally
from ....strategy.space import Space
from ...summary import Certificate
from ..cell_progress import CellProgress, CellRun
from ..column import Cost, GridCell
from ..grid_results import CellResult, CellState, Table
from ..rows import Target
from .single_fault import SingleFault

NOT_SELECTED = "the cell `cold start` is not among the selected ones"
NEEDS_STEP = "a cold start is judged only after the recovery_step, by its own cell"


class ColdStart(SingleFault):
    """Weighs all boots of a grid: the watched ones, those of the resets, and its own run under load.

    A watched boot needs no healthy site and no load, so it comes first, and once more if it shows a finding.
    The cell runs under load only if that boot has left nothing to report. The resets can fail the cell even
    where the cluster allows no such run.
    """

    cost = Cost.LONG

    @classmethod
    def of(cls, space: Space) -> ColdStart:
        """Return the column of a grid, whether or not its cell is selected."""
        return cls(next(variant for variant in space.grid_faults if COLD in variant.part))

    def targets(self, space: Space) -> tuple[Table, Iterable[Target]]:
        """Return the whole site."""
        return "site", [Target(ALL_HOSTS, tuple(space.members))]

    # The boots that it needs

    def wants_a_boot(self, space: Space) -> bool:
        """Return whether the first watched boot is to come, or a repeat that confirms its findings."""
        boots = space.boots
        may_repeat = boots.can_be_watched and len(boots.watched) < CONFIRMING_FAILURES
        return boots.awaits_first or (
            may_repeat and not all(map(boots.is_confirmed, self.failed_parts(space)))
        )

    def wants_a_reset(self, space: Space) -> bool:
        """Return whether the only reset so far has failed, and nothing tells if that was an accident."""
        boots = space.boots
        has_failed_once = boots.failed_resets + boots.starved_resets == 1 and not boots.survived_resets
        return has_failed_once and self._is_selected(space) and not self.failed_parts(space)

    def next_run(self, cell: GridCell, runs: CellProgress) -> CellRun | None:
        """Return a run under load, unless the watched boots answer the cell, or may yet."""
        boots = runs.space.boots
        if boots.awaits_first or boots.sealed_off or self.failed_parts(runs.space):
            return None
        return super().next_run(cell, runs)

    # What they mean

    def result(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return the most telling evidence: a failed run, a missing part, failed resets, or any other run."""
        space = runs.space
        boots = space.boots
        result = super().result(cell, runs)
        if result.has_failed or not boots.are_judged:
            return result
        if failed := self.failed_parts(space):
            state = CellState.FAILED if any(map(boots.is_confirmed, failed)) else CellState.FAILED_ONCE
            parts = "; ".join(lack.missing.words for lack in failed)
            result = cell.new_result(state, f"After a boot of all hosts, {parts}.")
            result.kinds = list(dict.fromkeys(lack.missing.kind for lack in failed))
            result.text = Kind(result.kinds[0]).short_words
        elif boots.sealed_off:
            reasons = [f"{missing.seal_words}." for missing in boots.sealed_off]
            result = cell.new_result(detail=reasons[0])
            result.leave_unchecked(reasons, is_partly_judged=False)
            result.text = result.state.words
        elif _are_resets_in_doubt(boots) and not runs.failed:  # a failed run is an accepted one here
            result = self._result_of_resets(cell, space)
        result.is_open = self.wants_a_boot(space) and (bool(failed) or result.state == CellState.NOT_TRIED)
        return result

    def _result_of_resets(self, cell: GridCell, space: Space) -> CellResult:
        boots = space.boots
        result = cell.new_result(CellState.INCONCLUSIVE, _reset_sentence(boots))
        result.text = result.state.words
        if boots.resets_fail:
            result.state = CellState.FAILED
            result.text = Kind(COLD_START).short_words
            kinds = [lack.missing.kind for lack in boots.lacks if boots.shows_in_resets(lack)]
            if reason := self._accepted_reason(next(iter(kinds), COLD_START), space):
                result.leave_unchecked([f"That is accepted: {reason}"], is_partly_judged=True)
        return result

    def failed_parts(self, space: Space) -> list[Lack]:
        """Return the missing parts that are findings."""
        return [lack for lack in space.boots.lacks if not self._excuse(lack, space)]

    def findings(self, result: CellResult, space: Space) -> Iterator[Certificate]:
        """Yield one for each failed part, and one for failed resets that no part explains."""
        boots = space.boots
        if result.records or not result.has_failed:  # a failed run has findings of its own
            return
        for lack in self.failed_parts(space):
            finding = Certificate.without_run(COLD_START, _sentence(lack), lack.first_s, lack.seen)
            finding.diagnosis = lack.missing.diagnosis
            finding.retried = Tally(failed=lack.seen, runs=len(boots.watched))
            finding.is_complete = not self.wants_a_boot(space)
            yield finding
        if _are_resets_unexplained(boots) and not self._accepted_reason(COLD_START, space):
            sentence = _reset_sentence(boots)
            yield Certificate.without_run(COLD_START, sentence, boots.first_failed_s, boots.failed_resets)

    def notes(self, space: Space) -> Iterator[str]:
        """Yield a line on all that the boots have shown, but that fails no grid."""
        boots = space.boots
        if boots.unseen and not (boots.watched or boots.can_be_watched):
            yield f"The first boot could not be checked: {boots.unseen[-1]}"
        for lack in boots.lacks:
            if excuse := self._excuse(lack, space):
                diagnosis = lack.missing.diagnosis or Diagnosis(why=[_sentence(lack)])
                where = [f"{place}." for place in diagnosis.where[:1]]
                yield " ".join([*diagnosis.why, *where, f"{excuse.removesuffix('.')}."])
        if _are_resets_unexplained(boots) and (reason := self._accepted_reason(COLD_START, space)):
            yield f"{_reset_sentence(boots)} Accepted: {reason}"

    def _excuse(self, lack: Lack, space: Space) -> str:
        """Return why a missing part is no finding. It is one only where the cell would fail for it."""
        if lack.missing.refused_host:
            return f"Not checked: the twin's seal has kept it from reaching {lack.missing.refused_host}"
        if reason := self._accepted_reason(lack.missing.kind, space):
            return f"Accepted: {reason}"
        if not self._is_selected(space):
            return f"Not judged: {NOT_SELECTED}"
        if space.boots.shows_in_resets(lack):
            return ""
        if space.system in space.cluster.with_recovery_step:
            return f"Not judged: {NEEDS_STEP}"
        refusal = self.obstacle(next(self.cells(space)), space).removesuffix(".")
        return f"Not judged: this cluster refuses a cold start ({refusal})" if refusal else ""

    def _is_selected(self, space: Space) -> bool:
        return space.selection.has(ALL_HOSTS, self.title)

    def _accepted_reason(self, kind: str, space: Space) -> str:
        """Return why the user accepts a kind of failure after a cold start; empty if no entry says so."""
        slugs = {Kind.read(kind).slug, Kind(COLD_START).slug}
        for entry in promises_of(space.system, space.cluster).accepted_failures:
            if entry.fault in ("power", self.name) and Kind.read(entry.failure).slug in slugs:
                return entry.reason
        return ""


def _are_resets_in_doubt(boots: Boots) -> bool:
    """Return whether at least half of the resets have failed, also on a starved machine."""
    return boots.failed_resets + boots.starved_resets >= max(boots.survived_resets, 1)


def _are_resets_unexplained(boots: Boots) -> bool:
    """Return whether the resets fail, and no watched boot has shown which part is to blame."""
    return boots.resets_fail and not any(map(boots.shows_in_resets, boots.lacks))


def _sentence(lack: Lack) -> str:
    return f"After all hosts have booted at once, {lack.missing.words.removesuffix('.')}."


def _reset_sentence(boots: Boots) -> str:
    problem = boots.first_failed_reset.problem.removesuffix(".")
    return f"When all hosts boot at once, the site does not come back: {problem}."
