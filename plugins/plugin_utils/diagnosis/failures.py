# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Choose the diagnosis for each kind of failure of a run. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ...module_utils.words import counted
from ..judge.evictions import eviction_hint
from ..judge.holdings import overlaps
from ..judge.outages import longest
from ..judge.playbooks import fatal_tasks
from ..judge.whole_site import lost_programs, new_differences
from ..records.judgement import (
    LATE_RETURN,
    LOAD_FAILS,
    LOST_WRITES,
    NOT_FULLY_RECOVERED,
    NOT_RESTARTED,
    OUTAGE,
    PLAYBOOK_FAILED,
    PROGRAM_MISSING,
    SERVER_CRASHED,
    SERVER_DOWN,
    TWO_HOLDERS,
    Judgement,
)
from ..records.kind import Kind
from ..records.outage import Outage
from . import places
from .companions import diagnose_missing_program
from .culprits import blame_for_outage, blame_for_unit
from .diagnosis import MAX_LINES, Diagnosis, Topic
from .down_unit import DownUnit, end_words, never_came_back, stayed_down
from .failed_requests import requests_in
from .lasting import was_down_throughout
from .outages import EDGE_S, diagnose_outage, hit_configuration, two_holders
from .rehearsals import diagnose_rehearsal
from .remedies import REMEDIES, packages
from .scene import Scene
from .slow_stop import diagnose_slow_stop


def diagnose(scene: Scene, kinds: Iterable[str]) -> dict[str, Diagnosis]:
    """Return a diagnosis for each of some kinds, unless the failure's own sentence is all that is known."""
    failed = [judgement for judgement in scene.results.judgements if judgement.verdict == "fail"]
    diagnoses = {}
    for kind in kinds:
        judgement = next((judgement for judgement in failed if kind in judgement.kinds), None)
        if judgement and (diagnosis := _of_failure(scene, kind, judgement)):
            diagnoses[kind] = diagnosis
    return diagnoses


def _of_failure(scene: Scene, kind: str, judgement: Judgement) -> Diagnosis | None:
    rehearsal = scene.results.rehearsal
    if rehearsal and (diagnosis := diagnose_rehearsal(scene, rehearsal, kind)):
        return diagnosis
    if kind in (SERVER_DOWN, NOT_RESTARTED, SERVER_CRASHED):
        return _of_server(scene, kind, judgement)
    outages = scene.results.outages
    if kind == OUTAGE:
        return _of_outage(scene, outages)
    if kind == LOAD_FAILS:
        return _of_outage(scene, [outage for outage in outages if outage.until_end] or outages)
    if kind == LATE_RETURN:
        return _of_late_return(scene, judgement)
    if kind == TWO_HOLDERS:
        return _of_two_holders(scene, judgement)
    if kind == LOST_WRITES:
        return _of_lost_writes(scene)
    if kind == NOT_FULLY_RECOVERED:
        return _of_difference(scene, judgement)
    if kind == PROGRAM_MISSING:
        return _of_program(scene, judgement)
    if kind == PLAYBOOK_FAILED:
        run = scene.records.playbooks.get(judgement.subject)
        tasks = fatal_tasks(run) if run else []
        cause = f"{tasks[-1].place} fails" if tasks else ""
        return Diagnosis(title=Kind(kind).title, cause=cause, why=[scene.shortened(judgement.summary)])
    return None


def _in_systemd(units: Sequence[DownUnit]) -> Diagnosis | None:
    """Return the diagnosis of the first unit whose settings explain why it was down."""
    for down in (down for down in units if not down.is_managed):
        for remedy in REMEDIES:
            diagnosis: Diagnosis | None = remedy.diagnose(down)
            if diagnosis:
                return packages.review(diagnosis, down)
    return None


