# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge a scenario's `expect`: a check that found this kind of anomaly passes, and one must have."""

from __future__ import annotations

from collections.abc import Sequence

from ..records.anomaly_kinds import counted
from ..records.results import JudgedCheck, JudgedCriterion, Verdict


def with_expectation(
    kind: str, checks: Sequence[JudgedCheck], criteria: Sequence[JudgedCriterion], is_complete: bool
) -> tuple[list[JudgedCheck], list[JudgedCriterion]]:
    """Return the checks and criteria of a run that expects a kind.

    The expectation takes the place of the criteria that count the same anomalies. It can fail only in a
    run that `is_complete`: one with all its load, faults and records.
    """
    counts = {check.name: (check.kinds | check.allowed).get(kind, 0) for check in checks}
    total = sum(counts.values())
    is_decided = is_complete and all(check.verdict != "unknown" for check in checks)
    verdict: Verdict = "pass" if total else "fail" if is_decided else "unknown"
    expectation = JudgedCriterion(
        name=f"expect {kind}", threshold=1, comparison=">=", actual=total, unit="anomalies", verdict=verdict,
        reason="" if total else f"The expected anomaly, {kind}, was not found.",
    )  # fmt: skip
    passed = [
        check.model_copy(update={"verdict": "pass"}) if kind in check.kinds else check for check in checks
    ]
    return passed, [
        expectation,
        *(item for item in criteria if item.name not in ("data_consistency", *counts)),
    ]


def expected_notes(checks: Sequence[JudgedCheck]) -> list[str]:
    """Return a sentence for each check that has passed with anomalies."""
    return [
        f"Found {counted(check.kinds)}. " * (len(check.kinds) > 1) + check.reason
        for check in checks
        if check.anomalies and check.verdict == "pass"
    ]
