# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No outage is longer than `longest_outage`, during a fault or after it."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import OUTAGE, Judgement, Symptom, note, undecided
from ...records.plan_criteria import LONGEST_OUTAGE, UNSTATED_LIMIT_S
from ..evidence import RunEvidence
from ..measures import outage_words
from ..outages import longest, outages_of_faults
from ..thresholds import judge_criterion, planned

EARLY_S = 3.0
"""A fault or an outage counts as lasting to the end if it falls short by no more than this."""


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the criterion if the plan has it, and each outage that has outlasted a very long fault."""
    yield from _missing_takeovers(evidence)
    wanted = planned(LONGEST_OUTAGE, evidence)
    if wanted is None:
        return
    judgement = judge_criterion(wanted, evidence)
    if judgement.verdict == "fail":
        judgement.kinds = [OUTAGE]
        judgement.at_s = max(evidence.outages_under(wanted), key=lambda outage: outage.proved_s).from_s
    elif wanted.faults and evidence.is_of_search:  # its load may end at once after a fault
        return
    yield judgement
    if evidence.plan.lacks_its_tail and not wanted.faults:
        ended = f"The load was ended at {evidence.plan.duration_s:g} s"
        if judgement.verdict == "fail":
            yield note(f"{ended}, as an outage had been too long and was over.")
        else:
            yield undecided(f"{ended}, for an outage that its history does not show.")


def _missing_takeovers(evidence: RunEvidence) -> Iterator[Judgement]:
    plan = evidence.plan
    for fault in evidence.faults if plan.takeovers else ():
        from_s, to_s = fault.window(plan.fault(fault.id))
        has_lasted = to_s - from_s >= UNSTATED_LIMIT_S - EARLY_S  # a grid ends it once the site serves
        if not (fault.id in plan.takeovers and fault.proved and has_lasted):
            continue
        own = outages_of_faults([fault.id], evidence.outages.found, plan, evidence.faults)
        if outage := longest([one for one in own if fault.id in one.during and one.to_s + EARLY_S >= to_s]):
            yield Judgement(
                verdict="fail",
                summary=f"{outage_words(outage)} No other host took over.",
                title=f"a host takes over from fault {fault.id}",
                subject=LONGEST_OUTAGE,
                nodes=plan.hosts,
                at_s=outage.from_s,
                kinds=[OUTAGE],
                symptom=Symptom.SLOW,
            )
