# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The named checks, test commands and assertions hold."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ....module_utils.checks.sighting import ALWAYS, EVENTUALLY, FOUND, NOTHING, SOMETIMES, UNABLE, UNDECIDED
from ....module_utils.words import counted, duration, listed
from ...records.history import Operation
from ...records.judgement import (
    NO_ANSWER,
    Doubt,
    Judgement,
    Symptom,
    left_open,
    note,
    undecided,
)
from ...records.kind import check_key
from ...records.plan import Plan
from ...records.plan_checks import PlannedCheck
from ...records.results import NamedCheck
from ...records.sightings import AFTER, BEFORE, DURING, Seen
from ..evidence import RunEvidence
from ..excuses import apply_excuses
from ..losses import judge_losses
from ..missing_ids import acknowledged_ids, apart_from_losses, lost_ids

ONLY_CRASHES = "Only crashes and recovery were judged: system.yml has no check under always or eventually."
# A system is still catching up if a check found less within this last share of its time.
LAST_SHARE = 1 / 3
MAX_ERROR_TEXTS = 5
MAX_UNSEEN_NAMES = 10


class ErrorRank(NamedTuple):
    """The place of a kind of error among those of a check. The lowest rank is shown first."""

    cannot_be_violation: bool
    occurrences: int


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the checks of the plan, then those that only the nodes know of, and what a pass leaves open."""
    if evidence.refusals:
        return
    plan = evidence.plan
    sightings = evidence.records.sightings
    planned = {(check.name, str(check.rule)): check for check in plan.checks.named}
    by_check: dict[tuple[str, str], list[Seen]] = {key: [] for key in planned}
    for seen in sorted(sightings, key=lambda seen: seen.t_s):
        if seen.phase != BEFORE or (seen.name, seen.rule) not in planned:
            by_check.setdefault((seen.name, seen.rule), []).append(seen)
    judgements: list[Judgement] = []
    for key, own in by_check.items():
        check = planned.get(key)
        if check and evidence.records.rehearsal:
            check, own = _without_silent(evidence.records.rehearsal.left_out, check, own)
        if check and check.lists_ids:
            judgements += _judge_ids(check, own, evidence)
        else:
            judgements.append(_judge_check(*key, check, own, evidence))
    yield from judgements
    checks = [judgement.part for judgement in judgements if judgement.part]
    yield from _error_notes(checks)
    if evidence.is_whole:
        yield from check_notes(plan, checks, sightings)


def _without_silent(
    left_out: Sequence[str], planned: PlannedCheck, own: list[Seen]
) -> tuple[PlannedCheck, list[Seen]]:
    """Leave out a new host that need not rejoin, if it cannot answer a check that other hosts answer too."""
    last = {seen.node: seen.result for seen in own if seen.phase == AFTER}
    silent = [node for node in left_out if last.get(node) == UNABLE]
    others = [node for node in planned.nodes if node not in silent]
    if not (silent and others):
        return planned, own
    return planned.model_copy(update={"nodes": others}), [seen for seen in own if seen.node not in silent]


def _judge_ids(planned: PlannedCheck, own: list[Seen], evidence: RunEvidence) -> list[Judgement]:
    """Judge a check that lists ids. If its losses are allowed, return a note and judge all the rest."""
    judgement = _judge_check(planned.name, planned.rule, planned, own, evidence)
    if judgement.verdict != "fail":  # ids that may still arrive are not lost
        return [judgement]
    last = {seen.node: seen for seen in own if seen.phase == AFTER}
    acknowledged = acknowledged_ids(evidence.records.operations)
    lost = lost_ids(acknowledged, last.values())
    if not lost:
        return [judgement]
    # A check that lists none of the ids may look in the wrong place, and would then pass every run.
    judged = judge_losses(lost, evidence, check=planned.name, may_allow=len(lost) < len(acknowledged))
    if judged.failing:
        return [judged.added_to(judgement)]
    rest = [apart_from_losses(seen, lost) if seen is last.get(seen.node) else seen for seen in own]
    total = (
        f'The check "{planned.name}" missed {len(lost)} of {counted(len(acknowledged), "acknowledged id")}'
    )
    return [judged.as_note(total), _judge_check(planned.name, planned.rule, planned, rest, evidence)]


def _judge_check(
    name: str, rule: str, planned: PlannedCheck | None, own: list[Seen], evidence: RunEvidence
) -> Judgement:
    last = {seen.node: seen for seen in own if seen.phase == AFTER}
    decisive = list(last.values()) if rule == EVENTUALLY else own
    found = next((seen for seen in decisive if seen.result == FOUND), None)
    if found and planned and planned.lists_ids:
        found = _with_acknowledgement_times(found, evidence.records.operations)
    unable = next((seen for seen in (last.values() if planned else own) if seen.result == UNABLE), None)
    unclear = next((seen for seen in last.values() if seen.result == UNDECIDED), None)
    is_seen = bool(found) or (rule != SOMETIMES and any(seen.result == NOTHING for seen in own))
    check = NamedCheck(name=name, rule=rule, verdict="pass", is_seen=is_seen, is_own=bool(planned))
    if found:
        check.node = found.node
        check.at_s = found.t_s
        check.output = found.output
    errors = [seen for seen in own if seen.result == UNABLE] if planned else []
    check.errors = sum(error.times for error in errors)
    check.error_texts = _error_texts(errors)
    start = f'The check "{name}"'
    if rule == SOMETIMES:
        judgement = Judgement(verdict="pass")
    elif found and planned and rule == EVENTUALLY:
        judgement = _still_violated(start, found, own, planned)
    elif found:
        judgement = _violated(f"{start} was violated on {found.node} at {found.t_s:.1f} s.", found)
    elif unable and planned:  # it had an answer before the load
        judgement = Judgement(
            verdict="fail", summary=f"{start} could not ask on {unable.node}: {unable.start}",
            kinds=[NO_ANSWER], symptom=Symptom.UNANSWERED, nodes=evidence.plan.members, at_s=unable.t_s,
        )  # fmt: skip
    elif unable:
        judgement = undecided(f"{start} could not ask on {unable.node}: {unable.start}")
    elif unclear:
        judgement = undecided(f"{start} is undecided: {unclear.start}")
    elif planned and any(node not in last or last[node].result != NOTHING for node in planned.nodes):
        doubt = Doubt.UNDECIDED if evidence.unhealthy else Doubt.HANG  # `comeback` judges such a server
        judgement = undecided(f"{start} was not asked after the recovery.", doubt)
    elif rule == ALWAYS and (error := _unexplained(errors, evidence)):
        judgement = undecided(
            f"{start} ended in an error on {error.node} at {error.t_s:.1f} s that no fault explains "
            f"({error.start}). If that is a violation, set `violated_status`."
        )
    else:
        judgement = Judgement(verdict="pass")
    if judgement.verdict != "pass":
        check.verdict = "fail" if found else "unknown"
    elif not is_seen:
        judgement.doubt = Doubt.NOT_CHECKED
    return judgement.model_copy(update={"title": f"{rule}: {name}", "subject": name, "part": check})


def _with_acknowledgement_times(found: Seen, operations: Sequence[Operation]) -> Seen:
    """Add to each line that starts with an id when this run has acknowledged that id."""
    times_s = {write.value: write.at_s for write in acknowledged_ids(operations)}
    lines = []
    for line in found.output.splitlines():
        at_s = times_s.get(line.partition(" ")[0])
        lines.append(line if at_s is None else f"{line} (acknowledged at {at_s:.1f} s)")
    return found.model_copy(update={"output": "\n".join(lines)})


def _unexplained(errors: Sequence[Seen], evidence: RunEvidence) -> Seen | None:
    """Return the first error of the load's time that may be a violation, and has no excuse."""
    suspects = [error for error in errors if error.phase == DURING and error.may_be_violation]
    judgements = (
        Judgement(verdict="unknown", symptom=Symptom.CHECK_ERROR, nodes=[error.node], at_s=error.t_s)
        for error in suspects
    )
    pairs = zip(suspects, apply_excuses(judgements, evidence), strict=True)
    return next((error for error, judgement in pairs if judgement.verdict != "pass"), None)