def _of_server(scene: Scene, kind: str, judgement: Judgement) -> Diagnosis | None:
    """Explain a unit that is down or has crashed. Other units may be down without breaking a promise."""
    names_its_unit = judgement.subject != scene.plan.scenario.system
    candidates = [*never_came_back(scene), *(stayed_down(scene) if kind != SERVER_DOWN else ())]
    units = [
        down
        for down in candidates
        if down.node in judgement.nodes and (down.unit == judgement.subject or not names_its_unit)
    ]
    in_systemd = _in_systemd(units)
    if not units and kind == SERVER_CRASHED:
        units = [DownUnit(scene, judgement.nodes[0], judgement.subject)]
    if not units:
        return None
    seen = in_systemd or _as_seen(units[0], kind, judgement)
    down = units[0]
    if kind == SERVER_CRASHED and judgement.at_s is not None:  # later exits did not cause this one
        down = replace(down, until_s=judgement.at_s)
    return blame_for_unit(down, seen) or seen


def _as_seen(down: DownUnit, kind: str, judgement: Judgement) -> Diagnosis:
    scene = down.scene
    why = [scene.shortened(judgement.summary)]
    if kind != SERVER_CRASHED and down.last_exit and not down.last_exit.asked:
        why.append(f"It had last ended in {end_words(down.last_exit)}.")
    return Diagnosis(
        title=f"{down.name} {'crashes' if kind == SERVER_CRASHED else 'does not come back'}",
        why=why,
        log=down.first_error,
        where=places.of_failure(scene, down.node, down.unit),
    )


def _of_difference(scene: Scene, judgement: Judgement) -> Diagnosis:
    """Explain a unit that lacks a process, a port or a link. What other units log says nothing about it."""
    seen = Diagnosis(title=Kind(NOT_FULLY_RECOVERED).title, why=[scene.shortened(judgement.summary)])
    maps = scene.records.maps
    for difference in new_differences(scene.plan, maps, maps.after) if maps and maps.after else ():
        is_judged = difference.nodes == judgement.nodes and not difference.accepted_by(
            scene.plan.site.accepted
        )
        if difference.nodes and is_judged:
            down = DownUnit(scene, difference.nodes[0], difference.group.unit)
            seen.log = down.first_error
            seen.where = places.of_configuration(scene, down.node, down.unit)
            return blame_for_unit(down, seen) or seen
    return seen


def _of_program(scene: Scene, judgement: Judgement) -> Diagnosis | None:
    maps = scene.records.maps
    for missing in lost_programs(scene.plan, maps, maps.after) if maps and maps.after else ():
        if missing.nodes == judgement.nodes and not missing.accepted_by(scene.plan.site.accepted):
            down = DownUnit(scene, missing.nodes[0], missing.group.unit)
            seen = diagnose_missing_program(down, missing.program, scene.shortened(judgement.summary))
            return blame_for_unit(down, seen) or seen
    return None


def _of_outage(scene: Scene, outages: Sequence[Outage]) -> Diagnosis | None:
    """Explain the longest of some outages. If it ended when a heal started a unit, that unit comes first."""
    outage = longest(outages)
    if outage is None:
        return None
    if blamed := blame_for_outage(scene, outage):
        return blamed
    diagnosis = diagnose_outage(scene, outage)
    if not outage.until_heal or outage.began_before:
        return diagnosis
    down = [one for one in stayed_down(scene) if was_down_throughout(one, outage.from_s, outage.to_s)]
    if unit := _in_systemd(down):
        return unit.model_copy(update={"why": [*unit.why[-1:], requests_in(scene, outage).seen]})
    return diagnosis


