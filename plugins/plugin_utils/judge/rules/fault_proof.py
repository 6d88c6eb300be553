# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every fault left its proof on every node that took part."""

from __future__ import annotations

from collections.abc import Iterator

from ...inputs.printable import printable
from ...records.judgement import (
    Doubt,
    Judgement,
    note,
)
from ...records.ledger_entry import joined, number
from ...records.results import JudgedFault
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the proof of each fault, and what its nodes have noted."""
    for fault in evidence.faults:
        yield Judgement(
            verdict="pass" if fault.proved else "unknown", summary=fault.reason, title=f"fault {fault.id}",
            subject=fault.id, nodes=list(fault.evidence.nodes), at_s=fault.applied_s, doubt=_doubt(fault),
        )  # fmt: skip
        if fault.out_of_order:
            yield note(fault.out_of_order, Doubt.OUT_OF_ORDER)
        for name, node in fault.evidence.nodes.items():
            if remark := node.figures.get("note"):
                yield note(f"Fault {fault.id} on {name}: {printable(remark)}.")
            if stays_open := node.figures.get("stays_open"):
                yield note(f"Fault {fault.id} on {name} left open: {printable(joined(stays_open))}.")
            if node.figures.get("stopping"):
                yield note(_still_stopping(fault, name, evidence))
            if node.proved and (missed := node.figures.get("missed")):
                yield note(
                    f"Fault {fault.id} on {name}: {printable(missed)}. Another fault can explain that."
                )


def _still_stopping(fault: JudgedFault, node: str, evidence: RunEvidence) -> str:
    """Return the note on units that were slow to stop; what they did after the load is not in the outage."""
    units = printable(joined(fault.evidence.nodes[node].figures["stopping"]))
    sentence = f"Fault {fault.id} on {node}: systemd was still stopping {units} at its end."
    for entry in evidence.records.ledger:
        is_end = (entry.get("event"), entry.get("fault"), entry.get("node")) == ("gone", fault.id, node)
        if is_end and entry.get("probe_passed") is True:
            back_s = number(entry.get("t_s"), 0.0)
            sentence += f" It ran again at {back_s:.1f} s."
            if back_s > evidence.plan.duration_s:
                sentence += " The load had ended by then, so the outage may be longer than measured."
            break
    return sentence


def _doubt(fault: JudgedFault) -> Doubt | None:
    if fault.proved:
        return None
    if fault.evidence.idle and not fault.evidence.nodes:
        return Doubt.NO_TARGET
    return Doubt.UNREACHED if _is_unreached(fault) else Doubt.UNPROVED_FAULT


def _is_unreached(fault: JudgedFault) -> bool:
    """Return whether the proof of a fault lacks only its crash point or its call."""
    nodes = [node for node in fault.evidence.nodes.values() if node.lacks]
    return bool(nodes) and all(
        "occurred" in node.figures and node.lacks == [node.figures.get("missed")] for node in nodes
    )
