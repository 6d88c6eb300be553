# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which episodes follow each other without a reset. Pure."""

from __future__ import annotations

from dataclasses import dataclass

from ...module_utils.fault import ClusterView
from ...module_utils.workload import workload_class
from ..judge.comeback import may_not_have_ended
from ..judge.load_proof import shortened
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_records import RunRecords
from ..strategy.outcome import Outcome


@dataclass(frozen=True)
class Chain:
    """The episodes since a reset: the plan of the `last` one, and how many more may follow."""

    last: Plan
    left: int

    def admits(self, plan: Plan) -> bool:
        """Whether a plan finds the system deployed as it needs it."""
        last = self.last
        return (plan.scenario.system, plan.role_variables) == (last.scenario.system, last.role_variables)


def can_be_chained(plan: Plan, cluster: ClusterView) -> bool:
    """Whether the system and all workloads of a plan say that they need no empty start."""
    return plan.scenario.system in cluster.chaining and all(
        not part.locustfile and workload_class(part.workload, part.system).can_be_chained
        for part in plan.load
    )


def ends_chain(outcome: Outcome, results: Results, records: RunRecords) -> bool:
    """Whether an episode may have left something for which the next one would get the blame."""
    plan = records.plan
    if plan is None or records.problems or results.aborted or shortened(plan, records):
        return True
    return bool(
        outcome.failures
        or outcome.unanswered
        or results.anomalies
        or results.down
        or any(one.verdict == "unknown" for one in results.exits)
        or any(entry.get("event") == "error" for entry in records.ledger)
        or any(map(may_not_have_ended, results.faults))
        or any(fault.kind.corrupts_data(fault.params) for fault in plan.faults)
    )