def _error_texts(errors: Sequence[Seen]) -> list[str]:
    """Return one text of each kind, the rarest first: a violation may hide among many refused connections."""
    kinds: dict[str, list[Seen]] = {}
    for error in errors:
        kinds.setdefault(re.sub(r"\d+", "0", error.output), []).append(error)
    rarest = sorted(kinds.values(), key=_error_rank)
    return [kind[0].start for kind in rarest[:MAX_ERROR_TEXTS]]


def _error_rank(alike: Sequence[Seen]) -> ErrorRank:
    return ErrorRank(cannot_be_violation=not alike[0].may_be_violation, occurrences=len(alike))


def _error_notes(checks: Sequence[NamedCheck]) -> Iterator[Judgement]:
    """Yield the number and the texts of the errors of each check."""
    for check in checks:
        if check.errors:
            texts = " | ".join(check.error_texts)
            summary = f'The check "{check.name}" ended in {counted(check.errors, "error")}: {texts}'
            yield note(summary, Doubt.NOT_CHECKED).model_copy(update={"subject": check.name})


def _violated(summary: str, found: Seen) -> Judgement:
    return Judgement(
        verdict="fail", summary=summary, evidence=f"It found: {found.start}", kinds=[check_key(found.name)],
        nodes=[found.node], at_s=found.t_s,
    )  # fmt: skip


