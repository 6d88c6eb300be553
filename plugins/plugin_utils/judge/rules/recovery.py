# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""After the faults, the system takes writes, and its nodes serve reads and catch up."""

from __future__ import annotations

from collections.abc import Iterator

from pydantic import BaseModel

from ....module_utils.load.recovery import BEHIND, NOT_COMPARED, SILENT, UNREAD
from ....module_utils.words import duration, listed
from ...inputs.printable import printable
from ...records.judgement import (
    NO_READS,
    NO_WRITES,
    STUCK_REPLICA,
    Judgement,
)
from ...records.plan import Plan
from ...records.run_records import RunRecords
from ..client_errors import read_only_operations
from ..evidence import RunEvidence
from ..recovered import is_worth_probing, not_recovered, unchecked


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


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield what the probes of `load/recovery.py` missed, and what they did not check."""
    plan = evidence.plan
    if plan.runs_commands or not is_worth_probing(evidence):
        return
    for own in evidence.records.load:
        if own.get("recovery") is not None:
            probes = _Probes.model_validate(own["recovery"])
            yield from _shortfalls(plan, probes)
            skipped_the_write = probes.write is None and _wrote(plan, evidence.records, own.get("generator"))
            yield from map(unchecked, _gaps(plan, probes, skipped_the_write))


def _shortfalls(plan: Plan, probes: _Probes) -> Iterator[Judgement]:
    system = plan.scenario.system
    after = f"{duration(probes.waited_s)} after the end"
    refuses = probes.write is not None and not probes.write.accepted
    if probes.write and refuses:
        summary = f"No node of {system} accepted a write {after} ({printable(probes.write.error, 200)})."
        yield not_recovered(NO_WRITES, summary, plan.members, plan)
    for node in probes.in_state(SILENT, plan):
        error = printable(probes.nodes[node].error, 200)
        yield not_recovered(
            NO_READS, f"{system} on {node} still served no reads {after} ({error}).", [node], plan
        )
    for node in () if refuses else probes.in_state(BEHIND, plan):
        summary = f"{system} on {node} still did not show a new write {after}."
        yield not_recovered(STUCK_REPLICA, summary, [node], plan)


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
