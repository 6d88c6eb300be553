# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""No agent reported an error, and each node under load reported the health of its system."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ....module_utils.agent.ledger import STOPPED_EARLY
from ...inputs.printable import printable
from ...records.judgement import (
    Judgement,
    undecided,
)
from ...records.ledger_entry import Entry
from ...records.plan import Plan
from ..evidence import RunEvidence

FIRST_SYNC_S = 2.0
"""Seconds after the start before which a power cut may lose all samples of a node."""


def judge(evidence: RunEvidence) -> Iterator[Judgement]:
    """Yield the errors of agents, and the nodes without samples."""
    for entry in evidence.events("error"):
        message = entry.get("message") or entry.get("error")
        if not (evidence.aborted and message == STOPPED_EARLY):
            yield undecided(
                printable(f"The agent of {entry.get('node')} reported an error: {message}", 2000) + "."
            )
    if evidence.is_whole and not evidence.plan.runs_commands:
        for node in _silent_nodes(evidence.plan, evidence.records.samples):
            yield undecided(f"{node} recorded no health samples of its system.")


def _silent_nodes(plan: Plan, samples: Sequence[Entry]) -> list[str]:
    loaded = {node for part in plan.load for client in part.clients for node in client.endpoints}
    cut_early = {node for fault in plan.faults if fault.start_s < FIRST_SYNC_S for node in fault.power}
    return sorted(loaded - cut_early - {sample.get("node") for sample in samples})
