# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Explain the failures of a rehearsal. Its record has most of that already. Pure."""

from __future__ import annotations

from ...module_utils.words import counted
from ..judge.outages import longest
from ..records.judgement import LOAD_FAILS, LOST_WRITES
from ..records.kind import Kind
from ..records.rehearsal import Rehearsal, Status
from . import places
from .diagnosis import Diagnosis
from .failed_requests import requests_in
from .scene import Scene


def diagnose_rehearsal(scene: Scene, rehearsal: Rehearsal, kind: str) -> Diagnosis | None:
    """Return the diagnosis of a failure that the rehearsal explains; None for any other."""
    for item in rehearsal.having(Status.FAILED):
        if item.kind == kind:
            # The item of a replacement is about the host itself.
            about = item.name if Kind.read(kind).is_rehearsed else ""
            why = [scene.shortened(line, about) for line in (item.sentence, *item.why)]
            title = scene.shortened(item.title, about)
            return Diagnosis(title=title, cause=title, why=why, log=item.log, where=item.where)
    if kind == LOAD_FAILS and scene.plan.replacement:
        return _of_new_host(scene, rehearsal)
    if kind == LOST_WRITES or Kind.read(kind).is_of_check:
        return _of_restore(scene, rehearsal)
    return None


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
