# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The run that a cell needs next in `testbed grid`, which also measures each outage in full. Pure.

An outage that reaches the heal shows only that it is no shorter than the fault. So a repeat extends the fault
until the site serves again. An outage also depends on where the fault falls between two health checks, by up
to half its length. So a cell that has used half of the allowed time is repeated at other moments.
"""

from __future__ import annotations

from ...records.judgement import OUTAGE
from ...strategy.fault_plan import FaultPlan
from ...strategy.outage_promise import is_covered
from ...strategy.promised_faults import is_exempt, judges_outage
from ...strategy.space import Space
from ...strategy.trial import Episode
from .cell_progress import CellProgress, CellRun
from .column import GridCell, plan_of
from .repeats import LONGEST_FAULT_MS, MIN_FAULT_MS, needed_stretch, run_of, suspected_plan

LEAST_EXTENSION_MS = 7000
"""An extended fault outlasts the usual heal by so much, as its outage may begin just before that."""
BRIEF_S = 1.0
"""An outage that the heal has cut short within this time may be a passing one."""
BRIEF_FACTOR = 3
"""The repeat of such an outage has a fault of so many times the usual length."""
CLEAR_FACTOR = 2
"""An outage of so many times the usual fault is excused only on a severely starved machine."""
NEAR_SHARE = 0.5
MOMENTS = 3
"""The runs of a cell that has come near its limit."""


def next_measuring_run(
    cell: GridCell, progress: CellProgress, space: Space, awaits_takeover: bool
) -> CellRun | None:
    """Return the run that a cell needs for its verdict or for its figures, if any."""
    usual = plan_of(cell, space)
    awaits_takeover = awaits_takeover and space.profile.may_extend_faults
    plan = _next_plan(cell, usual, progress, space, awaits_takeover) if progress.has_tries_left else None
    if plan is None:
        return None
    # Playbooks end by themselves, even if a slow reboot before them has made their plan as long.
    if cell.column.is_of_controller or not _is_extended(plan, usual, space):
        return run_of(plan, progress, is_repeat=bool(progress.failed))
    if awaits_takeover:  # its first run is extended already
        run = run_of(plan, progress, is_repeat=bool(progress.failed))
        run.options.heal_from_s = (usual.faults[0].at_ms + MIN_FAULT_MS) / 1000
        run.options.watches = "takeover"
    else:
        run = run_of(plan, progress, is_repeat=True)
        run.options.heal_from_s = (usual.end_ms + max(LEAST_EXTENSION_MS, progress.slow_stop_ms)) / 1000
    return run


def _next_plan(
    cell: GridCell, usual: FaultPlan, progress: CellProgress, space: Space, awaits_takeover: bool
) -> FaultPlan | None:
    # This comes before the repeat of a starved run, as waiting explains far less of a long outage.
    if longer := _longer_plan(cell, usual, progress, space):
        return longer
    if progress.is_open and _had_two_holders_until_heal(progress):
        return plan_of(cell, space, max(needed_stretch(cell, progress), CLEAR_FACTOR))
    if suspected := suspected_plan(cell, progress):
        return suspected
    if failure := progress.unconfirmed:
        return _plan_to_confirm(progress.failed[-1], usual, space) or failure.plan
    if progress.judged:
        return _plan_at_other_moment(cell, usual, progress, space)
    if awaits_takeover:
        return _extended(usual, space)
    return plan_of(cell, space, needed_stretch(cell, progress))


def _longer_plan(cell: GridCell, usual: FaultPlan, progress: CellProgress, space: Space) -> FaultPlan | None:
    """Return a plan with a longer fault, if an outage has reached the heal and no run has measured it yet."""
    if not _may_extend(cell, usual, space):
        return None
    if any(_is_extended(episode.plan, usual, space) for episode in progress.judged):
        return None
    cut_short = [
        episode for episode in (*progress.judged, *progress.inconclusive) if _has_reached_heal(episode)
    ]
    if not cut_short:
        return None
    if len(cut_short) > 1 or not _was_brief(cut_short[0]):
        return _extended(usual, space)
    longer = _extended(usual, space, BRIEF_FACTOR * usual.faults[-1].for_ms)
    return None if any(episode.plan == longer for episode in progress.judged) else longer


def _was_brief(episode: Episode) -> bool:
    """Return whether the outage that has reached the heal had only just begun."""
    site = episode.outcome.site
    outage = site.cost.during if site.cost else None
    return bool(outage and outage.length_s < BRIEF_S)


def _may_extend(cell: GridCell, usual: FaultPlan, space: Space) -> bool:
    """Return whether another host could take over from a cell's last fault, and its node can end it early."""
    if not (space.profile.may_extend_faults and usual.faults) or cell.column.is_of_controller:
        return False
    last = usual.faults[-1]
    choice = space.choices[last.variant]
    if not (choice.kind.on_node and is_covered(choice.variant)) or is_exempt(last, space):
        return False
    return _extended(usual, space) != usual


