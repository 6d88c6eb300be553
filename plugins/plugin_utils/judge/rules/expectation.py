# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A scenario with `expect` shows that kind of anomaly."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Judgement,
    Verdict,
    of_part,
)
from ...records.results import JudgedCheck, JudgedCriterion
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the expectation. It can fail only if no earlier rule has left a doubt."""
    kind = evidence.plan.expect
    if not kind:
        return
    total = sum((check.kinds | check.allowed).get(kind, 0) for check in evidence.parts(JudgedCheck))
    verdict: Verdict = "fail"
    if total:
        verdict = "pass"
    elif any(judgement.verdict == "unknown" for judgement in evidence.judged):
        verdict = "unknown"
    expectation = JudgedCriterion(
        name=f"expect {kind}", threshold=1, comparison=">=", actual=total, unit="anomalies", verdict=verdict,
        reason="" if total else f"The expected anomaly, {kind}, was not found.",
    )  # fmt: skip
    yield of_part(expectation, f"criterion {expectation.name}")
