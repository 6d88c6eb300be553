# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A unit that goes down with another one comes back with it, before the testbed starts it."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils.agent.ledger import LEFT_DOWN
from ....module_utils.services import short_name
from ...inputs.printable import printable
from ...records.judgement import SERVER_DOWN, Judgement, note
from ...records.ledger_entry import number
from ..evidence import RunEvidence


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield each dependent that the heal had to start. It is a note if `system.yml` does not list it."""
    plan = evidence.plan
    for entry in evidence.events("revert"):
        for given in entry.get(LEFT_DOWN) or ():
            node = printable(entry["node"], 255)
            unit = printable(given, 255)
            fault = plan.fault(entry["fault"])
            what = f"{short_name(unit)} on {node} did not come back: it went down with fault {fault.id}"
            if fault.params.get("action") == "kill" and fault.params.get("hold"):
                yield note(
                    f"{what}, whose `hold` stops dependents as no real crash would. The testbed started it."
                )
            elif unit not in plan.steady_units(node):
                yield note(f"{what}. The testbed started it.")
            else:
                yield Judgement(
                    verdict="fail",
                    summary=f"{what}, and starting the unit that it depends on did not start it.",
                    evidence="The testbed has started it since.",
                    title=f"{short_name(unit)} on {node} comes back",
                    subject=unit,
                    nodes=[node],
                    at_s=number(entry.get("t_s"), fault.end_s),
                    kinds=[SERVER_DOWN],
                )
