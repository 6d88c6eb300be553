# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Faults and plans in words. Pure."""

from __future__ import annotations

from ...module_utils.fault_variant import Cell
from ...module_utils.services import ACTIVE, STANDBY, short_name
from ...module_utils.words import counted, listed
from .choices import is_of_calls
from .fault_plan import LEADER, DrawnFault, FaultPlan, units_of
from .redeploying import redeploys, rehearses
from .series import points_words
from .space import Space

NAMED_UNITS = 3


def fault_words(fault: DrawnFault, space: Space) -> str:
    """Describe a fault without its times, such as `the leader cut off`."""
    variant = space.choices[fault.variant].variant
    parameters = {**variant.levels[fault.level], **dict(fault.extra_parameters)}
    holders = {name: f"the holder of {address}" for name, address in space.cluster.holder_names().items()}
    roles = {
        group.role_name(role): f"the {role} host of {group.name}"
        for group in space.services.groups
        for role in (ACTIVE, STANDBY)
    }
    names = [holders.get(node) or roles.get(node, node) for node in fault.nodes]
    nodes = "the leader" if fault.nodes == LEADER else listed(names)
    if isinstance(variant, Cell) and (units := [short_name(unit) for unit in units_of(fault)]):
        nodes = f"{listed(units) if len(units) <= NAMED_UNITS else counted(len(units), 'unit')} on {nodes}"
        if "program" in parameters:
            nodes = f"only {parameters['program']} of {nodes}"
    if "call" in dict(fault.extra_parameters):  # any replica makes the same calls
        nodes = space.services.name(fault.nodes) or nodes
    if variant.in_sweep:
        parameters["points"] = points_words(fault)
    words = variant.words.format(nodes=nodes, **parameters)
    return f"{words} during a burst of load" if fault.burst else words


def plan_words(plan: FaultPlan, space: Space) -> str:
    """Describe all faults of a plan, with their times."""
    return "; ".join(_timed_words(fault, space) for fault in plan.faults)


def has_length(fault: DrawnFault, space: Space) -> bool:
    """Return whether a fault lasts as long as planned, unlike a playbook or a broken call."""
    variant = space.choices[fault.variant].variant
    return not (redeploys(variant) or rehearses(variant) or is_of_calls(variant))


def _timed_words(fault: DrawnFault, space: Space) -> str:
    length = f" for {fault.for_ms / 1000:.2f} s" if has_length(fault, space) else ""
    return f"{fault_words(fault, space)}{length}, at {fault.at_ms / 1000:.2f} s"