def _plan_to_confirm(failure: Episode, usual: FaultPlan, space: Space) -> FaultPlan | None:
    """Return a plan that shows the outage of an extended fault beyond doubt, but is much shorter."""
    cost = failure.outcome.site.cost
    if not (cost and cost.during and space.promise and OUTAGE in failure.outcome.failures):
        return None
    if not _is_extended(failure.plan, usual, space):
        return None
    began_ms = max(round(1000 * cost.during.from_s, -2) - usual.faults[-1].at_ms, 0)
    return _extended(usual, space, int(began_ms) + CLEAR_FACTOR * space.promise.fault_ms)


def _plan_at_other_moment(
    cell: GridCell, usual: FaultPlan, progress: CellProgress, space: Space
) -> FaultPlan | None:
    """Return a cell's `usual` plan with a later start, if the cell has passed only narrowly so far."""
    if not (space.promise and judges_outage(usual, space)):
        return None
    if len(usual.faults) != 1 or cell.column.is_of_controller:
        return None  # several faults have their own moments
    if progress.failed or len(progress.judged) >= MOMENTS:
        return None
    costs = [episode.outcome.site.cost for episode in progress.judged if episode.outcome.site.cost]
    longest_ms = round(1000 * max((cost.longest_s for cost in costs), default=0.0))
    if longest_ms <= NEAR_SHARE * space.promise.allowed_ms:
        return None
    # No health check is rarer than the outage that it ends is long.
    later_ms = round(longest_ms * len(progress.judged) // MOMENTS, -1)
    return FaultPlan(usual.duration_ms + later_ms, (usual.faults[0].moved(later_ms),))


def _has_reached_heal(episode: Episode) -> bool:
    """Return whether the outage of an episode's last fault was cut short."""
    site = episode.outcome.site
    outage = site.cost.during if site.cost else None
    return bool(outage and outage.is_cut_short and episode.plan.faults[-1].id in outage.during)


def _had_two_holders_until_heal(progress: CellProgress) -> bool:
    """Return whether two hosts held one address while a unit stayed down; a longer fault confirms that."""
    sites = (episode.outcome.site for episode in (*progress.judged, *progress.inconclusive))
    return any(site.two_holders_s and site.stayed_down for site in sites)


def _is_extended(plan: FaultPlan, usual: FaultPlan, space: Space) -> bool:
    """Return whether a cell's plan extends its last fault until the site serves again."""
    if not plan.faults or not space.choices[plan.faults[-1].variant].kind.on_node:
        return False
    return plan.faults[-1].for_ms == _extended(usual, space).faults[-1].for_ms > usual.faults[-1].for_ms


def _extended(plan: FaultPlan, space: Space, wanted_ms: int = LONGEST_FAULT_MS) -> FaultPlan:
    *earlier, last = plan.faults
    for_ms = max(min(wanted_ms, LONGEST_FAULT_MS, space.longest_ms(last.variant)), last.for_ms)
    return FaultPlan(plan.duration_ms + for_ms - last.for_ms, (*earlier, last._replace(for_ms=for_ms)))
