# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Who held each floating address, and when two nodes did at once. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from ipaddress import IPv4Address
from itertools import combinations, permutations
from typing import NamedTuple

from pydantic import BaseModel

from ...module_utils.checks.floating import HOLDS
from ..records.outage import Holding
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.results import JudgedFault
from ..records.run_records import RunRecords
from .outage_periods import Period


class _Change(BaseModel):
    node: str
    t_s: float
    addresses: list[IPv4Address]


class Overlap(NamedTuple):
    """A period in which two nodes had one address; the `old` holder had it first."""

    address: str
    old: str
    new: str
    period: Period


def holdings_of(plan: Plan, records: RunRecords, faults: Sequence[JudgedFault]) -> list[Holding]:
    """Return the periods in which each node had an address; raises ValueError for a damaged record."""
    changes = [_Change.model_validate(entry) for entry in records.ledger if entry.get("event") == HOLDS]
    for fault in faults:  # a node without power cannot report that it has lost its addresses
        planned = plan.fault(fault.id)
        for node, evidence in fault.evidence.nodes.items():
            if planned.kind.boots(planned.params) and evidence.applied_s is not None:
                changes.append(_Change(node=node, t_s=evidence.applied_s, addresses=[]))
    replaced_s = records.rehearsal.replaced_s if records.rehearsal else None
    if plan.replacement and replaced_s is not None:  # nor can one that is replaced
        changes += [_Change(node=node, t_s=replaced_s, addresses=[]) for node in plan.replacement.targets]
    holdings: list[Holding] = []
    current: dict[str, dict[str, Holding]] = {node: {} for node in plan.hosts}
    for change in sorted(changes, key=lambda change: change.t_s):
        at_s = round(min(max(change.t_s, 0.0), plan.duration_s), 3)
        held = current[change.node]
        addresses = set(map(str, change.addresses))
        for address in held.keys() - addresses:
            held.pop(address).to_s = at_s
        for address in sorted(addresses - held.keys()):
            held[address] = Holding(address=address, node=change.node, from_s=at_s, to_s=plan.duration_s)
            holdings.append(held[address])
    return holdings


def overlaps(holdings: Sequence[Holding]) -> Iterator[Overlap]:
    """Yield each period with two holders; `holdings` are in the order of their starts."""
    for old, new in combinations(holdings, 2):
        if old.address == new.address and old.node != new.node and new.from_s < old.to_s:
            yield Overlap(old.address, old.node, new.node, Period(new.from_s, min(old.to_s, new.to_s)))


def unexplained(overlap: Overlap, plan: Plan, faults: Sequence[JudgedFault]) -> Period:
    """Return the longest part of an overlap in which no fault kept the two holders from agreeing."""
    explained = []
    for fault in faults:
        planned = plan.fault(fault.id)
        if planned.kind.acts_throughout(planned.params) and _hits(overlap, planned, fault):
            explained.append(fault.window(planned))
    parts = []
    from_s = overlap.period.from_s
    for start_s, end_s in sorted(explained):
        parts.append(Period(from_s, min(start_s, overlap.period.to_s)))
        from_s = max(from_s, end_s)
    parts.append(Period(from_s, overlap.period.to_s))
    return max(parts, key=lambda part: part.length_s)


def _hits(overlap: Overlap, planned: PlannedFault, fault: JudgedFault) -> bool:
    """Return whether a fault hits one of two holders; a partition must lie between them."""
    for node, other in permutations((overlap.old, overlap.new)):
        blocked = planned.nodes.get(node, {}).get("blocked")
        if node in fault.evidence.nodes and (blocked is None or other in blocked):
            return True
    return False