def _still_violated(start: str, found: Seen, own: Sequence[Seen], planned: PlannedCheck) -> Judgement:
    summary = f"{start} was still violated {duration(round(found.t_s - own[0].t_s))} after the recovery."
    if not is_stuck(own, found, planned):
        return undecided(f"{summary} It may not have settled yet; raise `within`.", Doubt.HANG)
    return _violated(summary, found).model_copy(update={"symptom": Symptom.UNSETTLED})


def is_stuck(own: Sequence[Seen], last: Seen, planned: PlannedCheck) -> bool:
    """Return whether an `eventually` check has had its time, and finds no less than it did well before."""
    before_s = last.t_s - LAST_SHARE * planned.within_s
    earlier = (
        each for each in own if (each.node, each.result) == (last.node, FOUND) and each.t_s <= before_s
    )
    return last.t_s - own[0].t_s >= planned.within_s and any(each.size <= last.size for each in earlier)


def check_notes(plan: Plan, checks: Sequence[NamedCheck], sightings: Sequence[Seen]) -> Iterator[Judgement]:
    """Yield what a pass leaves open."""
    judges_outages = any(criterion.name == "longest_outage" for criterion in plan.criteria)
    judges_more = judges_outages or plan.checks.verify.paths or plan.store_writers
    if plan.runs_commands and not judges_more and all(each.rule == SOMETIMES for each in checks):
        yield note(ONLY_CRASHES)
    answered = {each.name for each in sightings if each.phase == DURING and each.result != UNABLE}
    always = [check.name for check in plan.checks.named if check.rule == ALWAYS]
    if late := [f'"{name}"' for name in always if name not in answered]:
        yield left_open(f"Without any answer during the load: {listed(late)}.")
    if unseen := [f'"{each.name}"' for each in checks if each.verdict == "pass" and not each.is_seen]:
        names = listed(unseen[:MAX_UNSEEN_NAMES])
        if len(unseen) > MAX_UNSEEN_NAMES:
            names += " and more"
        yield note(f"Not seen in this run: {names}.")
