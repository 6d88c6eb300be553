# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that makes findings of a grid's failures, without runs of its own. Pure."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from ....records.judgement import OUTAGE
from ....strategy.cell_id import CONFIRMING_FAILURES
from ....strategy.chains import Chains
from ....strategy.fault_plan import FaultPlan
from ....strategy.findings.statistics import Tally
from ....strategy.outcome import Description
from ....strategy.space import Space
from ....strategy.stages.stage import Slot
from ....strategy.trial import Episode
from ..cell_progress import has_recurred_after_reset, named_cause, severity
from ..cells import CellKey, key_of


class CellFinding(NamedTuple):
    """One kind of failure in the episodes of one cell.

    `episode` shows it, and `fresh` counts the runs since the first failure that followed a reset. Unless it
    `needs_faults`, the site fails in the same way without any, or was already down.
    """

    kind: str
    episode: Episode
    first: Episode
    seen: int
    fresh: Tally
    needs_faults: bool
    chained: int = 1
    """The episodes since the last reset, up to the one that shows it."""
    measured: Episode | None = None
    """The episode with the longest outage, if the finding is an outage."""
    has_recurred: bool = False
    """Whether the cause of its first failure has come back after a reset."""

    @property
    def description(self) -> Description:
        """The failure in words. Only a long fault shows how an outage ends, so that one explains it."""
        description = self.episode.outcome.describe(self.kind)
        diagnosis = description.diagnosis
        has_advice = diagnosis and (diagnosis.remedy or diagnosis.objection)
        measured = self.measured.outcome.explanations.diagnoses.get(self.kind) if self.measured else None
        return description._replace(diagnosis=measured) if measured and not has_advice else description

    @property
    def is_confirmed(self) -> bool:
        """Whether a recorded setting explains it, or it has failed too often for an accident."""
        is_no_accident = self.has_recurred or self.fresh.failed >= CONFIRMING_FAILURES
        return is_no_accident or self.episode.outcome.is_due_to_setting(self.kind)


class CellFindings:
    """Turns every failure that is not accepted into a finding; the grid repeats its cells itself.

    A cell has one fault or a fixed few, and its neighbours show what the failure needs. So nothing is shrunk
    or certified. Episodes outside the grid, such as a measurement, count as cells that are never repeated.
    """

    def __init__(self, space: Space, chains: Chains, is_accepted: Callable[[str, FaultPlan], bool]):
        self._space = space
        self._chains = chains
        self._is_accepted = is_accepted
        self._chained: dict[int, int] = {}
        """The length of the chain of each kept episode, by its number."""
        self._runs = defaultdict[CellKey, list[Episode]](list)

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return None: the other stages run all episodes."""
        return None

    def record(self, episode: Episode) -> None:
        """Keep an episode with the others of its cell, from the cell's first failure on."""
        key = key_of(episode.plan.faults, self._space)
        if episode.outcome.failures or key in self._runs:
            self._runs[key].append(episode)
            self._chained[episode.number] = len(self._chains.ending_with(episode))

    @property
    def findings(self) -> list[CellFinding]:
        """The findings of all cells, in the order of their first failures."""
        findings = [finding for runs in self._runs.values() for finding in self._of_cell(runs)]
        without_fault = {
            found.kind for found in findings if found.is_confirmed and not found.first.plan.faults
        }
        return [
            finding._replace(needs_faults=False) if finding.kind in without_fault else finding
            for finding in findings
        ]

    def is_explained_elsewhere(self, failed: Sequence[Episode], is_open: Callable[[FaultPlan], bool]) -> bool:
        """Return whether a repeat of a cell's `failed` runs could add no finding.

        That is so if the facts name each cause, and a cell that has failed earlier for that cause is
        confirmed or still `is_open`. A run with an outage or two holders is always repeated, to measure it.
        """
        causes = {named_cause(run, kind) for run in failed for kind in run.outcome.failures}
        if not causes or "" in causes or any(map(_has_cost, failed)):
            return False
        earlier = (found for found in self.findings if found.first.number < failed[0].number)
        of_cells = (found for found in earlier if found.first.trial.purpose != "measure")
        standing = (found for found in of_cells if found.is_confirmed or is_open(found.first.plan))
        return causes <= {named_cause(found.episode, found.kind) for found in standing}

    def _of_cell(self, runs: list[Episode]) -> Iterator[CellFinding]:
        for kind in dict.fromkeys(kind for run in runs for kind in run.outcome.failures):
            failed = [run for run in runs if kind in run.outcome.failures]
            if self._is_accepted(kind, failed[0].plan):
                continue
            earlier = [run for run in failed if kind == OUTAGE and run.outcome.site.began_in_outage]
            own = [run for run in failed if run not in earlier]
            if own:  # the fault then also explains why an earlier outage has lasted so long
                since = [run for run in runs[runs.index(own[0]) :] if run not in earlier]
                yield self._finding(kind, own, since)
            else:
                yield CellFinding(kind, earlier[0], earlier[0], len(earlier), Tally(), needs_faults=False)

    def _is_fresh(self, run: Episode, kind: str) -> bool:
        """Return whether no earlier cell is suspected of a run's failure. Attached hosts have no resets."""
        return not (run.follows and self._space.profile.resets_system) or run.outcome.is_due_to_setting(kind)

    def _finding(self, kind: str, failed: list[Episode], runs: list[Episode]) -> CellFinding:
        fresh = Tally()
        for run in runs:
            if self._is_fresh(run, kind):
                fresh.add(run.outcome.shows(kind))
        # Its scenario is run again after a fix, so it should fail from a reset, and soon.
        episode = min(failed, key=lambda run: (bool(run.follows), run.plan.duration_ms))
        chained = 1 if self._is_fresh(episode, kind) else self._chained[episode.number]
        finding = CellFinding(
            kind, episode, failed[0], len(failed), fresh, needs_faults=True, chained=chained
        )._replace(has_recurred=has_recurred_after_reset(failed, kind))
        return finding._replace(measured=max(failed, key=severity)) if kind == OUTAGE else finding


def _has_cost(run: Episode) -> bool:
    """Return whether a run had too long an outage, one that its heal has cut short, or two holders."""
    site = run.outcome.site
    is_cut_short = site.cost and site.cost.during and site.cost.during.is_cut_short
    return bool(run.outcome.shows(OUTAGE) or is_cut_short or site.two_holders_s)
