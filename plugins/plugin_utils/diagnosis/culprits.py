# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Name the scheduled job or the playbook's task with which a failure began. Pure.

Such a job or task is what has to change. Whatever then kept the unit down, such as its restart policy, comes
second, and gets no remedy: a restart would only hide that the unit is ended every night.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import NamedTuple

from ..judge.exit_causes import signal_of
from ..judge.playbooks import notable_tasks
from ..records.exits import Exit
from ..records.host_facts import Hook, HostFacts
from ..records.outage import Outage
from . import places
from .diagnosis import MAX_LINES, Diagnosis, Topic
from .down_unit import DownUnit
from .failed_requests import requests_in
from .lasting import RECOVERY_S
from .request_path import last_failed_hop
from .scene import Scene

EARLY_S = 0.25
"""A request that was sent so long before a job began may already fail for it."""
MODULE_START_S = 0.1
"""No task acts sooner after its start. What happens earlier is the late effect of the task before."""
AT_ONCE_S = 1.0
"""An exit so near to the start of an outage belongs to it."""
ROTATOR = "logrotate"


class Culprit(NamedTuple):
    """One run of a job or a task."""

    words: str
    """Such as `job logrotate.timer`."""
    hosts: list[str]
    from_s: float
    to_s: float
    where: list[str]
    is_task: bool = False


class _Ending(NamedTuple):
    node: str
    exit: Exit


def blame_for_unit(down: DownUnit, seen: Diagnosis) -> Diagnosis | None:
    """Explain a unit that a job or a task has ended; `seen` is what is known without that."""
    # A shutdown also ends the agent, which may then miss a unit's own exit.
    first_stops = (first.exit for first, _booted_s in _shutdowns(down.scene) if first.node == down.node)
    ended = _ending_of(down) or next(first_stops, None)
    if ended is None:
        return None
    return _blame(down.scene, ended.at_s, _Ending(down.node, ended), seen.why[-1:], seen.where)


def blame_for_outage(scene: Scene, outage: Outage) -> Diagnosis | None:
    """Explain an outage that began with a job or a task."""
    if outage.began_before:
        return None
    exits = (_Ending(node, one) for node, own in scene.records.exits.items() for one in own.exits)
    near = (ending for ending in exits if abs(ending.exit.at_s - outage.from_s) <= AT_ONCE_S)
    ending = min(near, key=lambda ending: abs(ending.exit.at_s - outage.from_s), default=None)
    diagnosis = _blame(scene, outage.from_s, ending, [requests_in(scene, outage).seen], [])
    if diagnosis and not diagnosis.log and (hop := last_failed_hop(scene, outage)):
        diagnosis.log = scene.quote(hop.node, hop.unit, hop.line.at_s, hop.line.text)
    return diagnosis


def _ending_of(down: DownUnit) -> Exit | None:
    """Return the exit that has taken a unit down: its stop, or the first of the failures that came last."""
    recorded = down.scene.records.exits.get(down.node)
    own = [one for one in (recorded.exits if recorded else ()) if one.unit == down.unit]
    first_failure = None
    for one in reversed([one for one in own if down.scene.first_fault_s <= one.at_s <= down.until_s]):
        if one.asked:
            return first_failure or one
        first_failure = one
    return first_failure


def _blame(
    scene: Scene, at_s: float, ending: _Ending | None, then: list[str], further_places: list[str]
) -> Diagnosis | None:
    """Return the diagnosis of a failure that began at some time, maybe with the `ending` of a unit."""
    rebooted = _reboot_at(scene, at_s)
    if rebooted:
        ending = rebooted
        at_s = min(at_s, rebooted.exit.at_s)
    culprit = _culprit_at(scene, at_s, ending.node if ending else "")
    if culprit is None:
        return None
    ran = f"the {culprit.words} ran on {scene.names(*culprit.hosts)}"
    when = f"While {ran}" if at_s <= culprit.to_s + EARLY_S else f"{at_s - culprit.to_s:.1f} s after {ran}"
    where = culprit.where
    log = ""
    if rebooted:
        effect = f"reboots {scene.names(rebooted.node)}"
        why = [f"{when}, {scene.names(rebooted.node)} began to reboot."]
    elif ending:
        name = scene.label(ending.node, ending.exit.unit)
        effect = f"{'stops' if ending.exit.asked else 'ends'} {name}"
        why = [f"{when}, {name} {_end_words(ending.exit)}."]
        log = scene.first_error(
            [(ending.node, ending.exit.unit)], culprit.from_s, ending.exit.at_s + AT_ONCE_S
        )
        if ROTATOR in culprit.words and (hook := _hook_for(scene, ending)):
            why.append(_hook_words(hook, ending, name))
            where = [*places.of_file(scene, ending.node, hook.file), *where]
    else:
        effect = "takes the site down"
        why = [f"{when}, requests began to fail."]
    if len(culprit.hosts) > 1:
        why.append("These hosts run it at the same time.")
    return Diagnosis(
        title=f"The {culprit.words} {effect}",
        cause=culprit.words,
        why=[*why, *then][:MAX_LINES],
        log=log,
        where=places.first_few([*where, *further_places]),
        topic=Topic.JOB_OR_TASK,
    )


