# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The run that a cell needs next in any campaign: its first, or a repeat that confirms a failure. Pure."""

from __future__ import annotations

from ...records.judgement import Doubt
from ...records.plan_criteria import UNSTATED_LIMIT_S
from ...records.run_options import RunOptions
from ...strategy.fault_plan import FaultPlan
from ...strategy.space import Space
from ...strategy.trial import Trial
from .cell_progress import CellProgress, CellRun
from .column import GridCell, plan_of
from .grid_results import CellState

MIN_FAULT_MS = 5000
LONGEST_FAULT_MS = round(1000 * UNSTATED_LIMIT_S)
CRASH_FACTOR = 4
"""A crash ends as soon as it is repaired, so its repeat can wait much longer for a slow restart."""
LATE_MARGIN = 1.25
"""A fault that began only after its planned end is repeated for at least so many times that delay."""


def next_run(cell: GridCell, progress: CellProgress, space: Space) -> CellRun | None:
    """Return the run that a cell needs for its verdict, if any."""
    if not progress.has_tries_left:
        return None
    if suspected := suspected_plan(cell, progress):
        plan = suspected
    elif progress.unconfirmed:
        plan = progress.unconfirmed.plan
    elif not progress.judged:
        plan = plan_of(cell, space, needed_stretch(cell, progress))
    else:
        return None
    return run_of(plan, progress, is_repeat=bool(progress.failed))


def suspected_plan(cell: GridCell, progress: CellProgress) -> FaultPlan | None:
    """Return the plan that checks a suspected failure; None if there is none, or the cell has failed."""
    suspect = progress.suspect
    if suspect is None or progress.state == CellState.FAILED:
        return None
    latest = progress.inconclusive[-1]
    # A repeat that showed no failure, but was too short for a verdict, would be too short again.
    if latest is not suspect and latest.outcome.inconclusive == Doubt.UNDECIDED:
        longer = plan_of(cell, progress.space, needed_stretch(cell, progress))
        return max(suspect.plan, longer, key=lambda plan: plan.end_ms)
    return suspect.plan


def run_of(plan: FaultPlan, progress: CellProgress, is_repeat: bool) -> CellRun:
    """Return a run of a cell that rules out what may have spoilt the earlier ones."""
    was_unsettled = any(
        run.outcome.site.began_in_outage or run.outcome.inconclusive == Doubt.NO_ROLE
        for run in progress.inconclusive
    )
    suspect = progress.suspect
    options = RunOptions(
        is_cell=True,
        needs_reset=is_repeat or was_unsettled or suspect is not None,
        runs_alone=suspect is not None and suspect.plan == plan,  # other labs may have starved it
    )
    return CellRun(Trial("recheck" if is_repeat else "cell", plan), options)


def needed_stretch(cell: GridCell, progress: CellProgress) -> int:
    """Return by what factor a cell's usual plan must be longer, as its inconclusive runs were too short."""
    usual = plan_of(cell, progress.space)
    undecided = [
        episode for episode in progress.inconclusive if episode.outcome.inconclusive == Doubt.UNDECIDED
    ]
    late_s = max([0.0, *(episode.outcome.site.late_s for episode in progress.inconclusive)])
    needed_ms = 1000 * LATE_MARGIN * late_s
    if progress.slow_stop_ms:  # after its stop, the unit must be down for as long as any other
        needed_ms = max(needed_ms, progress.slow_stop_ms + usual.faults[-1].for_ms)
    needed_ms = min(needed_ms, LONGEST_FAULT_MS)  # a node's records may claim any delay
    missed_lengths = _stretch_to_outlast(needed_ms, cell, progress.space) - 1
    if undecided and is_one_crash(usual, progress.space):
        longest = max(LONGEST_FAULT_MS // usual.faults[0].for_ms, 1)
        return min(int(CRASH_FACTOR ** len(undecided)), longest) + missed_lengths
    # On a slow machine, an effect such as full memory may take longer to build up than the fault lasted.
    without_effect = [
        episode
        for episode in progress.inconclusive
        if episode.outcome.inconclusive == Doubt.UNPROVED_FAULT and not episode.outcome.site.late_s
    ]
    return 1 + len(undecided) + len(without_effect) + missed_lengths


def _stretch_to_outlast(needed_ms: float, cell: GridCell, space: Space) -> int:
    """Return the least stretch at which each fault of a cell outlasts a time, or is as long as it may be."""
    if not (needed_ms and cell.hits):
        return 1
    shortest_ms = {
        stretch: min(fault.for_ms for fault in plan_of(cell, space, stretch).faults)
        for stretch in range(1, LONGEST_FAULT_MS // MIN_FAULT_MS + 2)
    }
    enough_ms = min(needed_ms + 1, max(shortest_ms.values()))
    return min(stretch for stretch, for_ms in shortest_ms.items() if for_ms >= enough_ms)


def is_one_crash(plan: FaultPlan, space: Space) -> bool:
    """Return whether a plan has only one fault, which is a crash."""
    names = [fault.variant for fault in plan.faults]
    return len(names) == 1 and space.choices[names[0]].kind.crashes(space.params(names[0]))
