# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge the probes that generators send after the faults (`load/recovery.py`). Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from pydantic import BaseModel

from ...module_utils.load.recovery import BEHIND, NOT_COMPARED, SILENT, UNREAD
from ...module_utils.words import duration, listed
from ..inputs.printable import printable
from ..records.plan import Plan
from ..records.results import JudgedFault, JudgedRecovery, Verdict
from ..records.run_records import RunRecords
from .client_errors import read_only_operations
from .comeback import blame

NO_WRITES, NO_READS, STUCK_REPLICA, UNCHECKED = "no writes", "no reads", "stuck replica", "unchecked"


class _Write(BaseModel):
    accepted: bool
    error: str = ""


class _Node(BaseModel):
    state: str
    error: str = ""


class _Probes(BaseModel):
    waited_s: float
    write: _Write | None
    nodes: dict[str, _Node]

    def in_state(self, state: str, plan: Plan) -> list[str]:
        """Return the plan's nodes that ended in a state."""
        return [node for node in plan.served_by if node in self.nodes and self.nodes[node].state == state]


def judge_recovery(
    plan: Plan, records: RunRecords, faults: Sequence[JudgedFault], starvation: str
) -> list[JudgedRecovery]:
    """Return what did not recover and what was not checked; raises ValueError for a damaged record."""
    judged = []
    for own in (own for own in records.load if own.get("recovery") is not None):
        probes = _Probes.model_validate(own["recovery"])
        verdict, excuse = blame_after(plan, records, faults, probes.waited_s, starvation)
        judged += [
            JudgedRecovery(kind=kind, verdict=verdict, reason=f"{sentence}{excuse}")
            for kind, sentence in _shortfalls(plan, probes)
        ]
        gaps = _gaps(plan, probes, probes.write is None and _wrote(plan, records, own.get("generator")))
        judged += [JudgedRecovery(kind=UNCHECKED, verdict="pass", reason=each) for each in gaps]
    return list({each.reason: each for each in judged}.values())


def blame_after(
    plan: Plan, records: RunRecords, faults: Sequence[JudgedFault], waited_s: float, starvation: str
) -> tuple[Verdict, str]:
    """Return the verdict on something that did not work again after the faults, and why it is no failure."""
    if any(entry.get("event") == "recovery_step" and not entry.get("in_run") for entry in records.ledger):
        return "pass", " That was before the recovery_step, after which only the servers' health was checked."
    return blame(plan, faults, None, waited_s, starvation)


def _shortfalls(plan: Plan, probes: _Probes) -> Iterator[tuple[str, str]]:
    system, after = plan.scenario.system, f"{duration(probes.waited_s)} after the end"
    refuses = probes.write is not None and not probes.write.accepted
    if probes.write and refuses:
        yield (
            NO_WRITES,
            f"No node of {system} accepted a write {after} ({printable(probes.write.error, 200)}).",
        )
    if silent := probes.in_state(SILENT, plan):
        error = printable(probes.nodes[silent[0]].error, 200)
        yield NO_READS, f"{system} on {listed(silent)} still served no reads {after} ({error})."
    if not refuses and (behind := probes.in_state(BEHIND, plan)):
        yield STUCK_REPLICA, f"{system} on {listed(behind)} still did not show a new write {after}."


def _gaps(plan: Plan, probes: _Probes, skipped_the_write: bool) -> Iterator[str]:
    if skipped_the_write:
        yield "Writes were not checked after the faults: the workload has no `probe_write` for this load."
    if unread := probes.in_state(UNREAD, plan):
        yield (
            f"Reads on {listed(unread)} were not checked after the faults: "
            "nodes in that role could not be read before."
        )
    if not_compared := probes.in_state(NOT_COMPARED, plan):
        yield (
            f"It was not checked whether {listed(not_compared)} caught up: "
            "nodes in that role showed none of the first writes."
        )


def _wrote(plan: Plan, records: RunRecords, generator: object) -> bool:
    reads = read_only_operations(plan)
    return any(
        one.generator == generator and one.outcome == "ok" and one.phase == "main" and one.f not in reads
        for one in records.operations
    )
