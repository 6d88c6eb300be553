# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Descriptions of planned faults, the same in the terminal, the report and the summary."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from ...module_utils.values import Parameter
from ...module_utils.words import listed, plain
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault, PlannedState
from ..records.results import JudgedFault

PLAIN = Parameter(plain, "a parameter that its type no longer has")
LATE_MS = 50.0
"""The lateness from which a fault's row states it."""


def lateness(fault: JudgedFault) -> str:
    """Return how late a fault was, such as `2.70 s late`; empty if it was on time."""
    if fault.late_ms is None or fault.late_ms < LATE_MS:
        return ""
    return f"{fault.late_ms / 1000:.2f} s late"


def swapped(faults: Sequence[JudgedFault]) -> list[str]:
    """Return a sentence for each fault that did not keep its place in the plan's order."""
    return [fault.out_of_order for fault in faults if fault.out_of_order]


def as_applied(plan: Plan, faults: Sequence[JudgedFault]) -> Plan:
    """Return the plan with the nodes that were hit as the targets of faults that a state selects them for."""
    hit = {one.id: list(one.evidence.nodes) for one in faults if one.evidence.nodes and one.evidence.idle}
    narrowed = [
        fault.model_copy(update={"targets": hit[fault.id]}) if fault.id in hit else fault
        for fault in plan.faults
    ]
    return plan.model_copy(update={"faults": narrowed})


class Applied(NamedTuple):
    """A fault that took place: when, what it did as a clause, and its plan with the nodes that it hit."""

    from_s: float
    to_s: float
    text: str
    planned: PlannedFault


def applied_faults(plan: Plan, faults: Sequence[JudgedFault]) -> list[Applied]:
    """Return the faults that a node has observed."""
    plan = as_applied(plan, faults)
    pairs = ((one, plan.fault(one.id)) for one in faults if one.applied_s is not None)
    return [Applied(*one.window(planned), happened(planned), planned) for one, planned in pairs]


def detail(fault: PlannedFault) -> str:
    """Describe a fault in a few words: its type, its parameters and its nodes."""
    if fault.is_of_controller and not (fault.rehearsal and fault.rehearsal.deploy):
        return with_parameters(fault)
    if sides := _sides(fault):
        return f"{type_words(fault)} " + " | ".join("+".join(members) for members in sides)
    where = f" where {state_words(fault.where)}" if fault.where else ""
    return f"{with_parameters(fault)} on {'+'.join(fault.targets)}{where}"


def type_words(fault: PlannedFault) -> str:
    """Return the fault type in words."""
    return fault.type.replace("_", " ")


def with_parameters(fault: PlannedFault) -> str:
    """Return the type and its parameters with their units, without defaults and the names of groups."""
    if fault.playbook:
        return f"playbook {fault.playbook.title}"
    if fault.rehearsal:
        return f"rehearsal of {fault.rehearsal.kind}"
    declared = fault.kind.parameters
    given = ((key, value, declared.get(key, PLAIN)) for key, value in fault.params.items() if key != "groups")
    words = (
        parameter.describe(key, value)
        for key, value, parameter in given
        if value not in (None, False, [], {}, parameter.default)
    )
    return f"{type_words(fault)} {', '.join(words)}".rstrip()


def on_state(fault: PlannedFault) -> str:
    """Describe the states of the system that start and end a fault, if any."""
    if fault.is_of_controller:
        return " at most"
    begin = f" on {state_words(fault.when)}" if fault.when else ""
    return begin + (f" until {state_words(fault.until)}" if fault.until else "")


def state_words(condition: PlannedState) -> str:
    """Describe a state of the system."""
    if condition.changed:
        return f"a change of {condition.state}"
    return f"{condition.state} {condition.bound_words}"


def happened(fault: PlannedFault) -> str:
    """Describe what a fault did, as the end of a sentence: "n4 and n5 were cut off from n1, n2 and n3"."""
    if sides := _sides(fault):
        return _split(sides)
    who, many = _affected(fault)
    return fault.kind.happened(fault.params, who, "were" if many else "was")


def _sides(fault: PlannedFault) -> list[list[str]]:
    """Return the groups of a partition, or the sides that its shape gives.

    There are none if the nodes do not form separate sides, or if the fault depends on a state.
    """
    if groups := fault.params.get("groups"):
        return [list(members) for members in groups.values()]
    if fault.when or fault.where:
        return []
    blocked = {name: frozenset(program.get("blocked", ())) for name, program in fault.nodes.items()}
    sides = [[name for name in blocked if blocked[name] == cut] for cut in dict.fromkeys(blocked.values())]
    apart = all(set(blocked) - set(side) == set(blocked[side[0]]) for side in sides)
    return sides if len(sides) > 1 and apart else []


def _split(sides: Sequence[Sequence[str]]) -> str:
    if len(sides) == 2:
        few, rest = sorted(sides, key=len)
        return f"{listed(few)} {'were' if len(few) > 1 else 'was'} cut off from {listed(rest)}"
    return f"the nodes were split into {len(sides)} groups"


def _affected(fault: PlannedFault) -> tuple[str, bool]:
    """Return the nodes that a fault affects, and whether that is more than one."""
    if fault.where and fault.where.state == "leader":
        known = len(fault.targets) < len(fault.nodes)  # see `as_applied`
        many = len(fault.targets) > 1 if known else fault.where.is_ is not True
        role = f"the {'leader' if fault.where.is_ is True else 'follower'}{'s' * many}"
        return f"{role} {listed(fault.targets)}" if known else role, many
    if len(fault.targets) > 3:
        return f"{len(fault.targets)} nodes", True
    return listed(fault.targets) or "a node", len(fault.targets) > 1
