# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge the servers that were still unhealthy after a run: is that their own failure? Pure."""

from __future__ import annotations

import shlex
from collections.abc import Mapping, Sequence

from ...module_utils.words import duration
from ..inputs.printable import printable
from ..records.ledger_entry import Entry, number
from ..records.plan import Plan
from ..records.results import DownServer, JudgedFault, Verdict


def down_servers(
    plan: Plan,
    ledger: Sequence[Entry],
    faults: Sequence[JudgedFault],
    last_lines: Mapping[str, list[str]],
    starvation: str = "",
) -> list[DownServer]:
    """Return the servers that did not come back; `starvation` says why the machine may be the cause.

    If some servers exit, those that are merely unhealthy are left out: they may only miss their peers.
    """
    entries = {
        entry["node"]: entry
        for entry in ledger
        if entry.get("event") == "unhealthy" and entry.get("node") in plan.members
    }
    exited = {node: entry for node, entry in entries.items() if entry.get("exited")}
    servers = []
    for node, entry in (exited or entries).items():
        units = [unit for unit in plan.logs.units if unit in (entry.get("exited") or ())]
        server = units[0].removesuffix(".service") if units else plan.scenario.system
        waited_s, error = number(entry.get("waited_s"), 0.0), printable(entry.get("error") or "", 200)
        what = "it was started, and exited again"
        if not exited:
            what = f"it was still unhealthy {duration(waited_s)} after the end{error and f' ({error})'}"
        verdict, doubt = blame(plan, faults, node if exited else None, waited_s, starvation)
        lines = last_lines.get(node, [])
        said = f" Its last log line: {lines[-1]}" if lines and not doubt else ""
        servers.append(
            DownServer(
                node=node, server=server, exited=bool(exited), waited_s=waited_s, error=error, lines=lines,
                verdict=verdict, reason=f"{server} on {node} did not come back: {what}.{doubt}{said}",
            )
        )  # fmt: skip
    return servers


def blame(
    plan: Plan, faults: Sequence[JudgedFault], exited_on: str | None, waited_s: float, starvation: str
) -> tuple[Verdict, str]:
    """Return the verdict on a server that exited on a node or was unhealthy, and why it is no failure."""
    for fault in faults:
        planned = plan.fault(fault.id)
        hit = fault.evidence.nodes
        if planned.kind.corrupts_data(planned.params) and (exited_on in hit or (hit and not exited_on)):
            return "pass", f" That is excused, as fault {fault.id} damaged data on purpose."
    for fault in faults:
        if may_not_have_ended(fault):
            return "unknown", f" Fault {fault.id} may not have ended."
    if not exited_on and waited_s < plan.recovery_wait_s:
        return (
            "unknown",
            f" The testbed waits no longer, although recovery_wait is {plan.recovery_wait_s:g} s.",
        )
    return ("unknown", f" {starvation}") if starvation and not exited_on else ("fail", "")


def may_not_have_ended(fault: JudgedFault) -> bool:
    """Return whether a fault was applied, but its end was not observed or it left traces."""
    nodes = fault.evidence.nodes.values()
    return bool(nodes) and (fault.reverted_s is None or any(node.traces for node in nodes))


def recovery_steps(ledger: Sequence[Entry]) -> list[str]:
    """Return one sentence for each node that needed the operator's step."""
    return [
        printable(f"{entry.get('node')} was not healthy, so its recovery_step was run: ", 100)
        + printable(f"{shlex.join(map(str, entry.get('command') or ()))} ({entry.get('outcome')}).", 400)
        for entry in ledger
        if entry.get("event") == "recovery_step"
    ]
