# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No server needs the operator's help after the faults."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from ...inputs.printable import printable
from ...records.judgement import (
    NEEDED_STEP,
    Judgement,
    Symptom,
    of_part,
)
from ...records.ledger_entry import number
from ...records.results import JudgedRecovery
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each node on which the `recovery_step` had to run."""
    plan = evidence.plan
    for entry in evidence.events("recovery_step"):
        node = printable(entry.get("node"), 100)
        command = printable(
            f"{shlex.join(map(str, entry.get('command') or ()))} ({entry.get('outcome')})", 400
        )
        summary = f"{node} was not healthy, so its recovery_step was run: {command}."
        yield of_part(
            JudgedRecovery(kind=NEEDED_STEP, verdict="fail", reason=summary), f"recovery: {NEEDED_STEP}",
            kinds=[NEEDED_STEP], symptom=Symptom.NEEDED_STEP, nodes=[node],
            subject=printable(entry.get("system") or plan.scenario.system, 100),
            at_s=number(entry.get("began_s"), plan.duration_s),
        )  # fmt: skip
