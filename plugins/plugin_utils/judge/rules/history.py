# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The history keeps the workload's promise, and so do the keys of earlier episodes."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.workload import EVENTUAL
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

MAY_BE_LATE = {"lost", "diverged"}
"""Under `promise: eventual`, these anomalies are writes that may still be on their way."""


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the result of each checker."""
    has_several = len(evidence.checks) > 1
    for check in sorted(evidence.checks, key=lambda check: check.order):
        yield _judge_check(check, has_several, evidence)
    for check in earlier_checks(evidence.records):
        yield _judge_check(check, has_several, evidence)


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
