# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A playbook succeeds, and deploying again does not drop requests by restarting a whole tier at once."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils.services import short_name
from ....module_utils.words import counted
from ...records.judgement import PLAYBOOK_FAILED, RESTARTS_ALL, Judgement, note, undecided
from ...records.plan import Plan
from ...records.plan_faults import PlannedFault
from ...records.playbook_runs import PlaybookRun, TaskCost
from ..evidence import RunEvidence
from ..faults import UNSETTLED_S
from ..playbooks import ending_of, fatal_tasks, host_words, is_redeploy, task_costs, together

CALM_S = 1.0
"""A restart is blamed for failed requests only if none had failed for so long before the playbook."""


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each playbook that a task has failed, and the restarts of one that deploys again."""
    for fault, _planned in evidence.plan.playbooks:
        run = evidence.records.playbooks.get(fault.id)
        if run is None:
            continue
        if fatal_tasks(run):
            yield _failure(fault, run, evidence.plan)
        if is_redeploy(fault) and evidence.is_whole:
            yield from _restarts(run, evidence)


def _failure(fault: PlannedFault, run: PlaybookRun, plan: Plan) -> Judgement:
    tasks = fatal_tasks(run)
    summary = ending_of(fault, run)
    if other := _fault_between(plan, tasks[-1].from_s - UNSETTLED_S, tasks[-1].to_s):
        return undecided(f"{summary} Fault {other} may be the cause.")
    return Judgement(
        verdict="fail",
        summary=summary,
        title=f"the playbook of {fault.id} succeeds",
        subject=fault.id,
        nodes=[task.host for task in tasks if task.host in plan.hosts],
        at_s=tasks[-1].to_s,
        kinds=[PLAYBOOK_FAILED],
    )


def _restarts(run: PlaybookRun, evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield one judgement for each task that has restarted a unit."""
    tasks = task_costs(run, evidence.plan, evidence.records, evidence.columns)
    by_restart: dict[tuple[str, str], list[TaskCost]] = {}
    for task in tasks:
        for unit in task.stopped:
            by_restart.setdefault((task.place, unit), []).append(task)
    for (_place, unit), own in by_restart.items():
        first = own[0]
        words = f"Deploying again restarted {unit} on {host_words(own)}"
        if not (
            first.failed_requests
            and _is_whole_tier(unit, own, evidence.plan)
            and _was_calm(run, first, evidence)
        ):
            yield note(f"{words}, in the task {first.words}.")
            continue
        failed = counted(first.failed_requests, "request")
        yield Judgement(
            verdict="fail",
            summary=f"{words} at once, in the task {first.words}, and {failed} failed.",
            evidence=_earlier_change(first, tasks),
            title=f"deploying again keeps {unit} running",
            subject=unit,
            nodes=[task.host for task in own],
            at_s=first.from_s,
            kinds=[RESTARTS_ALL],
        )


def _is_whole_tier(unit: str, restarts: Sequence[TaskCost], plan: Plan) -> bool:
    """Return whether a unit was restarted at once on all hosts of a tier that has several."""
    hosts = {task.host for task in together(restarts[0], restarts)}
    having = {node for node in plan.members if unit in map(short_name, plan.logs.units_on(node))}
    tiers = [having.intersection(group) for group in plan.replica_groups] or [having]
    return any(len(tier) > 1 and tier <= hosts for tier in tiers)


def _was_calm(run: PlaybookRun, restart: TaskCost, evidence: RunEvidence) -> bool:
    """Return whether nothing but the playbook explains the requests that failed after a restart."""
    due_s = evidence.columns.intended_s[~evidence.columns.answered]
    had_failed = ((run.from_s - CALM_S <= due_s) & (due_s < run.from_s)).any()
    return not had_failed and not _fault_between(evidence.plan, restart.from_s - UNSETTLED_S, restart.to_s)


def _earlier_change(restart: TaskCost, tasks: Sequence[TaskCost]) -> str:
    """Name the task that is likely to have notified a handler."""
    earlier = [task for task in tasks if task.host == restart.host and task.from_s < restart.from_s]
    changes = [task for task in earlier if task.status == "changed" and not task.stopped]
    return f"The last change before it was {changes[-1].words}." if changes else ""


def _fault_between(plan: Plan, from_s: float, to_s: float) -> str:
    """Return the id of a fault, other than a playbook, that was active at some time of a period."""
    active = (fault for fault in plan.faults if fault.start_s <= to_s and from_s < fault.end_s)
    return next((fault.id for fault in active if not fault.playbook), "")
