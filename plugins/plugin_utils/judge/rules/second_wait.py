# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Only a busy machine explains that an episode needed a second wait."""

from __future__ import annotations

from collections.abc import Iterator

from ...inputs.printable import printable
from ...records.judgement import (
    Doubt,
    Judgement,
    note,
    undecided,
)
from ..evidence import RunEvidence
from ..machine import is_busy


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield that the system was asked again; the other rules say whether it has answered."""
    again = evidence.asked_again
    if again is None:
        return
    first_wait = f"After the first wait: {printable(again.reason, 400)}"
    if evidence.plan.excuse_starvation and is_busy(evidence.machine):
        judgement = note(
            "The system hung on a busy machine, and was asked again while the other labs were idle."
        )
    else:
        judgement = undecided(
            "The system needed a second wait, although the machine was not busy.", Doubt.HANG
        )
    yield judgement.model_copy(update={"evidence": first_wait, "at_s": again.at_s})
