# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the playbooks of a run did: how they ended, their proof, and what each task cost. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import numpy as np

from ...module_utils.faults.action import REDEPLOY
from ...module_utils.run_clock import iso
from ...module_utils.services import short_name
from ...module_utils.words import counted, duration, listed
from ..records.columns import Columns
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.playbook_runs import PlaybookRun, RunTask, TaskCost
from ..records.results import FaultEvidence, JudgedFault, NodeEvidence
from ..records.run_records import RunRecords

CLOCK_S = 0.25
"""The clock of a host may differ by this much from the controller's."""
MAX_NAMED_HOSTS = 3
QUICK_SHARE = 0.25
"""An answer is quick if it takes at most this share of `outage.slow`."""


class SuspectRank(NamedTuple):
    """How likely a task is to have stopped a unit. The highest rank is chosen."""

    changed_something: bool
    was_running: bool


def is_redeploy(fault: PlannedFault) -> bool:
    """Return whether a playbook is the one that has deployed the system, so that it need change nothing."""
    return fault.params.get("name") == REDEPLOY


def playbook_proof(fault: PlannedFault, plan: Plan, records: RunRecords) -> JudgedFault:
    """Judge a playbook as a fault. The nodes that it has changed have taken part."""
    judged = JudgedFault(id=fault.id, type=fault.type, targets=fault.targets, proved=False)
    run = records.playbooks.get(fault.id)
    if run is None or records.start_wall_ns is None:
        judged.reason = f"Fault {fault.id} is not proved: its playbook was not started."
        return judged
    judged.applied_s = run.from_s
    judged.applied_at = iso(records.start_wall_ns + round(1e9 * run.from_s))
    judged.late_ms = round(1000 * max(run.from_s - fault.start_s, 0.0), 3)
    if run.to_s is not None:
        judged.reverted_s = run.to_s
        judged.reverted_at = iso(records.start_wall_ns + round(1e9 * run.to_s))
    tasks = notable_tasks(run, plan, records)
    judged.reason = _lack(fault, run, tasks)
    judged.proved = not judged.reason
    judged.evidence = FaultEvidence()
    for node in fault.targets:
        if own := [task for task in tasks if task.host == node]:
            judged.evidence.nodes[node] = NodeEvidence(
                applied_s=own[0].from_s,
                reverted_s=own[-1].to_s,
                figures={"changed_tasks": sum(task.status == "changed" for task in own)},
                traces=[],
                proved=judged.proved,
            )
        elif judged.proved:
            judged.evidence.idle[node] = "no task changed it"
    return judged


def _lack(fault: PlannedFault, run: PlaybookRun, notable: Sequence[TaskCost]) -> str:
    """Return why a playbook has not tested the system; empty if it has."""
    if run.status != "succeeded":
        return "" if fatal_tasks(run) else ending_of(fault, run)
    if not any(task.host in fault.targets for task in run.tasks):
        return f"{_subject(fault)} ran no task on any node; check its hosts and tags."
    changes = [
        task for task in notable if task.host in fault.targets and (task.stopped or task.status == "changed")
    ]
    if not (changes or is_redeploy(fault)):
        return f"{_subject(fault)} changed nothing, so the run shows nothing about it."
    return ""


def fatal_tasks(run: PlaybookRun) -> list[RunTask]:
    """Return the last failed task of each host, if that is why a playbook has failed; the latest is last."""
    if run.status != "failed" or run.problem or run.having("unreachable"):
        return []
    by_host = {task.host: task for task in run.having("failed")}
    # A host that went on may have been rescued.
    last_tasks = {task.host: task for task in run.tasks}
    final = [task for host, task in by_host.items() if task is last_tasks[host]]
    return sorted(final or by_host.values(), key=lambda task: task.to_s)


def ending_of(fault: PlannedFault, run: PlaybookRun) -> str:
    """Return a sentence on how a playbook has ended."""
    subject = _subject(fault)
    if run.to_s is None:
        return f"{subject} was killed with the controller; the hosts may be half changed."
    after = f"after {run.to_s - run.from_s:.1f} s"
    if run.status == "succeeded":
        changed = counted(len({task.place for task in run.having("changed")}), "task")
        return f"{subject} succeeded {after}; {changed} changed something{_in_second_run(run)}."
    if run.status == "not started":
        return f"{subject} could not start: {run.problem.removesuffix('.')}."
    if run.status == "failed":
        if unreachable := run.having("unreachable"):
            return f"{subject} could not reach a host{_at_task(unreachable)}."
        if failed := fatal_tasks(run) or run.having("failed"):
            return f"{subject} failed {after}{_at_task(failed)}. {run.problem}".rstrip()
        return f"{subject} ended with Ansible's status {run.exit_status}, although no task failed."
    how = (
        f"interrupted {after}"
        if run.status == "interrupted"
        else f"killed at its limit of {duration(fault.for_s)}"
    )
    return f"{subject} was {how}{_at_task(run.tasks)}; the hosts may be half changed."


