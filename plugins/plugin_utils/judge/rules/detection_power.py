# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pass says how many planted violations its checks notice."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Judgement,
)
from ...records.results import JudgedCheck
from ..detection import would_have_caught
from ..evidence import RunEvidence
from ..thresholds import judge_criterion, planned


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Plant violations if everything else has passed, and yield the criterion if the plan has it."""
    wanted = planned("detection_power", evidence)
    has_anomalies = any(check.anomalies for check in evidence.parts(JudgedCheck))
    if (wanted or evidence.may_plant) and evidence.has_passed and not has_anomalies:
        evidence.records.would_have_caught = would_have_caught(evidence.plan, evidence.records)
    if wanted:
        yield judge_criterion(wanted, evidence)