def _end_words(ended: Exit) -> str:
    if ended.asked:
        return "was stopped"
    if signal := signal_of(ended):
        return f"died by {signal}"
    return f"exited with status {ended.status}" if ended.code else "exited"


def _reboot_at(scene: Scene, at_s: float) -> _Ending | None:
    """Return the first stop of a shutdown, if a host was shutting down or booting at some time."""
    for first, booted_s in _shutdowns(scene):
        if first.exit.at_s - AT_ONCE_S <= at_s <= booted_s + RECOVERY_S:
            return first
    return None


def _shutdowns(scene: Scene) -> Iterator[tuple[_Ending, float]]:
    """Yield the first stop of each orderly shutdown, and when its host had booted again."""
    for entry in scene.records.ledger:
        node = str(entry.get("node"))
        booted_s = entry.get("t_s")
        recorded = scene.records.exits.get(node)
        if entry.get("event") != "resumed" or not isinstance(booted_s, int | float) or recorded is None:
            continue
        # A shutdown stops each unit that still runs. Earlier exits of those units are no part of it.
        last_exits = {one.unit: one for one in recorded.exits if one.asked and one.at_s <= booted_s}
        if last_exits:
            yield _Ending(node, min(last_exits.values(), key=lambda one: one.at_s)), booted_s


def _culprit_at(scene: Scene, at_s: float, node: str) -> Culprit | None:
    """Return the job or the task that had begun last at some time, unless another fault was active then.

    Hosts run their tasks side by side, so one on the failing `node` is the likeliest.
    """
    others = (fault for fault in scene.plan.faults if not (fault.playbook or fault.rehearsal))
    if any(fault.start_s - EARLY_S <= at_s <= scene.window(fault)[1] + RECOVERY_S for fault in others):
        return None
    jobs = [job for job in _jobs(scene) if job.from_s - EARLY_S <= at_s]
    begun = [*jobs, *(task for task in _tasks(scene) if task.from_s + MODULE_START_S <= at_s)]
    # If only one thing has changed, it may take its time to show.
    patience_s = math.inf if len({one.words for one in begun}) == 1 else RECOVERY_S
    suspects = [one for one in begun if at_s <= one.to_s + patience_s]
    last = max(suspects, key=lambda one: (one.is_task and node in one.hosts, one.from_s), default=None)
    if last is None:
        return None
    together = (one for one in suspects if one.words == last.words and last.from_s <= one.to_s)
    return last._replace(hosts=list(dict.fromkeys(host for one in together for host in one.hosts)))


def _jobs(scene: Scene) -> Iterator[Culprit]:
    rehearsal = scene.results.rehearsal
    for job in rehearsal.jobs if rehearsal else ():
        yield Culprit(f"job {job.name}", [job.host], job.from_s, job.to_s, job.where)


def _tasks(scene: Scene) -> Iterator[Culprit]:
    """Yield the tasks that have changed something, have stopped a unit, or have not succeeded."""
    for run in scene.records.playbooks.values():
        for task in notable_tasks(run, scene.plan, scene.records):
            where = [f'{task.place} ran "{task.name}"'] if task.place else []
            yield Culprit(f"task {task.words}", [task.host], task.from_s, task.to_s, where, is_task=True)


def _hook_for(scene: Scene, ending: _Ending) -> Hook | None:
    """Return the hook of logrotate that names a unit, or else the only one from the playbooks."""
    hooks = scene.facts.get(ending.node, HostFacts()).hooks
    own = [hook for hook in hooks if places.writers_of(scene, ending.node, [hook.file])]
    naming = [hook for hook in (*own, *hooks) if ending.exit.unit in hook.units]
    if naming:
        return naming[0]
    return own[0] if len(own) == 1 and not own[0].units else None


def _hook_words(hook: Hook, ending: _Ending, name: str) -> str:
    script = f"The {hook.keyword} script in {hook.file}"
    if ending.exit.unit not in hook.units:
        return f"{script} is the only one that your playbooks give {ROTATOR}."
    return f"{script} sends SIG{hook.signal} to {name}." if hook.signal else f"{script} acts on {name}."
