# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The usual column: its cells run a plan under load, and the judge decides on each run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from .....module_utils.fault_variant import BOOTS
from ....plan.promises import promises_of
from ....records.outage import FaultCost
from ....records.plan_site import CALM_S, LEAST_TAIL_S
from ....strategy.accepted_failures import accepting_entries
from ....strategy.durations import needed_ms
from ....strategy.fault_plan import DrawnFault, FaultPlan
from ....strategy.outcome import Outcome
from ....strategy.promised_faults import has_accepted_outage
from ....strategy.single_points import time_to_serve_ms
from ....strategy.space import Space
from ....strategy.trial import Episode
from ..cell_progress import CellProgress, CellRun, cell_records_name
from ..cell_words import CostOf, cell_detail, cell_text, hit_hosts, inconclusive_text
from ..column import Column, GridCell
from ..full_measure import next_measuring_run
from ..grid_results import CellResult, CellState
from ..repeats import LONGEST_FAULT_MS, MIN_FAULT_MS

BEFORE_MS = 1500
MIN_AFTER_MS = 3000
LONGEST_CHECKED_LOSS_S = 60.0
"""A store that may lose more is a cache, and no cell waits for that."""


class Timetable(NamedTuple):
    """The load before the first fault of a cell, the length of each fault, and the load after each."""

    before_ms: int
    for_ms: int
    after_ms: int


