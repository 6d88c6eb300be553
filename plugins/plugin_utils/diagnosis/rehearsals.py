# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Explain the failures of a rehearsal. Its record has most of that already. Pure."""

from __future__ import annotations

from ...module_utils.words import counted
from ..judge.outages import longest
from ..records.judgement import LOAD_FAILS, LOST_WRITES, OUTAGE
from ..records.kind import Kind
from ..records.rehearsal import Item, Rehearsal, Status
from . import places
from .diagnosis import Diagnosis
from .failed_requests import requests_in
from .scene import Scene

EDGE_S = 0.5


def diagnose_rehearsal(scene: Scene, rehearsal: Rehearsal, kind: str) -> Diagnosis | None:
    """Return the diagnosis of a failure that the rehearsal explains; None for any other."""
    for item in rehearsal.having(Status.FAILED):
        if item.kind == kind:
            why = [scene.shortened(line) for line in (item.sentence, *item.why)]
            title = scene.shortened(item.title)
            return Diagnosis(title=title, cause=title, why=why, log=item.log, where=item.where)
    if kind == LOAD_FAILS and scene.plan.replacement:
        return _of_new_host(scene, rehearsal)
    if kind in (OUTAGE, LOAD_FAILS):
        return _of_outage(scene, rehearsal)
    if kind == LOST_WRITES or Kind.read(kind).is_of_check:
        return _of_restore(scene, rehearsal)
    return None


def _of_outage(scene: Scene, rehearsal: Rehearsal) -> Diagnosis | None:
    """Name the job that had started last when the requests began to fail."""
    outage = longest(scene.results.outages)
    if outage is None:
        return None

    def last_start_s(item: Item) -> float:
        return max(
            (from_s for from_s, _to_s in item.periods_s if from_s <= outage.from_s + EDGE_S), default=0.0
        )

    job = max(rehearsal.items, key=last_start_s, default=None)
    if job is None or not last_start_s(job):
        return None
    title = f"The job {job.name} takes the site down"
    why = [f"An outage of {outage.words} began while {job.name} ran on {scene.names(*job.hosts)}."]
    if len(job.hosts) > 1 and max(to_s for _from_s, to_s in job.periods_s[:1]) > job.periods_s[1][0]:
        why.append("These hosts start it at the same time.")
    return Diagnosis(title=title, cause=title, why=why, where=job.where)


def _of_new_host(scene: Scene, rehearsal: Rehearsal) -> Diagnosis | None:
    """Explain requests that still fail after a host has been replaced."""
    if failed := rehearsal.having(Status.FAILED):
        return diagnose_rehearsal(scene, rehearsal, failed[0].kind)
    fault = scene.plan.replacement
    outage = longest(scene.results.outages)
    if not (fault and outage) or rehearsal.left_out:
        return None
    host = fault.targets[0]
    title = f"The new {scene.names(host)} does not serve"
    why = ["Its steps have succeeded, and its units run.", requests_in(scene, outage).seen]
    called = (flow.callee for flow in scene.site_map.flows if flow.grows and flow.callee.host == host)
    units = [callee.unit for callee in called if callee.unit]
    where = places.of_configuration(scene, host, units[0]) if units else []
    return Diagnosis(title=title, cause=title, why=why, where=where)


def _of_restore(scene: Scene, rehearsal: Rehearsal) -> Diagnosis | None:
    fault = scene.plan.replacement
    if not (fault and fault.rehearsal and rehearsal.unsaved_s):
        return None
    if failed := rehearsal.having(Status.FAILED):  # no data is to be expected
        return diagnose_rehearsal(scene, rehearsal, failed[0].kind)
    host = scene.names(*fault.targets)
    lost = sum(loss.count for loss in scene.results.losses)
    seen = (
        f"{counted(lost, 'write')} from before the backup are gone" if lost else "a check of its data fails"
    )
    causes = ["the backup leaves the data out", "the restore does not put it back"]
    if not fault.rehearsal.kept_folder:
        causes.append(f"the backup lay only on {host}")
    steps = {"backup": fault.rehearsal.backup, "restore": fault.rehearsal.restore}
    where = [
        step.playbook.files[0] if step and step.playbook else f"`{name}` under rehearse in system.yml"
        for name, step in steps.items()
    ]
    title = f"The restore of {host} lacks data"
    why = [f"The backup and the restore succeeded, but {seen}.", f"So {', or '.join(causes)}."]
    return Diagnosis(title=title, cause=title, why=why, where=where)
