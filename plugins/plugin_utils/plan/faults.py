# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Compile the conditions of a scenario into the plan's faults. Pure."""

from __future__ import annotations

import math
import random
from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from ...module_utils.cluster_view import ClusterView
from ...module_utils.fault import Targets, fault_class
from ...module_utils.mistake import Mistake, mistakes_of_fault
from ...module_utils.node_names import node_label
from ...module_utils.values import not_among
from ..inputs.seeds import sub_seed
from ..scenario.conditions import Condition, FaultClass, StateCondition
from ..scenario.scenario import Scenario
from ..scenario.schedule import Span, own_id, spans
from ..scenario.selection import choose
from .attached_limits import require_allowed
from .holders import with_all_holders
from .playbooks import playbook_fault
from .rehearsals import rehearsal_fault

Entry = dict[str, Any]
# Seconds after a fault in which its nodes may still boot: they count as down, and are not drawn at random.
BOOT_S = 5.0


class TooManyDown(Mistake):
    """More nodes would be down at once than `max_down` allows."""


def compile_faults(scenario: Scenario, cluster: ClusterView) -> tuple[list[Entry], list[Mistake]]:
    """Return the faults of the plan, and the mistakes in its conditions."""
    faults, errors = _compile_conditions(scenario, cluster)
    return faults, [mistake.under(f"conditions[{i}]") for i in errors for mistake in errors[i]]


def first_fault_mistake(scenario: Scenario, cluster: ClusterView) -> Mistake | None:
    """Return the first mistake in a condition, with its key in that condition; None if all compile."""
    _faults, errors = _compile_conditions(scenario, cluster)
    return next((mistakes[0] for mistakes in errors.values()), None)


def _compile_conditions(
    scenario: Scenario, cluster: ClusterView
) -> tuple[list[Entry], dict[int, list[Mistake]]]:
    """Return the faults of the valid conditions, and the mistakes in the others by their places."""
    cluster = with_all_holders(scenario.conditions, cluster)
    faults: list[Entry] = []
    errors: dict[int, list[Mistake]] = {}
    first: dict[str, int] = {}
    for i, times in enumerate(spans(scenario.conditions, scenario.seed)):
        try:
            repeated = _repeated(i, times, scenario, cluster, faults)
            _once(i, repeated, first)
            if cluster.terms:
                require_allowed([*faults, *repeated], cluster.terms)
        except ValueError as error:
            errors[i] = mistakes_of_fault(error)
        else:
            faults += repeated
    return faults, errors


def _once(number: int, planned: Sequence[Entry], first: dict[str, int]) -> None:
    """Raise ValueError if a fault has the id of another condition's fault, including repetitions."""
    for fault in planned:
        other = first.setdefault(fault["id"], number)
        if other != number:
            raise Mistake(
                "id",
                given=f"{fault['id']!r} a second time, first by conditions[{other}]",
                allowed="each id once, including the -1, -2, ... of repetitions",
            )


def _repeated(
    place: int, times: Sequence[Span], scenario: Scenario, cluster: ClusterView, earlier: Sequence[Entry]
) -> list[Entry]:
    """Return one fault for each repetition of a condition; raises ValueError."""
    condition = scenario.conditions[place].resolved(cluster, scenario.system)
    name = own_id(place, condition)
    planned: list[Entry] = []
    for repeat, span_s in enumerate(times, 1):
        fault_id = name if condition.count is None else f"{name}-{repeat}"
        if "playbook" in condition.params:
            planned.append(playbook_fault(fault_id, span_s, condition, cluster, [*earlier, *planned]))
            continue
        if "rehearsal" in condition.params:
            planned.append(rehearsal_fault(fault_id, span_s, condition, cluster, [*earlier, *planned]))
            continue
        draw = random.Random(sub_seed(scenario.seed, f"fault/{fault_id}"))
        for suffix, own_s, own in _turns(span_s, condition, scenario.system, cluster, draw):
            beside = _down_between([*earlier, *planned], own_s[0], own_s[1] + BOOT_S)
            planned.append(_fault(fault_id + suffix, own_s, own, scenario.system, cluster, draw, beside))
    return planned