class UnderLoad(Column):
    """Applies the `hits` of a cell one after the other, and shows the outage that they cause.

    The judge applies all its rules to each run. `longest_outage` is among them if the faults are promised
    ones, and follow each other as in the usual `timetable`.
    """

    # How its cells run

    def obstacle(self, cell: GridCell, space: Space) -> str:
        """Return why the cluster refuses a cell, or why its hosts cannot boot inside the twin's seal."""
        for hit in cell.hits:
            if hit.variant in space.refused_columns:
                return space.refused_columns[hit.variant]
        return space.problem(self.plan(cell, space)) or _why_no_reboot(cell, space)

    def plan(self, cell: GridCell, space: Space, stretch: int = 1) -> FaultPlan:
        """Return the plan of a cell, whose variants must be among the choices; `stretch` makes it longer."""
        usual = self.timetable(space)
        # A slow shutdown stretches a fault many times over, but the site needs no more time after it.
        longest_after_ms = max(usual.after_ms, LONGEST_FAULT_MS)
        times = usual._replace(
            for_ms=stretch * usual.for_ms, after_ms=min(stretch * usual.after_ms, longest_after_ms)
        )
        if within_ms := self.time_to_serve_ms(cell, space):
            # Nothing can take over, so the fault is short. The tail ends once the site serves again.
            after_ms = within_ms + round(1000 * CALM_S) + MIN_AFTER_MS
            times = usual._replace(for_ms=stretch * MIN_FAULT_MS, after_ms=after_ms)
        faults = []
        at_ms = times.before_ms
        for number, hit in enumerate(cell.hits, 1):
            for_ms = max(min(times.for_ms, space.longest_ms(hit.variant)), space.shortest_ms(hit.variant))
            faults.append(
                DrawnFault(
                    at_ms, for_ms, hit.variant, 0, hit.nodes, number, extra_parameters=hit.extra_parameters
                )
            )
            at_ms += for_ms + times.after_ms
        plan = FaultPlan(0, tuple(self.arrange(faults)))
        watched_ms = _watched_until_ms(plan, space)
        return plan._replace(
            duration_ms=max(needed_ms(plan, space), plan.end_ms + times.after_ms, watched_ms)
        )

    def timetable(self, space: Space) -> Timetable:
        """Return times that are long enough for a failover, or else to judge `longest_outage`."""
        pace = space.pace
        before_ms = max(BEFORE_MS, pace.before_ms) + _allowed_loss_ms(space)
        after_ms = max(MIN_AFTER_MS, pace.after_ms + pace.restart_ms)
        if space.promise:
            return Timetable(before_ms, space.promise.fault_ms, max(after_ms, space.promise.after_ms))
        band = pace.beyond_failover
        return Timetable(before_ms, max(MIN_FAULT_MS, (band.min_ms + band.max_ms) // 2), after_ms)

    def time_to_serve_ms(self, cell: GridCell, space: Space) -> int:
        """Return within what time a cell's hosts must serve again; 0 if they are no single point."""
        if self.is_of_controller:  # playbooks should take nothing away, and a rehearsal has its own promises
            return 0
        return max((time_to_serve_ms(hit, space) for hit in cell.hits), default=0)

    def arrange(self, faults: list[DrawnFault]) -> list[DrawnFault]:
        """Return the faults of a cell at their final times; they are given one after the other."""
        return faults

    def next_run(self, cell: GridCell, runs: CellProgress) -> CellRun | None:
        """Return the first run, or a repeat that confirms a failure or measures an outage in full."""
        return next_measuring_run(cell, runs, runs.space, self.awaits_takeover(cell, runs.space))

    def awaits_takeover(self, cell: GridCell, space: Space) -> bool:
        """Return whether a grid should extend the cell's fault until another host has taken over."""
        return False

    # What they mean

    def result(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return what the runs of a cell have shown, or why it has none."""
        if obstacle := self.obstacle(cell, runs.space):
            return cell.new_result(state=CellState.NOT_POSSIBLE, detail=obstacle)
        return self.judge(cell, runs)

    def judge(self, cell: GridCell, runs: CellProgress) -> CellResult:
        """Return what the runs of a cell have shown. Its figures are those of the worst one."""
        space = runs.space
        result = cell.new_result(state=runs.state)
        shown = runs.shown
        if shown is None:
            return result
        result.text = self._text(shown, runs)
        if cell.group and cell.group.name in shown.outcome.site.helped and not runs.failed:
            result.text += ", with help"
        result.detail = cell_detail(shown, runs)
        result.records = cell_records_name(shown)
        result.hosts = hit_hosts(shown, space)
        if cost := shown.outcome.site.cost:
            result.longest_s = cost.longest_s
            result.is_cut_short = any(outage and outage.is_cut_short for outage in (cost.during, cost.after))
        if served := shown.outcome.site.serving_again:
            result.is_single_point = True
            result.longest_s = served.least_s if served.most_s is None else served.most_s
            result.is_cut_short = False
        result.lost = max((run.outcome.site.lost for run in runs.judged), default=0)
        kinds = shown.outcome.failures if runs.failed else ()
        result.kinds = [kind for kind in kinds if all(run.outcome.shows(kind) for run in runs.failed)]
        if result.state == CellState.PASSED:
            self._doubt_pass(result, runs)
        elif result.has_failed and (reasons := _acceptances(runs.failed, space)):
            result.leave_unchecked(reasons, is_partly_judged=True)
        return result

    def _doubt_pass(self, result: CellResult, runs: CellProgress) -> None:
        """Mark a cell whose runs have all passed as not checked, if any of them has left a promise open.

        A cell passes only if its promise was measured, and held.
        """
        if outage := _unjudged_outage(runs.judged, self.cost_of, runs.space):
            result.leave_unchecked([outage, *_open_promises(runs.judged)], is_partly_judged=False)
        elif promises := _open_promises(runs.judged):
            result.leave_unchecked(promises, is_partly_judged=True)

    def _text(self, shown: Episode, runs: CellProgress) -> str:
        if runs.state == CellState.INCONCLUSIVE:
            return inconclusive_text(shown, runs.space)
        alike = [run for run in runs.judged if run.outcome.failures.keys() == shown.outcome.failures.keys()]
        text = self.words(shown, alike, runs.space)
        if runs.has_passed_since and not runs.counts(shown):
            return f"{text}, only after other faults"
        return text

    def words(self, shown: Episode, alike: Sequence[Episode], space: Space) -> str:
        """Return what has failed, or else the outages, such as `3.3 s, then 3.5 s`."""
        return cell_text(shown, alike, self.cost_of, self.notes_on(shown.outcome), space)

    def cost_of(self, outcome: Outcome) -> FaultCost | None:
        """Return the outages and the failed requests that a cell shows of a run."""
        return outcome.site.cost

    def notes_on(self, outcome: Outcome) -> list[str]:
        """Return what a cell says after its cost, each in a few words."""
        return []


def _watched_until_ms(plan: FaultPlan, space: Space) -> int:
    """Return until when a site's own health checks may still act on a plan's faults."""
    if not (plan.faults and space.services.groups):
        return 0
    last = max(plan.faults, key=lambda fault: fault.end_ms)
    lasts = space.choices[last.variant].kind.acts_throughout(space.params(last.variant))
    return (last.end_ms if lasts else last.at_ms) + round(1000 * LEAST_TAIL_S)


def _why_no_reboot(cell: GridCell, space: Space) -> str:
    """Return which unit the seal would keep down after the reboots of a cell, if there is one."""
    sealed_off = space.boots.sealed_off
    if not (sealed_off and cell.has_part(BOOTS, space)):
        return ""
    hosts = {host for hit in cell.hits for host in space.services.nodes_of(hit.nodes)}
    units = {group.name for group in space.services.groups if hosts & set(group.nodes)}
    return next((missing.seal_words for missing in sealed_off if missing.unit in units), "")


def _allowed_loss_ms(space: Space) -> int:
    """Return for how long the load must write before a fault, as `longest_loss` would excuse all of that."""
    promises = promises_of(space.system, space.cluster)
    limits_s = [promises.longest_loss, *(load.longest_loss for load in promises.named_loads.values())]
    checked_s = (limit_s for limit_s in limits_s if limit_s and limit_s <= LONGEST_CHECKED_LOSS_S)
    return round(1000 * max(checked_s, default=0.0))


def _acceptances(failed: Sequence[Episode], space: Space) -> list[str]:
    """Return the user's reasons for all failures of some runs; nothing unless each is accepted."""
    matches = [accepting_entries(kind, run.plan, space) for run in failed for kind in run.outcome.failures]
    if not all(matches):
        return []
    return list(dict.fromkeys(f"That is accepted: {entries[0].reason}" for entries in matches))


def _open_promises(passed: Sequence[Episode]) -> list[str]:
    """Return what the judge has left open, in the first run where it has."""
    return next((run.outcome.left_open for run in passed if run.outcome.left_open), [])


def _unjudged_outage(passed: Sequence[Episode], cost_of: CostOf, space: Space) -> str:
    """Return a sentence on an outage that may be too long, although no run has failed for it; or nothing."""
    last = passed[-1]
    if last.outcome.site.serving_again or space.has_calls(last.plan):
        return ""
    costs = list(filter(None, (cost_of(run.outcome) for run in passed)))
    longest_ms = max((1000 * cost.longest_s for cost in costs), default=0.0)
    is_too_long = space.promise is not None and longest_ms > space.promise.allowed_ms
    # The last run has the longest fault.
    is_unended = bool(costs and costs[-1].during and costs[-1].during.is_cut_short)
    if any(has_accepted_outage(fault, space) for fault in last.plan.faults):
        return "`outage.exempt` accepts its outage." if is_too_long or is_unended else ""
    if is_too_long:
        return "Its outage is over the limit, but `longest_outage` does not apply to this cell."
    if is_unended and space.promise is None:
        needed = "`longest_outage`" if space.profile.may_extend_faults else "`attach.long_faults`"
        return f"Its outage lasted until the fault ended. Judging that needs {needed}."
    return ""
