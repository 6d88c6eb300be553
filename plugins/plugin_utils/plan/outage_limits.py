# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan which faults of a scenario the `longest_outage` of its system covers. Pure.

It covers one fault at a time, on one host that others can take over from. It also covers what should take
nothing away, such as the playbooks or the scheduled jobs.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import fault_class
from ...module_utils.fault_variant import CERTIFICATES, REPLACEMENT
from ...module_utils.faults.action import REDEPLOY, rehearsals
from ..records.plan_criteria import FAILING_BACK_S, LONGEST_OUTAGE, UNSTATED_LIMIT_S
from ..scenario.scenario import Scenario
from .promises import exempt_units, is_application, promises_of, single_points
from .rehearsals import has_peers

Fault = Mapping[str, Any]


def inherited_criteria(
    scenario: Scenario, faults: Sequence[Fault], cluster: ClusterView
) -> list[dict[str, Any]]:
    """Return the system's `longest_outage` as a criterion; nothing if it covers none of the faults."""
    limit_s = _limit_s(scenario, cluster)
    if limit_s is None or LONGEST_OUTAGE in scenario.success_criteria:
        return []
    covered = covered_faults(faults, limit_s, scenario.system, cluster)
    if not covered:
        return []
    times_s = single_points(scenario.system, cluster, has_limit=True)
    has_no_spare_host = times_s.keys() >= set(cluster.layout(scenario.system).running)
    if has_no_spare_host and any(_rehearsal_kind(fault) == CERTIFICATES for fault in covered):
        limit_s = max(limit_s, *times_s.values())  # a renewal may restart the only server
    ids = [fault["id"] for fault in covered]
    return [{"name": LONGEST_OUTAGE, "threshold": limit_s, "comparison": "<=", "faults": ids}]


def planned_takeovers(scenario: Scenario, faults: Sequence[Fault], cluster: ClusterView) -> list[str]:
    """Return the ids of the faults that last so long that a site without any limit must get over them."""
    has_limit = _limit_s(scenario, cluster) is not None or LONGEST_OUTAGE in scenario.success_criteria
    if has_limit or not is_application(scenario.system, cluster):
        return []
    covered = covered_faults(faults, None, scenario.system, cluster)
    on_hosts = (fault for fault in covered if fault["nodes"] or fault.get("power"))
    return [fault["id"] for fault in on_hosts if fault["for_s"] >= UNSTATED_LIMIT_S]


def _limit_s(scenario: Scenario, cluster: ClusterView) -> float | None:
    own_s = scenario.outage.longest
    return promises_of(scenario.system, cluster).longest_outage if own_s is None else own_s


def covered_faults(
    faults: Sequence[Fault], limit_s: float | None, system: str, cluster: ClusterView
) -> list[Fault]:
    """Return the faults under which a limit holds, or without one, those that others must take over from.

    Once several hosts have been affected together, the site may stay weakened. So no later fault is covered.
    """
    covered = []
    lone_hosts = single_points(system, cluster, has_limit=limit_s is not None).keys()
    in_order = sorted(faults, key=lambda fault: fault["start_s"])
    for place, fault in enumerate(in_order):
        recent = [other for other in in_order[:place] if _still_acts(other, fault["start_s"], limit_s or 0.0)]
        if not _hit_one_host([*recent, fault]):
            break
        if not any(_may_cause_outage(one, lone_hosts, system, cluster) for one in (*recent, fault)):
            covered.append(fault)
    return covered


def _still_acts(fault: Fault, at_s: float, limit_s: float) -> bool:
    """Return whether the hosts of a fault may not have their work back at some time."""
    recovered_s = round(fault["end_s"] + limit_s + FAILING_BACK_S, 3)
    return at_s < recovered_s or fault_class(fault["type"]).damage_may_last(fault["params"])


def _hit_one_host(faults: Sequence[Fault]) -> bool:
    """Return whether the loss of one host would do all that some faults do."""
    if any("where" in fault for fault in faults):  # the leader is known only during the run
        return len(faults) == 1 and faults[0]["where"]["is"]
    victims = [_victims(fault) for fault in faults if not _should_harm_nothing(fault)]
    return not victims or bool(set.intersection(*victims))


def _victims(fault: Fault) -> set[str]:
    """Return each host that could be called the only one which a fault hits. A cut has two ends."""
    cuts = [{node, peer} for node, program in fault["nodes"].items() for peer in program.get("blocked", ())]
    if cuts:
        return set.intersection(*cuts)
    return set(fault["targets"]) if len(fault["targets"]) == 1 else set()


def _should_harm_nothing(fault: Fault) -> bool:
    is_redeploy = "playbook" in fault and fault["params"].get("name") == REDEPLOY
    return is_redeploy or (_rehearsal_kind(fault) not in (None, REPLACEMENT) and not _takes_site_down(fault))


def _takes_site_down(fault: Fault) -> bool:
    kind = _rehearsal_kind(fault)
    return kind is not None and rehearsals()[kind].takes_site_down


def _rehearsal_kind(fault: Fault) -> str | None:
    return fault["rehearsal"]["kind"] if "rehearsal" in fault else None


def _may_cause_outage(fault: Fault, lone_hosts: Collection[str], system: str, cluster: ClusterView) -> bool:
    """Return whether an outage is what the fault itself does, or the user has accepted one."""
    if _should_harm_nothing(fault):
        return False
    if fault["type"] == "call" or _takes_site_down(fault) or len(cluster.layout(system).running) == 1:
        return True
    hosts = set(fault["targets"]) if "where" in fault else _victims(fault)
    if _rehearsal_kind(fault) == REPLACEMENT and not all(has_peers(host, system, cluster) for host in hosts):
        return True
    if not hosts.isdisjoint(lone_hosts):
        return True
    given = fault["params"].get("unit") or []
    units = {given} if isinstance(given, str) else set(given)
    exempt = exempt_units(system, cluster)
    return any(not units or units & set(exempt[host]) for host in hosts if host in exempt)
