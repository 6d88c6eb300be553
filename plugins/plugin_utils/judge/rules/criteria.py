# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The scenario's thresholds hold."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Judgement,
)
from ..evidence import RunEvidence
from ..thresholds import judge_criterion

OF_OTHER_RULES = ("log_errors", "detection_power", "longest_outage")


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each criterion; an `expect` takes the place of those that count anomalies."""
    skipped = set(OF_OTHER_RULES)
    if evidence.plan.expect:
        skipped |= {"data_consistency", *(check.name for check in evidence.checks)}
    for wanted in evidence.plan.criteria:
        if wanted.query is not None or wanted.name not in skipped:
            yield judge_criterion(wanted, evidence)
