# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Turn the arguments of `Lab.fault` into each node's part of an ad hoc fault. Pure."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import fault_class
from ...module_utils.faults._service_names import holders
from ...module_utils.mistake import Mistake, mistakes_in
from ...module_utils.services import spelled_out
from ...module_utils.values import not_among, parse_duration, quoted, unknown_key
from ..ansible_adapter.fault_action import allowed_keys, own_program, read_common
from ..inputs.validation import InputError
from ..plan.faults import at_most
from .short_forms import spell_out

# The whole ledger of the longest fault must fit into one answer.
ASSIGNMENT = "="  # between a keyword argument and its value
LONGEST_S = 3600.0
RESERVED = ("for", "id", "state", "testbed_id")


@dataclass(frozen=True)
class Planned:
    """A fault's type, its lease, each node's part, and the nodes that it takes down."""

    kind: str
    lease_s: float
    programs: dict[str, dict[str, Any]]
    down: frozenset[str]


def parse_time(key: str, given: object) -> float:
    """Return a duration in seconds; raises InputError."""
    try:
        if (seconds := parse_duration(given)) > LONGEST_S:
            raise Mistake(given=quoted(given), allowed="at most 1h")
    except ValueError as error:
        raise InputError(mistakes_in(error, key)) from None
    return seconds


def plan_fault(
    kind: str,
    names: Sequence[str],
    lease: str,
    parameters: Mapping[str, Any],
    cluster: ClusterView,
    down: Collection[str] = (),
) -> Planned:
    """Check and plan a fault, while the nodes in `down` are down already; raises InputError."""
    lease_s = parse_time("lease", lease)
    try:
        kind, given = spell_out(kind, parameters)
        given = {**_checked(kind, given, cluster), "for": lease}
        chosen = _choose(names, cluster)
        parts = {node: own_program(kind, given, node, chosen, cluster, ASSIGNMENT) for node in chosen}
        condition = parts[chosen[0]][0]
        if names and (key := condition.kind.names_nodes(condition.params)):
            raise Mistake("nodes", given=f"together with {key}", allowed="one of them")
        programs = {node: program for node, (_condition, program) in parts.items() if program is not None}
        if not condition.kind.takes_down(condition.params):
            return Planned(kind, lease_s, programs, frozenset())
        if not names:
            raise Mistake("nodes", "is required but missing; the fault takes them down")
        max_down = read_common(kind, given).max_down
        at_most(cluster.max_down if max_down is None else max_down, {*down, *programs}, "nodes", ASSIGNMENT)
        return Planned(kind, lease_s, programs, frozenset(programs))
    except InputError as error:  # it has the terms of an Ansible task
        raise InputError(mistake.unplaced().moved("hosts", "nodes") for mistake in error.mistakes) from None
    except ValueError as error:
        raise InputError(mistakes_in(error)) from None


def _checked(kind: str, given: dict[str, Any], cluster: ClusterView) -> dict[str, Any]:
    """Return the parameters, with the nodes of each service among the peers."""
    allowed = {"lease", *allowed_keys(fault_class(kind))}.difference(RESERVED)
    for key in sorted(set(given) - allowed):
        raise unknown_key(key, key, allowed)
    if "peers" not in given:
        return given
    peers = given["peers"] if isinstance(given["peers"], list) else [given["peers"]]
    return {**given, "peers": spelled_out(map(str, peers), _nodes_by_name(cluster))}


def _nodes_by_name(cluster: ClusterView) -> dict[str, Sequence[str]]:
    """Return the nodes that each node, group and service stands for, and each further name of a service."""
    return {**holders(cluster), **cluster.nodes_by_name()}


def _choose(names: Sequence[str], cluster: ClusterView) -> list[str]:
    """Return the named nodes, or all. A job has ended, so it is never among them."""
    allowed = {
        name: nodes for name, nodes in _nodes_by_name(cluster).items() if cluster.jobs.isdisjoint(nodes)
    }
    for name in names:
        if name not in list(allowed):
            raise not_among("nodes", name, allowed)
    return [node for node in cluster.nodes if any(node in allowed[name] for name in names or allowed)]
