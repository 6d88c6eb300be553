# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Give the parts of the results, such as criteria and checks, the verdicts of their judgements. Pure."""

from __future__ import annotations

from typing import Any

from ..records.judgement import Judgement, gravest
from ..records.results import JudgedCheck


def final_part(judgement: Judgement) -> Any:
    """Return the part of a judgement. An excuse makes its verdict milder, and nothing makes it graver."""
    part = judgement.part
    is_milder = gravest([judgement.verdict, part.verdict]) != judgement.verdict
    changes = {"verdict": judgement.verdict if is_milder else part.verdict}
    final = part.model_copy(update={**changes, "reason": judgement.reason or part.reason})
    if not isinstance(final, JudgedCheck):
        return final
    # The results have these as `losses`, and must equal those that are read from their file.
    final = final.model_copy(update={"lost_writes": [], "apart_from_losses": None})
    return _without_anomalies(final) if judgement.excuse else final


def _without_anomalies(check: JudgedCheck) -> JudgedCheck:
    """Return a check whose failed keys count as undecided."""
    undecided = check.detail.undecided + len(check.anomalies)
    detail = check.detail.model_copy(update={"failed_keys": [], "undecided": undecided})
    return check.model_copy(update={"anomalies": [], "detail": detail})