def _in_second_run(run: PlaybookRun) -> str:
    if run.again_s is None or not run.having("changed"):
        return ""
    places = {task.place for task in run.having("changed") if task.from_s >= run.again_s}
    return f", {len(places) or 'none'} in its second run"


def _subject(fault: PlannedFault) -> str:
    return f"The playbook {fault.playbook.title if fault.playbook else fault.id}"


def _at_task(tasks: Sequence[RunTask]) -> str:
    """Name the last of some tasks, with the hosts that ran it at that time."""
    if not tasks:
        return ""
    return f", in the task {tasks[-1].words} on {host_words(together(tasks[-1], tasks))}"


def host_words(tasks: Iterable[RunTask]) -> str:
    """Return the hosts of some tasks, or their number."""
    hosts = list(dict.fromkeys(task.host for task in tasks))
    return listed(hosts) if len(hosts) <= MAX_NAMED_HOSTS else f"{len(hosts)} hosts"


def together(task: RunTask, tasks: Iterable[RunTask]) -> list[RunTask]:
    """Return the runs of the same task that overlap with one, including itself."""
    alike = (other for other in tasks if other.place == task.place)
    return [other for other in alike if other.from_s <= task.to_s and task.from_s <= other.to_s]


def harmless_cpu_s(runs: Iterable[PlaybookRun], plan: Plan, columns: Columns) -> float:
    """Return the CPU time of playbooks, unless slow answers suggest that it has starved the lab.

    Ansible keeps a small machine busy, which would otherwise excuse every request that a playbook drops.
    """
    latency_s = columns.latency_s[columns.answered]
    if not len(latency_s) or np.quantile(latency_s, 0.95) > QUICK_SHARE * plan.outage.slow_s:
        return 0.0
    return sum(run.cpu_s for run in runs)


def notable_tasks(run: PlaybookRun, plan: Plan, records: RunRecords) -> list[TaskCost]:
    """Return the tasks that have changed something, have stopped a unit, or have not succeeded."""
    tasks = [TaskCost(**task.model_dump()) for task in run.tasks]
    for node, record in records.exits.items():
        own = [task for task in tasks if task.host == node]
        others = [fault for fault in plan.faults if node in fault.targets and fault.takes_down]
        for stop in record.exits:
            if not stop.asked or any(fault.start_s - CLOCK_S <= stop.at_s <= fault.end_s for fault in others):
                continue
            stopper = _stopper(own, stop.at_s)
            if stopper and short_name(stop.unit) not in stopper.stopped:
                stopper.stopped.append(short_name(stop.unit))
    return [task for task in tasks if task.stopped or task.status not in ("ok", "ignored")]


def _stopper(tasks: Iterable[TaskCost], at_s: float) -> TaskCost | None:
    """Return the task that most likely stopped a unit at this time; None if no task ran near that time."""

    def rank(task: TaskCost) -> SuspectRank:
        was_running = task.from_s <= at_s <= task.to_s
        return SuspectRank(changed_something=task.status == "changed", was_running=was_running)

    near = [task for task in tasks if task.from_s - CLOCK_S <= at_s <= task.to_s + CLOCK_S]
    return max(near, key=rank, default=None)


def steps_of(tasks: Iterable[TaskCost]) -> list[list[TaskCost]]:
    """Group the hosts that ran a task together."""
    steps: list[list[TaskCost]] = []
    for task in tasks:
        if steps and together(task, steps[-1]):
            steps[-1].append(task)
        else:
            steps.append([task])
    return steps


def task_costs(run: PlaybookRun, plan: Plan, records: RunRecords, columns: Columns) -> list[TaskCost]:
    """Return the notable tasks with their failed requests. Those from a later fault on are not counted."""
    tasks = notable_tasks(run, plan, records)
    starts_s = [fault.start_s for fault in plan.faults if fault.id != run.fault]
    failed_s = np.sort(columns.intended_s[~columns.answered & ~np.isnan(columns.complete_s)])
    until_s = plan.duration_s
    for step in reversed(steps_of(tasks)):
        from_s = step[0].from_s
        to_s = min([until_s, *(start_s for start_s in starts_s if start_s > from_s)])
        count = int(np.searchsorted(failed_s, to_s) - np.searchsorted(failed_s, from_s))
        for task in step:
            task.failed_requests = max(count, 0)
        until_s = from_s
    return tasks
