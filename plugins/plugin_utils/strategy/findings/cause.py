# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What tells findings of one kind apart: the types and services of the faults that they need. Pure."""

from __future__ import annotations

from typing import NamedTuple

from ..fault_plan import LEADER, FaultPlan
from ..series import implied_types
from ..space import Space


class Hit(NamedTuple):
    """A fault type, and a service or tier that it hits. A system of equal servers has no `service`."""

    type: str
    service: str = ""


Cause = frozenset[Hit]
"""Times, strengths, variants and single nodes are no part of it, as one bug shows with many of them."""


def cause_of(plan: FaultPlan, space: Space) -> Cause:
    """Return what the faults of a plan hit. A fault on a connection or a call hits both of its ends."""
    servers = space.cluster.endpoints(space.system)
    hits = set()
    for fault in plan.faults:
        nodes = servers if fault.nodes == LEADER else fault.nodes
        if isinstance(callee := dict(fault.extra_parameters).get("peers"), str):
            service = callee if space.profile.tells_services_apart else ""
            hits.add(Hit(space.choices[fault.variant].type, service))
        for node in nodes:
            for fault_type in (space.choices[fault.variant].type, *implied_types(fault)):
                hits.add(Hit(fault_type, space.services.name([node])))
    return frozenset(hits)


def services_of(cause: Cause) -> set[str]:
    """Return the services that a cause hits."""
    return {hit.service for hit in cause}
