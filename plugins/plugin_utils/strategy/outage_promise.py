# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A system's promise of a longest outage, and the plans under which a search may demand it. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise

from ...module_utils.cluster_view import ClusterView
from ..plan.promises import exempt_units, promises_of
from .choices import Choice
from .fault_plan import DrawnFault, FaultPlan
from .pace import OUTLASTING_MS
from .subject import Subject

FAILING_BACK_MS = 6000
"""The load after a fault lasts so much longer, as a unit needs some time before it takes its work back."""


@dataclass(frozen=True)
class OutagePromise:
    """No single fault may cost more than `allowed_ms`, unless it hits one of the `exempt` units of a node.

    It holds under the variants that every fault-tolerant system must survive, and those named in `also`.
    """

    allowed_ms: int
    exempt: Mapping[str, Sequence[str]]
    also: Collection[str]

    @classmethod
    def of(cls, subject: Subject, cluster: ClusterView) -> OutagePromise | None:
        """Return the promise of a scenario, or else of its system; None if neither has one."""
        if subject.longest_outage_s is None:
            return None
        system = subject.parsed.system
        also = promises_of(system, cluster).outage.also
        return cls(round(1000 * subject.longest_outage_s), exempt_units(system, cluster), also)

    @property
    def fault_ms(self) -> int:
        """The least length of a fault under which the promise is judged."""
        return self.allowed_ms + OUTLASTING_MS

    @property
    def after_ms(self) -> int:
        """The least time from the end of such a fault to the next one, or to the end of the load."""
        return self.allowed_ms + FAILING_BACK_MS

    def holds_under(self, choice: Choice) -> bool:
        """Return whether the promise is about a variant."""
        return choice.variant.is_promised or self.names(choice)

    def names(self, choice: Choice) -> bool:
        """Return whether `also` names a variant, or its type."""
        return choice.type in self.also or choice.variant.name in self.also

    def is_exempt(self, fault: DrawnFault, nodes: Sequence[str]) -> bool:
        """Return whether a fault on these nodes takes a known single point of failure away."""
        unit = dict(fault.extra_parameters).get("unit")
        return any(node in self.exempt and unit in (None, *self.exempt[node]) for node in nodes)

    def has_single_faults(self, plan: FaultPlan) -> bool:
        """Return whether each fault of a plan outlasts the allowed outage, and is far from the next."""
        are_long = all(fault.for_ms >= self.fault_ms for fault in plan.faults)
        are_apart = all(later.at_ms - fault.end_ms >= self.after_ms for fault, later in pairwise(plan.faults))
        return are_long and are_apart
