# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which episodes follow each other without a reset. Pure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from ...module_utils.checks.receipts import Acknowledged, acknowledged_among
from ...module_utils.cluster_view import ClusterView
from ...module_utils.workload import workload_class
from ..judge.client_errors import read_only_operations
from ..judge.faults import may_not_have_ended
from ..judge.load_proof import shortened
from ..records.earlier_keys import EarlierKeys
from ..records.judgement import HANGS
from ..records.ledger_entry import number
from ..records.plan import Plan
from ..records.results import Results
from ..records.run_records import RunRecords
from ..strategy.outcome import Outcome
from .earlier_keys import written_keys

MOST_FILLER_BYTES = 64 * 2**20
"""A chain ends once it has written so many bytes of fillers: the next episode may need the space."""


@dataclass(frozen=True)
class Chain:
    """The episodes since a reset: the plan of the `last` one, and how many more may follow."""

    last: Plan
    left: int
    earlier: Sequence[EarlierKeys]
    judged_until_ns: dict[str, int]
    """By node, the wall time until which its logs and exits were judged."""
    filler_bytes: int
    acknowledged: Acknowledged
    """The ids of all its episodes, if a check looks for them: a later fault may lose or repeat them."""

    def admits(self, plan: Plan) -> bool:
        """Whether a plan finds the system deployed as it needs it."""
        last = self.last
        return (plan.scenario.system, plan.role_variables) == (last.scenario.system, last.role_variables)


def can_be_chained(plan: Plan, cluster: ClusterView) -> bool:
    """Whether the system and all workloads of a plan say that they need no empty start."""
    if plan.playbooks:  # what they change must be due to this plan's own faults
        return False
    return plan.scenario.system in cluster.chaining and all(
        workload_class(part.workload, part.system).can_be_chained
        if part.has_workload
        else part.command or part.is_url
        for part in plan.load
    )


def extended(
    chain: Chain | None, most: int, outcome: Outcome, results: Results, records: RunRecords
) -> Chain | None:
    """Return a chain with one more episode, or a new one of `most` episodes; None if it has ended."""
    plan, left = records.plan, (chain.left if chain else most) - 1
    if not (plan and left) or _ends_chain(plan, outcome, results, records):
        return None
    filler_bytes = (chain.filler_bytes if chain else 0) + _filler_bytes(plan, records)
    if filler_bytes > MOST_FILLER_BYTES:
        return None
    earlier = [
        *(chain.earlier if chain else ()),
        *(() if plan.runs_commands else written_keys(plan, records)),
    ]
    until_s = {
        entry["node"]: min(max(number(entry.get("until_s"), 0.0), 0.0), records.run["wall_s"])
        for entry in records.ledger
        if entry.get("event") == "exits" and entry.get("node") in plan.members
    }
    start_ns = records.run["start_wall_ns"]
    until_ns = {node: start_ns + int(at_s * 1e9) for node, at_s in until_s.items()}
    acknowledged = dict(chain.acknowledged) if chain else {}
    if plan.checks.listing_ids:
        acknowledged |= acknowledged_among(operation.value for operation in records.operations)
    return Chain(plan, left, earlier, until_ns, filler_bytes, acknowledged)


def _filler_bytes(plan: Plan, records: RunRecords) -> int:
    value_size, reads = (
        max((part.value_size or 0 for part in plan.load), default=0),
        read_only_operations(plan),
    )
    return value_size * sum(one.f not in reads and one.outcome != "fail" for one in records.operations)


def _ends_chain(plan: Plan, outcome: Outcome, results: Results, records: RunRecords) -> bool:
    """Whether an episode may have left something for which the next one would get the blame."""
    if records.problems or results.aborted or shortened(plan, records):
        return True
    return bool(
        outcome.may_have_left_damage
        or outcome.machine.was_asked_again
        or any(judgement.doubt in HANGS for judgement in results.judgements)
        or any(check.anomalies or check.detail.undecided for check in results.checks)
        or any(check.verdict != "pass" for check in results.named_checks)
        # A store gets a new place in each episode, but checks would miss the same writes again.
        or any(loss.check for loss in results.losses)
        or results.down
        or any(outage.until_end for outage in results.outages)
        or _has_lost_track_of_holders(plan, results)
        or any(one.verdict == "unknown" for one in results.exits)
        or any(entry.get("event") == "error" for entry in records.ledger)
        or any(map(may_not_have_ended, results.faults))
        or any(fault.kind.needs_reset(fault.params) for fault in plan.faults)
    )


def _has_lost_track_of_holders(plan: Plan, results: Results) -> bool:
    """Whether an undeclared floating address has moved. Faults follow only a declared one."""
    holders = {
        (holding.address, holding.node)
        for holding in results.holdings
        if holding.address not in plan.checks.floating_addresses
    }
    return len(holders) > len({address for address, _node in holders})
