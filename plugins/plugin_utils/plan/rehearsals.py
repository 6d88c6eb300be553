# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the actions that are rehearsals. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault_variant import ALERTS, CERTIFICATES, REPLACEMENT
from ...module_utils.faults.action import REDEPLOY
from ...module_utils.mistake import Mistake
from ...module_utils.values import not_among
from ..records.plan import Plan
from ..records.plan_faults import PlannedRehearsal
from ..scenario.conditions import Condition
from ..scenario.schedule import Span
from ..system.actions import PLAYBOOK_TIMEOUT_S, PlaybookAction
from ..system.rehearse import Rehearse, Replacement, StepCommand
from .playbooks import controller_fault
from .promises import promises_of, replacements, single_points

Entry = dict[str, Any]
OWN_TIME_S = 1800.0
"""The limit of a rehearsal, besides those of the user's steps."""
STEPS = ("renew", "backup", "deploy", "restore")


def rehearsal_fault(
    fault_id: str, span_s: Span, condition: Condition, cluster: ClusterView, earlier: Sequence[Entry]
) -> Entry:
    """Return a fault that the controller carries out, and whose end is only a limit; raises ValueError."""
    system = condition.params["of"]
    kind = condition.params["rehearsal"]
    if any("rehearsal" in other for other in earlier):
        raise Mistake("name", given="a second rehearsal", allowed="one in a scenario")
    targets = cluster.members(system)
    if kind == REPLACEMENT:
        targets = _replaced_hosts(condition, system, cluster)
    elif kind == ALERTS:
        targets = _named_hosts(condition, system, cluster)
        for host in targets:
            cluster.require_units(host, condition.params.get("unit") or ())
    elif condition.nodes is not None:
        raise Mistake(
            "nodes", given=f"for {condition.params['name']}", allowed="none, as all hosts take part"
        )
    fault = controller_fault(fault_id, span_s, condition.model_copy(update={"nodes": None}), cluster, earlier)
    return fault | {"targets": targets, "rehearsal": declared_rehearsal(kind, system, targets[0], cluster)}


def _named_hosts(condition: Condition, system: str, cluster: ClusterView) -> list[str]:
    if not isinstance(condition.nodes, list):
        raise Mistake("nodes", given="no name", allowed="a host, such as [db1]")
    hosts = [str(node) for node in condition.nodes]
    for host in hosts:
        if host not in cluster.members(system):
            raise not_among("nodes", host, cluster.members(system))
    return hosts


def _replaced_hosts(condition: Condition, system: str, cluster: ClusterView) -> list[str]:
    hosts = _named_hosts(condition, system, cluster)
    are_of_one_tier = any(len(set(hosts) & set(tier.nodes)) > 1 for tier in cluster.layout(system).services)
    may_go_together = all(needs_only_playbooks(host, system, cluster) for host in hosts)
    if len(hosts) > 1 and (are_of_one_tier or not may_go_together):
        allowed = "one host, or one in each of several tiers if they have peers and no entry in `rehearse`"
        raise Mistake("nodes", given=", ".join(hosts), allowed=allowed)
    return hosts


def needs_only_playbooks(host: str, system: str, cluster: ClusterView) -> bool:
    """Return whether a host's data is with its peers, and `system.yml` says nothing on its replacement."""
    return has_peers(host, system, cluster) and host not in replacements(system, cluster)


def has_peers(host: str, system: str, cluster: ClusterView) -> bool:
    """Return whether other hosts have each tier of a host, so that its data should survive with them."""
    tiers = [tier for tier in cluster.layout(system).services if host in tier.nodes]
    return host not in single_points(system, cluster) and all(len(tier.nodes) > 1 for tier in tiers)


def declared_rehearsal(kind: str, system: str, host: str, cluster: ClusterView) -> Entry:
    """Return the `rehearsal` of a planned fault, with the steps of `system.yml`; raises ValueError."""
    rehearse = promises_of(system, cluster).rehearse or Rehearse()
    if kind == CERTIFICATES and rehearse.renew:
        return {"kind": kind, "renew": _step(rehearse.renew, system, host, cluster)}
    if kind == ALERTS and rehearse.alerts_within_s:
        return {"kind": kind, "within_s": rehearse.alerts_within_s}
    if kind != REPLACEMENT:
        return {"kind": kind}
    own = replacements(system, cluster).get(host, Replacement())
    redeploy = cluster.actions[system][REDEPLOY]
    if not (own.deploy or "playbook" in redeploy):
        raise Mistake("rehearse.replacement", "needs `deploy`, as the action redeploy is no playbook")
    steps = {
        "backup": own.backup,
        "deploy": own.deploy or PlaybookAction.model_construct(**redeploy),
        "restore": own.restore,
    }
    return {
        "kind": kind,
        **{name: _step(step, system, host, cluster) for name, step in steps.items() if step},
        "kept_folder": own.kept_folder or "",
        "is_promised": bool(own.rejoins or own.deploy or own.backup) or not has_peers(host, system, cluster),
    }


def _step(step: StepCommand | PlaybookAction, system: str, host: str, cluster: ClusterView) -> Entry:
    if isinstance(step, PlaybookAction):
        return {"limit_s": step.timeout, "playbook": {"files": step.playbook, "arguments": step.arguments}}
    nodes = cluster.layout(system).nodes_named("in", step.in_) or [host]
    return {"limit_s": PLAYBOOK_TIMEOUT_S, "command": step.arguments, "nodes": nodes}


def time_limit_s(rehearsal: Entry) -> float:
    """Return for how long a rehearsal may go on."""
    steps_s = sum(float(rehearsal[name]["limit_s"]) for name in STEPS if name in rehearsal)
    return OWN_TIME_S + steps_s + 2 * float(rehearsal.get("within_s", 0.0))  # it may wait for two faults


def undeclared_rehearsals(plan: Plan, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield each rehearsal of a saved plan that the cluster and `system.yml` would not plan in this way."""
    system = plan.scenario.system
    for place, fault in enumerate(plan.faults):
        if fault.rehearsal is None:
            continue
        kind = cluster.actions.get(system, {}).get(str(fault.params.get("name")), {}).get("rehearsal")
        declared = kind and fault.targets and declared_rehearsal(kind, system, fault.targets[0], cluster)
        if not declared or _what_it_runs(fault.rehearsal) != _what_it_runs(PlannedRehearsal(**declared)):
            allowed = "that of a twin in containers, with the steps of its system.yml"
            yield Mistake(f"faults[{place}].rehearsal", given=fault.rehearsal.kind, allowed=allowed)


def _what_it_runs(rehearsal: PlannedRehearsal) -> Entry:
    """Return a rehearsal without its promise, which a saved plan keeps."""
    return rehearsal.model_dump(exclude={"is_promised"})
