# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The history keeps the workload's promise, and so do the keys of earlier episodes."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.workload import EVENTUAL
from ...checkers.totals import total_of
from ...records.anomaly_kinds import counted as counted_kinds
from ...records.judgement import (
    Doubt,
    Judgement,
    Symptom,
)
from ...records.results import JudgedCheck
from ..checks import SUFFIX, judgement_of
from ..criteria import NOTHING_ANSWERED
from ..earlier_keys import earlier_checks
from ..evidence import RunEvidence
from ..losses import judge_losses

MAY_BE_LATE = {"lost", "diverged"}
"""Under `promise: eventual`, these anomalies are writes that may still be on their way."""
NOT_TIMED = "Among the workloads, longest_loss covers only what `set` has added in the same run."


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the result of each checker."""
    has_several = len(evidence.checks) > 1
    for check in sorted(evidence.checks, key=lambda check: check.order):
        yield from _judge_with_losses(check, has_several, evidence)
    for check in earlier_checks(evidence.records):
        yield from _judge_with_losses(check, has_several, evidence)


def _judge_with_losses(check: JudgedCheck, has_several: bool, evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the judgement of a check. If its losses are allowed, yield a note and judge all the rest."""
    plan = evidence.plan
    judgement = _judge_check(check, has_several, evidence)
    if not check.lost_writes:
        if plan.checks.longest_loss_s and "lost" in check.kinds and judgement.verdict == "fail":
            judgement.evidence = f"{judgement.evidence} {NOT_TIMED}".strip()
        yield judgement
        return
    # A scenario that expects a loss must still find it.
    judged = judge_losses(check.lost_writes, evidence, check=check.name, may_allow=plan.expect != "lost")
    if judged.failing or check.apart_from_losses is None:
        yield judged.added_to(judgement)
    else:
        yield judged.as_note(total_of(check, "lost"))
        yield _judge_check(check.apart_from_losses, has_several, evidence)


def _judge_check(check: JudgedCheck, has_several: bool, evidence: RunEvidence) -> Judgement:
    plan = evidence.plan
    if check.verdict == "pass" and not check.name.endswith(SUFFIX) and evidence.was_never_answered:
        unknown = check.model_copy(update={"verdict": "unknown", "reason": NOTHING_ANSWERED})
        return judgement_of(unknown).model_copy(update={"doubt": Doubt.LITTLE_LOAD})
    judgement = judgement_of(check, has_several)
    if plan.expect in check.kinds:
        judgement.verdict = "pass"
        if len(check.kinds) > 1:
            judgement.summary = f"Found {counted_kinds(check.kinds)}. {judgement.summary}"
    elif check.promise == EVENTUAL and check.anomalies and set(check.kinds) <= MAY_BE_LATE:
        judgement.symptom = Symptom.MISSING_WRITES
        judgement.nodes = plan.members
    return judgement
