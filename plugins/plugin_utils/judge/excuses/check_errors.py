# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A named check may depend on any node, so every fault explains that it ends in an error."""

from __future__ import annotations

from collections.abc import Iterator

from ...records.judgement import Excuse, Symptom
from ..evidence import RunEvidence
from .faults import excuse_name

EARLY_S = 1.0
"""Seconds by which the time of a check's error may precede the fault that caused it."""


def excuses(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield the time from the start of each fault until the system has had time to recover.

    Excuses: **Any fault** explains the errors of a named check on all hosts, from its start until
    `recovery_wait` after its end. They are still counted and quoted.
    """
    plan = evidence.plan
    for fault in evidence.faults:
        planned = plan.fault(fault.id)
        from_s, to_s = fault.window(planned)
        yield Excuse(
            name=excuse_name(planned), sentence=f"That is excused by fault {fault.id}.",
            covers=[Symptom.CHECK_ERROR], nodes=plan.hosts, from_s=min(from_s, planned.start_s) - EARLY_S,
            to_s=max(to_s, planned.end_s) + plan.recovery_wait_s,
        )  # fmt: skip
