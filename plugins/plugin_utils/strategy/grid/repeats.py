# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The run that a cell needs next: its first, or a repeat that confirms or measures. Pure.

An outage that reaches the heal shows only that it is no shorter than the fault. So if the profile finishes
the grid, a repeat holds the fault until the site serves again. An outage also depends on where the fault
falls between two health checks, by up to half its length. So a cell that has used half of the allowed time is
then repeated at other moments.
"""

from __future__ import annotations

from typing import NamedTuple

from ...records.judgement import OUTAGE, Doubt
from ...records.site_map import Watch
from ..fault_plan import FaultPlan
from ..promised_faults import is_exempt, judges_outage
from ..redeploying import redeploys
from ..space import Space
from ..trial import Episode, Trial
from .cell_progress import CellProgress
from .grid import MIN_FAULT_MS, GridCell, awaits_takeover, plan_of
from .grid_results import CellState

HELD_MS = 120_000
LEAST_HOLD_MS = 7000
"""A held fault outlasts the usual heal by so much, as its outage may begin just before that."""
CLEAR_FACTOR = 2
"""An outage of so many times the usual fault is excused only on a severely starved machine."""
LATE_MARGIN = 1.25
"""A fault that began only after its planned end is repeated for at least so many times that delay."""
NEAR_SHARE = 0.5
MOMENTS = 3
"""The runs of a cell that has come near its limit."""


class CellRun(NamedTuple):
    """A trial of a cell, and how its lab must run it."""

    trial: Trial
    needs_reset: bool = False
    runs_alone: bool = False
    heal_from_s: float | None = None
    watches: Watch = ""


def next_run(cell: GridCell, progress: CellProgress, space: Space) -> CellRun | None:
    """Return the run that a cell needs next, if any."""
    usual = plan_of(cell, space)
    plan = _next_plan(cell, usual, progress, space) if progress.has_tries_left else None
    if plan is None:
        return None
    is_held = _is_held(plan, usual, space)
    is_repeat = bool(progress.failed) or (is_held and not awaits_takeover(cell, space))
    was_unsettled = any(
        run.outcome.began_in_outage or run.outcome.void == Doubt.NO_ROLE for run in progress.void
    )
    run = CellRun(
        Trial("recheck" if is_repeat else "cell", plan),
        needs_reset=is_repeat or was_unsettled or progress.suspect is not None,
        runs_alone=progress.suspect is not None and progress.suspect.plan == plan,
        heal_from_s=(usual.end_ms + LEAST_HOLD_MS) / 1000 if is_held else None,
    )
    if is_held and awaits_takeover(cell, space):
        return run._replace(heal_from_s=(usual.faults[0].at_ms + MIN_FAULT_MS) / 1000, watches="takeover")
    return run


def _next_plan(cell: GridCell, usual: FaultPlan, progress: CellProgress, space: Space) -> FaultPlan | None:
    if held := _plan_to_hold(progress, usual, space):  # waiting explains far less of a long outage
        return held
    if progress.is_open and space.profile.finishes_grid and _had_two_holders_until_heal(progress):
        return plan_of(cell, space, max(_stretch(progress, usual), CLEAR_FACTOR))
    if progress.suspect and progress.state != CellState.BROKEN:
        return progress.suspect.plan
    if failure := progress.unconfirmed:
        return _plan_to_confirm(progress.failed[-1], usual, space) or failure.plan
    if progress.judged:
        return _plan_at_other_moment(progress, usual, space)
    if awaits_takeover(cell, space):
        return _held(usual, space)
    return plan_of(cell, space, _stretch(progress, usual))


def _stretch(progress: CellProgress, usual: FaultPlan) -> int:
    """Return by what factor a cell's `usual` plan must be longer, as its void runs were too short."""
    undecided = [episode for episode in progress.void if episode.outcome.void == Doubt.UNDECIDED]
    late_s = max([0.0, *(episode.outcome.late_s for episode in progress.void)])
    needed_ms = min(1000 * LATE_MARGIN * late_s, HELD_MS)  # a node's records may claim any delay
    missed_lengths = max((int(needed_ms // fault.for_ms) for fault in usual.faults), default=0)
    return 1 + len(undecided) + missed_lengths


def _plan_to_hold(progress: CellProgress, usual: FaultPlan, space: Space) -> FaultPlan | None:
    """Return a cell's `usual` plan with a long last fault, if its outage still has to be measured."""
    profile = space.profile
    if not (profile.finishes_grid and profile.may_hold_faults and usual.faults and _may_hold(usual, space)):
        return None
    held = _held(usual, space)
    is_measured = any(_is_held(episode.plan, usual, space) for episode in progress.judged)
    runs = (*progress.judged, *progress.void)
    return held if held != usual and not is_measured and any(map(_has_reached_heal, runs)) else None


def _plan_to_confirm(failure: Episode, usual: FaultPlan, space: Space) -> FaultPlan | None:
    """Return a plan that shows the outage of a held fault beyond doubt, without holding that for long."""
    outage = failure.outcome.cost.during if failure.outcome.cost else None
    if not (outage and space.promise and OUTAGE in failure.outcome.failures):
        return None
    if not _is_held(failure.plan, usual, space):
        return None
    began_ms = max(round(1000 * outage.from_s, -2) - usual.faults[-1].at_ms, 0)
    return _held(usual, space, int(began_ms) + CLEAR_FACTOR * space.promise.fault_ms)


def _is_held(plan: FaultPlan, usual: FaultPlan, space: Space) -> bool:
    """Return whether a cell's plan holds its last fault until the site serves again."""
    if not (space.profile.finishes_grid and plan.faults):
        return False
    if not space.choices[plan.faults[-1].variant].kind.on_node:
        return False
    return plan.faults[-1].for_ms == _held(usual, space).faults[-1].for_ms > usual.faults[-1].for_ms


def _plan_at_other_moment(progress: CellProgress, usual: FaultPlan, space: Space) -> FaultPlan | None:
    """Return a cell's `usual` plan with a later start, if the cell has held only narrowly so far."""
    if not (space.profile.finishes_grid and space.promise and judges_outage(usual, space)):
        return None
    if len(usual.faults) != 1 or redeploys(space.choices[usual.faults[0].variant].variant):
        return None  # several faults have their own moments
    if progress.failed or not 0 < len(progress.judged) < MOMENTS:
        return None
    costs = [episode.outcome.cost for episode in progress.judged if episode.outcome.cost]
    longest_ms = round(1000 * max((cost.longest_s for cost in costs), default=0.0))
    if longest_ms <= NEAR_SHARE * space.promise.allowed_ms:
        return None
    # No health check is rarer than the outage that it ends is long.
    later_ms = round(longest_ms * len(progress.judged) // MOMENTS, -1)
    return FaultPlan(usual.duration_ms + later_ms, (usual.faults[0].moved(later_ms),))


def _has_reached_heal(episode: Episode) -> bool:
    """Return whether the outage of an episode's last fault was cut short, or may only have come later."""
    if episode.outcome.was_still_stopping:
        return True
    outage = episode.outcome.cost.during if episode.outcome.cost else None
    return bool(outage and outage.is_cut_short and episode.plan.faults[-1].id in outage.during)


def _had_two_holders_until_heal(progress: CellProgress) -> bool:
    """Return whether two hosts held one address while a unit stayed down; a longer fault confirms that."""
    outcomes = (episode.outcome for episode in (*progress.judged, *progress.void))
    return any(outcome.two_holders_s and outcome.stayed_down for outcome in outcomes)


def _may_hold(plan: FaultPlan, space: Space) -> bool:
    """Return whether another host could take over from a plan's last fault, and its node can end it early."""
    last = plan.faults[-1]
    choice = space.choices[last.variant]
    is_on_node = choice.kind.on_node and not redeploys(choice.variant)
    return is_on_node and choice.variant.is_promised and not is_exempt(last, space)


def _held(plan: FaultPlan, space: Space, wanted_ms: int = HELD_MS) -> FaultPlan:
    *earlier, last = plan.faults
    for_ms = max(min(wanted_ms, HELD_MS, space.longest_ms(last.variant)), last.for_ms)
    return FaultPlan(plan.duration_ms + for_ms - last.for_ms, (*earlier, last._replace(for_ms=for_ms)))
