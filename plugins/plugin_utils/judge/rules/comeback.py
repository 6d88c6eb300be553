# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Every server that had to be healthy before the faults is healthy after them, in every system."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.agent.ledger import WOKEN
from ....module_utils.oci.installed import UNIT as CONTAINER_UNIT
from ....module_utils.services import short_name
from ....module_utils.words import duration
from ...inputs.printable import printable
from ...records.judgement import (
    SERVER_DOWN,
    Judgement,
    Symptom,
    note,
    of_part,
)
from ...records.ledger_entry import Entry, number
from ...records.results import DownServer
from ..evidence import RunEvidence
from ..excuses import apply_excuses


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the servers that did not come back.

    If a server is blamed for exiting, those of its system that are merely unhealthy are left out: they may
    only miss this peer.
    """
    if not evidence.is_whole:
        return
    for entry in evidence.events(WOKEN):
        for unit in entry.get("units") or ():
            where = f"{short_name(printable(unit, 255))} on {printable(entry['node'], 255)}"
            yield note(
                f"{where} was waiting for a request on its socket. The testbed started it to check it."
            )
    servers = list(apply_excuses((_down(entry, evidence) for entry in evidence.unhealthy), evidence))
    broken = {server.subject for server in servers if server.part.exited and server.verdict != "pass"}
    yield from (server for server in servers if server.part.exited or server.subject not in broken)


def _down(entry: Entry, evidence: RunEvidence) -> Judgement:
    node = entry["node"]
    system = printable(entry.get("system") or evidence.plan.scenario.system, 100)
    exited = [printable(unit, 100) for unit in entry.get("exited") or ()]
    abandoned = [printable(unit, 100) for unit in entry.get("abandoned") or ()]
    has_tiers = bool(evidence.plan.logs.units_by_node) and system == evidence.plan.scenario.system
    # The name of a system with tiers does not say which of its services is down.
    culprits = exited or (abandoned if has_tiers else [])
    name = next((short_name(unit) for unit in culprits if unit != CONTAINER_UNIT), system)
    server = DownServer(
        node=node, server=name, exited=bool(exited),
        waited_s=number(entry.get("waited_s"), 0.0), error=printable(entry.get("error") or "", 200),
        lines=evidence.records.last_lines.get(node, []), verdict="fail", reason="",
    )  # fmt: skip
    what = "it was started, and exited again"
    if not exited:
        error = f" ({server.error})" if server.error else ""
        what = f"it was still unhealthy {duration(server.waited_s)} after the end{error}"
        if abandoned:
            unit = "it" if abandoned[0] == CONTAINER_UNIT else abandoned[0]
            what += f", and nothing was going to start {unit}"
    return of_part(
        server, f"{short_name(exited[0]) if exited else system} on {node} comes back",
        summary=f"{server.server} on {node} did not come back: {what}.",
        evidence=f"Its last log line: {server.lines[-1]}" if server.lines else "",
        kinds=[SERVER_DOWN], symptom=Symptom.STAYS_DOWN if exited else Symptom.NOT_RECOVERED,
        subject=system, nodes=[node], at_s=evidence.plan.duration_s + server.waited_s,
    )  # fmt: skip
