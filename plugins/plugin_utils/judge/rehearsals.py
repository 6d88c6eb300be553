# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The proof of a rehearsal, which the controller has carried out. Pure."""

from __future__ import annotations

from ...module_utils.run_clock import iso
from ..records.plan_faults import PlannedFault
from ..records.results import FaultEvidence, JudgedFault, NodeEvidence
from ..records.run_records import RunRecords


def rehearsal_proof(fault: PlannedFault, records: RunRecords) -> JudgedFault:
    """Judge a rehearsal as a fault. It is proved if it has come to its end."""
    judged = JudgedFault(id=fault.id, type=fault.type, targets=fault.targets, proved=False)
    rehearsal = records.rehearsal
    if rehearsal is None or rehearsal.fault != fault.id or records.start_wall_ns is None:
        judged.reason = f"Fault {fault.id} is not proved: its rehearsal was not started."
        return judged
    judged.applied_s = rehearsal.from_s
    judged.applied_at = iso(records.start_wall_ns + round(1e9 * rehearsal.from_s))
    judged.late_ms = round(1000 * max(rehearsal.from_s - fault.start_s, 0.0), 3)
    if rehearsal.to_s is None:
        judged.reason = f"The rehearsal of fault {fault.id} was killed with the controller."
        return judged
    judged.reverted_s = rehearsal.to_s
    judged.reverted_at = iso(records.start_wall_ns + round(1e9 * rehearsal.to_s))
    judged.proved = not rehearsal.problem
    if rehearsal.problem:
        judged.reason = f"Fault {fault.id} is not proved: {rehearsal.problem.removesuffix('.')}."
    took_part = NodeEvidence(
        applied_s=rehearsal.from_s, reverted_s=rehearsal.to_s, figures={}, traces=[], proved=judged.proved
    )
    judged.evidence = FaultEvidence(nodes=dict.fromkeys(fault.targets, took_part))
    return judged
