# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The load could have shown a lost write: unanswered operations do not excuse nearly every loss."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import (
    Doubt,
    Judgement,
    note,
    undecided,
)
from ..checks import history_of, promised, workloads_of
from ..detection import excused_losses
from ..evidence import RunEvidence

BLIND_SHARE = 0.9


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each workload whose pass says next to nothing about lost data."""
    plan = evidence.plan
    if not evidence.has_passed or any(check.anomalies for check in evidence.checks):
        return
    for name, system in workloads_of(plan):
        workload = promised(name, system, plan)
        operations, clock_error_ns = history_of(name, plan, evidence.records)
        losses = excused_losses(workload, operations, clock_error_ns, BLIND_SHARE)
        if losses is None:
            summary = f"It was not measured whether unanswered operations hide losses of {name}."
            yield note(summary, Doubt.NOT_CHECKED)
        elif losses.visible and losses.excused >= BLIND_SHARE * losses.visible:
            mix = ", ".join(f"{f}: {share:g}" for f, share in workload.mix_for_losses.items())
            better = f"`mix: {{{mix}}}`" if mix else "The workload `set`"
            yield undecided(
                f"The load could hardly have shown a loss: unanswered operations of {name} excuse "
                f"{losses.excused} of {losses.visible} planted losses. {better} would show them.",
                Doubt.BLIND_LOAD,
            )