def _of_late_return(scene: Scene, judgement: Judgement) -> Diagnosis:
    """Name a unit that was slow to stop, or the one that came back last, or else the hop that failed."""
    served = scene.results.serving_again
    node = judgement.nodes[0]
    why = [scene.shortened(judgement.reason)]
    title = f"{scene.names(node)} serves again too late"
    outage = _of_outage(scene, scene.results.outages)
    if outage and outage.topic == Topic.JOB_OR_TASK:
        return outage
    last = [down for down in stayed_down(scene) if served and (down.node, down.unit) == (node, served.unit)]
    if unit := _in_systemd(last):
        return unit.model_copy(update={"why": [*unit.why[-1:], *why]})
    if slow_stop := diagnose_slow_stop(scene, node, why[0]):
        return slow_stop
    if served and served.unit:
        name = scene.label(node, served.unit)
        return Diagnosis(
            title=f"{name} comes back too late",
            cause=f"{name} comes back late",
            why=why,
            log=scene.first_error([(node, served.unit)], served.from_s),
            where=places.of_settings(scene, node, served.unit),
        )
    is_explained = outage and outage.topic != Topic.SINGLE_HOST
    if outage and is_explained:
        return outage.model_copy(update={"title": title, "why": [*why, *outage.why][:MAX_LINES]})
    return Diagnosis(title=title, why=why, log=outage.log if outage else "")


def _down_while_both_held(scene: Scene, judgement: Judgement) -> list[DownUnit]:
    """Return the units of two holders that stayed down, if the heal that started them left one holder."""
    from_s = judgement.at_s or 0.0
    down = []
    for overlap in overlaps(scene.results.holdings):
        period = overlap.period
        if overlap.address != judgement.subject or not period.from_s <= from_s <= period.to_s:
            continue
        for unit in stayed_down(scene):
            has_reached_heal = period.to_s + EDGE_S >= unit.until_s
            is_on_holder = unit.node in judgement.nodes
            if is_on_holder and has_reached_heal and was_down_throughout(unit, from_s, period.to_s):
                down.append(unit)
    return down


def _of_two_holders(scene: Scene, judgement: Judgement) -> Diagnosis:
    address = judgement.subject
    seen = scene.shortened(judgement.summary)
    first_s = min((fault.start_s for fault in scene.plan.faults), default=scene.plan.duration_s)
    is_from_the_start = (judgement.at_s or 0.0) < first_s
    if not is_from_the_start and (unit := _in_systemd(_down_while_both_held(scene, judgement))):
        return unit.model_copy(update={"why": [*unit.why[-1:], seen]})
    why = [seen, "No fault was needed for that." if is_from_the_start else "No fault kept them apart then."]
    return two_holders(scene, address, judgement.nodes, judgement.at_s or 0.0, why)


def _of_lost_writes(scene: Scene) -> Diagnosis | None:
    of_stores = [loss for loss in scene.results.losses if not (loss.check or loss.is_allowed)]
    loss = max(of_stores, key=lambda loss: loss.count, default=None)
    if loss is None:
        return None
    faults = scene.plan.faults
    fault = min(faults, key=lambda fault: abs(scene.window(fault)[0] - loss.to_s), default=None)
    start_s, end_s = scene.window(fault) if fault else (0.0, 0.0)
    when = f"from {loss.from_s:.1f} to {loss.to_s:.1f} s of the run"
    if fault and loss.to_s <= start_s:
        when = f"in the last {start_s - loss.from_s:.1f} s before the fault"
    elif fault and start_s <= loss.from_s and loss.to_s <= end_s:
        when = f"from {loss.from_s - start_s:.1f} to {loss.to_s - start_s:.1f} s after the fault began"
    why = [f"{counted(loss.count, 'write')} acknowledged {when} {'is' if loss.count == 1 else 'are'} gone."]
    for part in scene.plan.load:
        for read in scene.records.reads:
            is_of_loss = part.name == loss.load and read.generators[:1] == [part.generator]
            if is_of_loss and (hint := eviction_hint(part, read, scene.records.operations)):
                why.append(hint)
    takeover = scene.records.maps.takeover if scene.records.maps else None
    if takeover and takeover.host:
        why.append(f"{scene.names(takeover.host)} took over after {takeover.after_s:.0f} s.")
    return Diagnosis(
        title=Kind(LOST_WRITES).title,
        why=why,
        where=hit_configuration(scene, fault) if fault else [],
        topic=Topic.LOST_WRITES,
    )
