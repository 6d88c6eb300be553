# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge the named checks, test commands and assertions of a run from their sightings. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils.checks.sighting import ALWAYS, EVENTUALLY, FOUND, NOTHING, SOMETIMES, UNABLE
from ...module_utils.words import duration, listed
from ..records.plan import Plan, PlannedCheck
from ..records.results import JudgedFault, NamedCheck
from ..records.sightings import AFTER, BEFORE, DURING, Seen
from .comeback import may_not_have_ended

IT_FOUND = "It found: "
ONLY_CRASHES = "Only crashes and recovery were judged: system.yml has no check under always or eventually."
# A system is still catching up if a check found less within this last share of its time.
LAST_SHARE = 1 / 3


def named_checks(
    plan: Plan, sightings: Sequence[Seen], faults: Sequence[JudgedFault], starvation: str
) -> list[NamedCheck]:
    """Return the checks of the plan, and then those that only the nodes know of."""
    planned = {(each.name, str(each.rule)): each for each in plan.checks.named}
    by_check: dict[tuple[str, str], list[Seen]] = {key: [] for key in planned}
    for each in sorted(sightings, key=lambda each: each.t_s):
        if each.phase != BEFORE or (each.name, each.rule) not in planned:
            by_check.setdefault((each.name, each.rule), []).append(each)
    doubts = (f"Fault {fault.id} may not have ended." for fault in faults if may_not_have_ended(fault))
    doubt = next(doubts, starvation)
    return [_judged(*key, planned.get(key), own, doubt) for key, own in by_check.items()]


def _judged(name: str, rule: str, planned: PlannedCheck | None, own: list[Seen], doubt: str) -> NamedCheck:
    last = {each.node: each for each in own if each.phase == AFTER}
    counted = list(last.values()) if rule == EVENTUALLY else own
    found = next((each for each in counted if each.result == FOUND), None)
    is_seen = bool(found) or (rule != SOMETIMES and any(each.result == NOTHING for each in own))
    check, start = (
        NamedCheck(name=name, rule=rule, verdict="pass", is_seen=is_seen, is_own=bool(planned)),
        f'The check "{name}"',
    )
    if found:
        check.node, check.at_s, check.output = found.node, found.t_s, found.output
    unable = next((each for each in (last.values() if planned else own) if each.result == UNABLE), None)
    if rule == SOMETIMES:
        return check
    if found and planned and rule == EVENTUALLY:
        doubt = doubt if is_stuck(own, found, planned) else "It may not have settled yet; raise `within`."
        check.verdict = "unknown" if doubt else "fail"
        after = f"{duration(round(found.t_s - own[0].t_s))} after the recovery"
        check.reason = f"{start} was still violated {after}. {doubt or IT_FOUND + found.start}"
    elif found:
        check.verdict = "fail"
        check.reason = f"{start} was violated on {found.node} at {found.t_s:.1f} s. {IT_FOUND}{found.start}"
    elif unable:
        check.verdict, check.reason = "unknown", f"{start} could not ask on {unable.node}: {unable.start}"
    elif planned and any(node not in last or last[node].result != NOTHING for node in planned.nodes):
        check.verdict, check.reason = "unknown", f"{start} was not asked after the recovery."
    return check


def is_stuck(own: Sequence[Seen], last: Seen, planned: PlannedCheck) -> bool:
    """Return whether an `eventually` check has had its time, and finds no less than it did well before."""
    before_s = last.t_s - LAST_SHARE * planned.within_s
    earlier = (
        each for each in own if (each.node, each.result) == (last.node, FOUND) and each.t_s <= before_s
    )
    return last.t_s - own[0].t_s >= planned.within_s and any(each.size <= last.size for each in earlier)


def check_notes(plan: Plan, checks: Sequence[NamedCheck], sightings: Sequence[Seen]) -> Iterator[str]:
    """Yield what a pass leaves open."""
    if plan.runs_commands and all(each.rule == SOMETIMES for each in checks):
        yield ONLY_CRASHES
    answered = {each.name for each in sightings if each.phase == DURING and each.result != UNABLE}
    if late := [
        f'"{each.name}"' for each in plan.checks.named if each.rule == ALWAYS and each.name not in answered
    ]:
        yield f"Without any answer during the load: {listed(late)}."
    if unseen := [f'"{each.name}"' for each in checks if each.verdict == "pass" and not each.is_seen]:
        yield f"Not seen in this run: {listed(unseen[:10])}{' and more' * (len(unseen) > 10)}."