def _turns(
    span_s: Span, condition: Condition, system: str, cluster: ClusterView, draw: random.Random
) -> Iterator[tuple[str, Span, Condition]]:
    """Yield a condition whole, or each node's turn with the end of its id; raises ValueError."""
    if not condition.kind.takes_turns(condition.params) or condition.nodes == "leader":
        yield "", span_s, condition
        return
    if condition.when or condition.until or condition.nodes == "followers":
        raise Mistake("nodes", given="with a state of the system", allowed="without, as the nodes take turns")
    nodes = _chosen(condition, system, cluster, draw, set())
    edges_s = [round(span_s[0] + (span_s[1] - span_s[0]) * i / len(nodes), 3) for i in range(len(nodes) + 1)]
    for node, own_s in zip(nodes, pairwise(edges_s), strict=True):
        own = condition.model_copy(update={"nodes": [node], "affected_percentage": None})
        yield f"-{node_label(node)}" if len(nodes) > 1 else "", own_s, own


def _fault(
    fault_id: str,
    span_s: Span,
    condition: Condition,
    system: str,
    cluster: ClusterView,
    draw: random.Random,
    beside: Sequence[Entry],
) -> Entry:
    """Return one fault; `beside` are the faults that have nodes down during its span."""
    states = dict(_states(condition, system, cluster))
    takes_down = condition.kind.takes_down(condition.params)
    if takes_down and condition.targets is None:
        raise Mistake(
            "nodes",
            "is required but missing for a fault that takes nodes out of service; write "
            f"`nodes: {{random: 1}}`, or `nodes: all` with `max_down: {len(cluster.nodes)}`",
        )
    down = {name for fault in beside if "where" not in fault for name in fault["targets"]}
    chosen = _chosen(condition, system, cluster, draw, down if takes_down else set())
    conditional = bool(states)
    programs = condition.kind.plan(condition.params, Targets(chosen, cluster, draw, conditional))
    if takes_down:
        allowed = cluster.max_down if condition.max_down is None else condition.max_down
        taken = _taken({"targets": chosen, "start_s": span_s[0], **states})
        end_s = span_s[1] + (0.0 if condition.kind.back_at_once else BOOT_S)
        at_most(allowed, _most_down(beside, (span_s[0], end_s), taken), "nodes")
    return {
        "id": fault_id,
        "type": condition.type,
        "start_s": _plain(span_s[0]),
        "end_s": _plain(span_s[1]),
        "for_s": _plain(span_s[1] - span_s[0] - (condition.within or 0.0)),
        "targets": [name for name in cluster.nodes if name in programs],
        "params": condition.params,
        "takes_down": takes_down,
        "nodes": programs if condition.kind.on_node else {},
        **({} if condition.kind.on_node else {"power": programs}),
        **states,
    }


def _plain(seconds: float) -> float:
    """Return whole seconds as integers, to keep plans readable."""
    rounded = round(seconds, 6)
    return int(rounded) if rounded == int(rounded) else rounded


def _states(condition: Condition, system: str, cluster: ClusterView) -> Iterator[tuple[str, Entry]]:
    """Yield the system's states that start the fault, end it, or select its nodes; raises ValueError."""
    allowed = cluster.states.get(system, ())
    if condition.nodes in ("leader", "followers"):
        if "leader" not in allowed:
            raise Mistake(
                "nodes", given=repr(condition.nodes), allowed=f"names, as {system} has no such state"
            )
        yield "where", {"state": "leader", "is": condition.nodes == "leader", "system": system}
    given: dict[str, StateCondition | None] = {"when": condition.when, "until": condition.until}
    for key, state in given.items():
        if state is None:
            continue
        if state.state not in allowed:
            raise not_among(f"{key}.state", state.state, allowed)
        if not condition.kind.on_node:
            raise Mistake(
                key,
                given=f"for {condition.type}",
                allowed="at and for, as this fault is applied from outside the node",
            )
        extra = {"within_s": condition.within} if key == "when" else {}
        yield key, {**state.model_dump(by_alias=True, exclude_none=True), "system": system, **extra}


