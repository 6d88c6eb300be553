# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn a criterion of the plan into a judgement. Pure."""

from __future__ import annotations

from dataclasses import replace

from ..records.judgement import Doubt, Judgement, Symptom, of_part
from ..records.plan_criteria import PlannedCriterion
from ..records.results import JudgedCheck
from ..records.run_records import RunRecords
from .criteria import NOTHING_ANSWERED, all_criteria, evaluate
from .evidence import RunEvidence


def judge_criterion(
    wanted: PlannedCriterion, evidence: RunEvidence, records: RunRecords | None = None
) -> Judgement:
    """Measure and judge a criterion; `records` replaces those of the run."""
    checks = evidence.parts(JudgedCheck)
    item = evaluate(wanted, replace(evidence.measurable, checks=checks, records=records or evidence.records))
    title = f"criterion {item.name}"
    if evidence.aborted:
        item.verdict = "unknown"
        item.reason = f"{item.name} applies to the whole run, which ended early."
    elif item.verdict == "pass" and evidence.was_never_answered:
        item.verdict = "unknown"
        item.reason = NOTHING_ANSWERED
        return of_part(item, title, subject=item.name, doubt=Doubt.LITTLE_LOAD)
    judgement = of_part(item, title, subject=item.name)
    if item.verdict == "fail" and wanted.query is None and not all_criteria()[item.name].final:
        judgement.symptom = Symptom.SLOW
        judgement.nodes = evidence.plan.hosts
    return judgement


def planned(name: str, evidence: RunEvidence) -> PlannedCriterion | None:
    """Return one of the testbed's own criteria; None if the plan does not have it."""
    return next((one for one in evidence.plan.criteria if one.name == name and one.query is None), None)
