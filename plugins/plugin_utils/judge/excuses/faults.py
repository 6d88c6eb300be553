# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A fault explains exits and errors in the log of the nodes that it hit, while it lasts."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...records.judgement import Excuse, Symptom
from ...records.ledger_entry import Entry, number
from ...records.plan_faults import PlannedFault
from ..evidence import RunEvidence

AFTER_S = 2.0
"""Seconds for which a fault still excuses after its node has recovered."""
BEFORE_S = 0.05
"""The same before its start."""
OTHER_CLOCK_S = 0.25
"""The same if the provider applies it, by another clock than the node's."""


def excuse_name(fault: PlannedFault) -> str:
    """Return the name of a fault's excuses, such as `a power fault`."""
    article = "an" if fault.type.startswith(tuple("aeiou")) else "a"
    return f"{article} {fault.type} fault"


def excuses(evidence: RunEvidence) -> Iterator[Excuse]:
    """Yield what each fault explains on each node that took part in it.

    Excuses: **A fault** of a type in the next table explains what happens on its nodes, from its start until
    just after they have recovered.
    """
    # Of several faults that fit, the one that began last is the likeliest cause.
    for fault in sorted(evidence.plan.faults, key=lambda fault: fault.start_s, reverse=True):
        own = [entry for entry in evidence.records.ledger if entry.get("fault") == fault.id]
        for node, program in (fault.nodes | fault.power).items():
            entries = [entry for entry in own if entry.get("node") == node]
            if any(entry.get("event") == "idle" for entry in entries):
                continue
            from_s, to_s = _period(fault, entries)
            excuse = Excuse(
                name=excuse_name(fault), sentence=f"That is excused, as fault {fault.id} hit {node}.",
                covers=[Symptom.LOG_LINE], nodes=[node], from_s=from_s, to_s=to_s,
            )  # fmt: skip
            if fault.kind.excuses_log_errors(fault.params):
                yield excuse
            record = evidence.records.exits.get(node)
            names = (
                {(one.unit, name) for one in record.exits for name in (one.unit, one.id)} if record else ()
            )
            if units := sorted({unit for unit, name in names if fault.kind.excuses_exit(program, name)}):
                signals = list(fault.kind.inexcusable_signals(program))
                yield excuse.model_copy(
                    update={"covers": [Symptom.EXIT], "subjects": units, "except_signals": signals}
                )


def _period(fault: PlannedFault, entries: Sequence[Entry]) -> tuple[float, float | None]:
    """Return when a fault excuses, from its entries of one node.

    Where a power cut has lost entries, the plan's times count.
    """
    times = {str(entry.get("event")): number(entry.get("t_s"), fault.start_s) for entry in entries}
    from_s = times.get("when", fault.start_s) - (BEFORE_S if fault.kind.on_node else OTHER_CLOCK_S)
    if fault.kind.corrupts_data(fault.params):  # the server may read the damage at any later time
        return from_s, None
    ends_s = list(times.values()) if "revert" in times else [*times.values(), fault.end_s]
    return from_s, max(ends_s) + AFTER_S
