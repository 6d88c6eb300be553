# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the actions that are playbooks. Pure."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.faults.action import is_of_controller
from ...module_utils.mistake import Mistake
from ..inputs.validation import as_duration
from ..records.plan import Plan
from ..scenario.conditions import Condition
from ..scenario.schedule import Span

Entry = dict[str, Any]


def playbook_fault(
    fault_id: str, span_s: Span, condition: Condition, cluster: ClusterView, earlier: Sequence[Entry]
) -> Entry:
    """Return the fault of a playbook; raises ValueError."""
    fault = controller_fault(fault_id, span_s, condition, cluster, earlier)
    return fault | {"playbook": _declared(condition.params, cluster)}


def controller_fault(
    fault_id: str, span_s: Span, condition: Condition, cluster: ClusterView, earlier: Sequence[Entry]
) -> Entry:
    """Return a fault that no node has a part in, and whose end is only a limit; raises ValueError."""
    for key in ("nodes", "affected_percentage"):
        if getattr(condition, key) is not None:
            raise Mistake(key, given="for a playbook", allowed="--limit in the action's arguments")
    for key in ("when", "until"):
        if getattr(condition, key) is not None:
            raise Mistake(key, given="for a playbook", allowed="at and for")
    start_s, end_s = (round(at_s, 6) for at_s in span_s)
    for other in earlier:
        if is_of_controller(other) and other["start_s"] < end_s and start_s < other["end_s"]:
            given = f"{as_duration(start_s)}, so that it may run beside {other['id']}"
            raise Mistake("at", given=given, allowed="one playbook at a time")
    return {
        "id": fault_id,
        "type": condition.type,
        "start_s": start_s,
        "end_s": end_s,
        "for_s": round(end_s - start_s, 6),
        "targets": cluster.members(condition.params["of"]),
        "params": condition.params,
        "takes_down": False,
        "nodes": {},
    }


def undeclared_playbooks(plan: Plan, cluster: ClusterView) -> Iterator[Mistake]:
    """Yield each playbook of a saved plan that `system.yml` does not name."""
    for place, fault in enumerate(plan.faults):
        if fault.playbook and fault.playbook.model_dump() != _declared(fault.params, cluster):
            yield Mistake(
                f"faults[{place}].playbook",
                given=str(fault.playbook.title),
                allowed="an action of system.yml",
            )


def _declared(params: Mapping[str, Any], cluster: ClusterView) -> Entry:
    action = cluster.actions.get(str(params.get("of")), {}).get(str(params.get("name")), {})
    return {"files": action.get("playbook"), "arguments": action.get("arguments")}