def _chosen(
    condition: Condition, system: str, cluster: ClusterView, draw: random.Random, down: set[str]
) -> list[str]:
    """Return the nodes of a fault, without jobs, and without those in `down` unless they are named."""
    if condition.nodes in ("leader", "followers"):
        return list(cluster.endpoints(system))
    if isinstance(condition.nodes, list) and (jobs := cluster.jobs & set(condition.nodes)):
        raise Mistake("nodes", given=f"{min(jobs)}, a job that ends before the run", allowed="a server")
    down = down | cluster.jobs
    unfit = unfit_nodes(condition.kind, condition.params, cluster)
    if down and not isinstance(condition.nodes, list):
        up = {name: address for name, address in cluster.nodes.items() if name not in down}
        return choose(condition.targets, replace(cluster, nodes=up), draw, unfit)
    return choose(condition.targets, cluster, draw, unfit)


def unfit_nodes(kind: FaultClass, params: dict[str, Any], cluster: ClusterView) -> set[str]:
    """Return the nodes that a fault cannot hit alone, such as those without its unit; none without tiers."""
    unfit = set()
    for node in cluster.nodes if cluster.tiers and not kind.names_nodes(params) else ():
        try:
            kind.plan(params, Targets([node], cluster, random.Random(0)))
        except ValueError:
            unfit.add(node)
    return unfit


def _taken(fault: Entry) -> Sequence[str]:
    """Return the nodes that a fault takes down; for the leader or followers, only their number is right."""
    if "where" not in fault:
        return list(fault["targets"])
    return [f"the leader at {fault['start_s']:g} s"] if fault["where"]["is"] else fault["targets"][1:]


def _down_between(faults: Sequence[Entry], start_s: float, end_s: float) -> list[Entry]:
    """Return the faults that have nodes down, or still booting, at some time within a span."""
    down = (fault for fault in faults if fault["takes_down"])
    return [fault for fault in down if fault["start_s"] < end_s and start_s < _up_again_s(fault, True)]


def _up_again_s(fault: Entry, as_if_booting: bool = False) -> float:
    """Return the time from which the nodes of a fault no longer count as down."""
    kind, params = fault_class(fault["type"]), fault["params"]
    boots = as_if_booting or not kind.back_at_once
    return math.inf if kind.damage_may_last(params) else float(fault["end_s"] + BOOT_S * boots)


def _most_down(beside: Sequence[Entry], span_s: Span, chosen: Sequence[str]) -> set[str]:
    """Return the largest set of nodes that are down at the same time, including the chosen ones."""
    start_s, end_s = span_s
    instants = [start_s, *(fault["start_s"] for fault in beside if start_s < fault["start_s"] < end_s)]
    return max((_down_at(beside, at_s) | set(chosen) for at_s in instants), key=len)


def _down_at(faults: Sequence[Entry], at_s: float) -> set[str]:
    there = (fault for fault in faults if fault["start_s"] <= at_s < _up_again_s(fault))
    return {name for fault in there for name in _taken(fault)}


def has_outage(faults: Sequence[Entry], system: str, cluster: ClusterView) -> bool:
    """Return whether at some time no majority of a system's members is up."""
    members = set(cluster.members(system)) - cluster.jobs
    others = set(cluster.nodes) - members
    down = [fault for fault in faults if fault["takes_down"]]
    return any(2 * len(_down_at(down, fault["start_s"]) - others) >= len(members) for fault in down)


def at_most(allowed: int, down: Collection[str], key: str, assignment: str = ": ") -> None:
    """Raise TooManyDown if more nodes would be down at once than allowed.

    `assignment` is what the user writes between a key and its value: a colon in YAML, `=` in Python.
    """
    if len(down) > allowed:
        raise TooManyDown(
            key,
            given=f"{len(down)} nodes down at once ({', '.join(sorted(down))})",
            allowed=f"max_down, {allowed}",
            advice=f"if this is intended, write `max_down{assignment}{len(down)}`",
        )
