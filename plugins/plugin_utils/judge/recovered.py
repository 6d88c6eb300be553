# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the rules on recovery have in common, whatever the load is. Pure."""

from __future__ import annotations

from collections.abc import Sequence

from ..records.judgement import Judgement, Symptom, left_open, of_part
from ..records.plan import Plan
from ..records.results import DownServer, JudgedRecovery
from .evidence import RunEvidence

UNCHECKED = "unchecked"


def is_worth_probing(evidence: RunEvidence) -> bool:
    """Return whether the probes add anything: the run has ended, and no server is blamed for staying down."""
    return evidence.is_whole and all(server.verdict == "pass" for server in evidence.parts(DownServer))


def not_recovered(kind: str, summary: str, nodes: Sequence[str], plan: Plan) -> Judgement:
    """Return that something did not work again on some nodes."""
    return of_part(
        JudgedRecovery(kind=kind, verdict="fail", reason=summary), f"recovery: {kind}", kinds=[kind],
        symptom=Symptom.NOT_RECOVERED, subject=plan.scenario.system, nodes=list(nodes), at_s=plan.duration_s,
    )  # fmt: skip


def unchecked(summary: str) -> Judgement:
    """Return that a part of the recovery could not be checked."""
    part = JudgedRecovery(kind=UNCHECKED, verdict="pass", reason=summary)
    return left_open(summary).model_copy(update={"part": part})
