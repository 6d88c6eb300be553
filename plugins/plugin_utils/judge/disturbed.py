# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The periods of a run in which a fault, on whatever host, may make a correct server exit. Pure.

Many programs exit when they lose a dependency, and leave the rest to their supervisor. Some notice the loss
only after the heal, when a heartbeat is overdue or a pooled connection turns out to be dead.
"""

from __future__ import annotations

import math
from collections.abc import Iterator

from ...module_utils.agent.ledger import AFTER_LOAD
from ..records.ledger_entry import number
from ..records.plan_faults import PlannedFault
from ..records.plan_site import CALM_S
from ..records.results import JudgedFault
from .evidence import RunEvidence
from .excuses.faults import OTHER_CLOCK_S
from .faults import may_not_have_ended
from .outage_periods import Period

AFTERMATH_S = 30.0
"""A site counts as disturbed for so long after it has recovered from a fault, or has booted."""


def is_disturbed(at_s: float, periods: list[Period]) -> bool:
    """Return whether a time lies in one of the `disturbed_periods`."""
    return any(period.from_s <= at_s <= period.to_s for period in periods)


def disturbed_periods(evidence: RunEvidence) -> list[Period]:
    """Return the periods, each with its aftermath."""
    return [Period(period.from_s, period.to_s + AFTERMATH_S) for period in disturbances(evidence)]


def disturbances(evidence: RunEvidence) -> Iterator[Period]:
    """Yield the periods without their aftermath."""
    run = evidence.records.run
    follows_a_boot = run.get("episode") and evidence.plan.site.groups  # as the reset of a site is one
    if run.get("follows") or follows_a_boot:
        yield Period(-math.inf, 0.0)
    for fault in evidence.faults:
        has_hit_nothing = fault.evidence.idle and not fault.evidence.nodes
        if not has_hit_nothing:
            yield _of_fault(fault, evidence.plan.fault(fault.id), evidence)
    for step in evidence.events("recovery_step"):
        ended_s = number(step.get("t_s"), 0.0)
        yield Period(number(step.get("began_s"), ended_s), ended_s)


def _of_fault(fault: JudgedFault, planned: PlannedFault, evidence: RunEvidence) -> Period:
    """Return the time from the start of a fault until its nodes have recovered, and the site serves."""
    from_s, to_s = fault.window(planned)
    if planned.power:  # a reboot is seen only after the shutdown
        from_s = min(from_s, planned.start_s)
    from_s -= OTHER_CLOCK_S
    # A stop that a slow node has only queued, for example, may take effect long after the heal.
    may_act_later = any(not node.proved and node.traces is None for node in fault.evidence.nodes.values())
    if planned.kind.corrupts_data(planned.params) or may_not_have_ended(fault) or may_act_later:
        return Period(from_s, math.inf)
    own = (entry for entry in evidence.records.ledger if entry.get("fault") == fault.id)
    recovered_s = max([to_s, *(number(entry.get("t_s"), to_s) for entry in own)])
    recovered_s = max(
        [recovered_s, *(_down_until_s(node, recovered_s, evidence) for node in planned.targets)]
    )
    # A later outage must not count: it may come from the very exit that is to be judged.
    outages = (outage for outage in evidence.outages.found if outage.from_s <= recovered_s + CALM_S)
    return Period(from_s, max([recovered_s, *(outage.to_s for outage in outages)]))


def _down_until_s(node: str, from_s: float, evidence: RunEvidence) -> float:
    """Return when a node is first seen healthy from some time on; infinity if it never is.

    A fault on one unit may take others down, as one on Docker does, and these may return long after it.
    """
    own = [sample for sample in evidence.records.samples if sample.get("node") == node]
    if not own:
        return from_s
    sightings = [sample for sample in own if sample.get("healthy")]
    # Samples end with the load. The wait for the node's servers follows, and ends with a CPU reading.
    has_waited_in_vain = any(entry.get("node") == node for entry in evidence.events("unhealthy"))
    if not has_waited_in_vain:
        sightings += [one for one in evidence.records.cpu if one.get("node") == node and one.get(AFTER_LOAD)]
    healthy_s = (number(sighting.get("t_s"), 0.0) for sighting in sightings)
    return min((at_s for at_s in healthy_s if at_s >= from_s), default=math.inf)
