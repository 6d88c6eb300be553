# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge each fault from the ledger: its start and end, its lateness and skew, and its proof.

A fault is proved only if every node that took part observed its start, effect and end, has evidence without
gaps, and was left clean. Otherwise the result names the node and what is missing. A node may take no part
because of its system's state or a planned power cut; if no node took part, the fault is not proved.
Times are seconds since the start instant unless a name says otherwise.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from ...module_utils.fault import UNIT
from ...module_utils.run_clock import iso
from ..records.ledger_entry import Entry, number, since
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault
from ..records.results import FaultEvidence, JudgedFault, NodeEvidence
from .boots import across_boots, cut_as_planned
from .fault_proof import lacks_of
from .fault_timing import late_ms, swaps
from .node_acts import EDGE_S, NodeActs

UNSETTLED_S = 10.0
"""Seconds after a fault in which a system may still refuse an operator's action."""


def fault_results(
    plan: Plan, ledger: Sequence[Entry], start_wall_ns: int | None, may_be_late: bool = False
) -> list[JudgedFault]:
    """Judge every fault of the plan, in the plan's order."""
    acts_of = {fault.id: list(_acts(fault, ledger, start_wall_ns, may_be_late)) for fault in plan.faults}
    swapped = swaps(plan.faults, {name: _targets(acts) for name, acts in acts_of.items()})
    return [
        fault_result(fault, _beside_others(fault, plan.faults, acts_of, ledger), start_wall_ns).model_copy(
            update={"out_of_order": swapped.get(fault.id, "")}
        )
        for fault in plan.faults
    ]


def fault_result(fault: PlannedFault, own: Sequence[NodeActs], start_wall_ns: int | None) -> JudgedFault:
    """Judge one fault, from the first node's start to the last node's end; ``own`` are its acts by node."""
    targets = _targets(own)
    acts = [node for node in targets if node.idle is None]
    applied_ns, reverted_ns = _felt(acts, "apply"), _felt(acts, "revert")
    nodes = {node.node: _node_evidence(node) for node in acts}
    idle = {node.node: node.idle for node in targets if node.idle is not None}
    lacks = [f"{name}: {', '.join(node.lacks)}" for name, node in nodes.items() if node.lacks]
    if not acts:
        reasons = "; ".join(f"{name}: {reason}" for name, reason in idle.items())
        lacks = [f"no node took part ({reasons})" if idle else "it has no target in the plan"]
    begin_ns, end_ns = min(applied_ns, default=None), max(reverted_ns, default=None)
    if len(reverted_ns) != sum(node.feels for node in acts):
        end_ns = None
    return JudgedFault(
        id=fault.id, type=fault.type, targets=fault.targets,
        applied_at=iso(begin_ns), applied_s=since(begin_ns, start_wall_ns),
        reverted_at=iso(end_ns), reverted_s=since(end_ns, start_wall_ns),
        skew_ms=_skew_ms(acts, "apply"), heal_skew_ms=_skew_ms(acts, "revert"), late_ms=late_ms(acts),
        evidence=FaultEvidence(
            packets_dropped=sum(node.packets for node in nodes.values()),
            probes_blocked=sum(node.probes_blocked for node in nodes.values()), nodes=nodes, idle=idle,
        ),
        proved=not lacks,
        reason=f"Fault {fault.id} is not proved: {'; '.join(lacks)}." if lacks else "",
    )  # fmt: skip


def _targets(own: Sequence[NodeActs]) -> list[NodeActs]:
    """Return the acts without those of nodes that block no peer, if any node does."""
    return [node for node in own if node.blocked] or list(own)


def _acts(
    fault: PlannedFault, ledger: Sequence[Entry], start_wall_ns: int | None, may_be_late: bool
) -> Iterator[NodeActs]:
    own = [entry for entry in ledger if entry.get("fault") == fault.id]
    own.sort(key=lambda entry: number(entry.get("t_s"), 0.0))
    programs = fault.nodes | fault.power
    for name in dict.fromkeys([*fault.targets, *programs]):
        entries = tuple(entry for entry in own if entry.get("node") == name)
        start_s, end_s = _window(fault, entries, start_wall_ns)
        program = programs.get(name, {})
        blocked = tuple(program.get("blocked", ()))
        yield NodeActs(
            node=name,
            start_s=start_s,
            end_s=end_s,
            blocked=blocked,
            only_receives=program.get("direction") == "in",
            for_s=fault.for_s,
            lasts_until_reverted=fault.kind.lasts_until_reverted,
            may_be_late=may_be_late,
            entries=entries,
            start_wall_ns=start_wall_ns,
            asked=frozenset((name, *blocked, *program.get("affected", ()))),
        )


def _beside_others(
    fault: PlannedFault,
    faults: Sequence[PlannedFault],
    acts_of: Mapping[str, Sequence[NodeActs]],
    ledger: Sequence[Entry],
) -> list[NodeActs]:
    """Return a fault's acts on its nodes, with the ways in which other faults of the plan affect them."""
    others = [other for other in faults if other.id != fault.id]
    needed = fault.kind.probe_needs
    boots = [acts for other in others if other.kind.boots(other.params) for acts in acts_of[other.id]]
    silencers = [acts for other in others if needed in other.kind.disables for acts in acts_of[other.id]]
    disturbing = [acts for other in others if other.kind.disturbs(other.params) for acts in acts_of[other.id]]
    own = across_boots(acts_of[fault.id], boots, ledger) if fault.kind.restored_at_boot else acts_of[fault.id]
    # A server that needed the operator's step could not pass a probe before it.
    steps = [
        (0.0, number(entry.get("t_s"), 0.0)) for entry in ledger if needed == UNIT and entry.get("in_run")
    ]
    alike = [acts for other in others if other.type == fault.type for acts in acts_of[other.id]]
    beside = []
    for node in own:
        affected = replace(
            cut_as_planned(node, boots),
            others=(*_silenced_s(node, silencers), *steps),
            may_miss=fault.kind.may_be_refused and _is_disturbed(node, disturbing),
        )
        beside.append(_ended_behind(affected, alike))
    return beside


def _silenced_s(node: NodeActs, silencers: Sequence[NodeActs]) -> Iterator[tuple[float, float]]:
    """Yield the spans in which other faults kept the targets of a node's probes from answering."""
    for acts in silencers:
        if acts.node in node.asked and (held_s := acts.held_s()):
            yield held_s


def _is_disturbed(node: NodeActs, disturbing: Sequence[NodeActs]) -> bool:
    """Whether one of some other faults took effect during this one, or shortly before."""
    spans_s = (acts.held_s() for acts in disturbing if "missed" not in acts.tally()["figures"])
    return any(
        from_s < node.end_s and node.start_s < to_s + UNSETTLED_S for from_s, to_s in filter(None, spans_s)
    )


def _ended_behind(node: NodeActs, alike: Sequence[NodeActs]) -> NodeActs:
    """Return the acts, ended by their removal if another fault still blocked a peer at the planned end."""
    masked = node.first("masked")
    is_hidden = any(
        other.node == node.node
        and other.held_s()
        and set(other.blocked) & set(node.blocked)
        and other.start_s - EDGE_S <= node.end_s < other.end_s
        for other in alike
    )
    if masked is None or not is_hidden:
        return node
    unsure_ms = round((number(masked.get("t_s"), node.end_s) - node.end_s) * 1000, 3)
    end = {**masked, "event": "revert", "resolution_ms": unsure_ms}
    return replace(node, entries=(*node.entries, end))


def _window(fault: PlannedFault, entries: Sequence[Entry], start_wall_ns: int | None) -> tuple[float, float]:
    """Return when the fault should be active on a node: as planned, or as a state of its system decides."""
    start_s, end_s = fault.start_s, fault.end_s
    by_event = {entry.get("event"): entry for entry in entries}
    if fault.when and "load" in by_event:
        start_s = since(by_event["load"].get("start_wall_ns"), start_wall_ns) or start_s
    if (fault.when or fault.where) and "load" in by_event:  # a late answer to `where` postpones the end
        end_s = since(by_event["load"].get("end_wall_ns"), start_wall_ns) or end_s
    if "until" in by_event:
        end_s = number(by_event["until"].get("t_s"), end_s)
    return start_s, end_s


def _node_evidence(node: NodeActs) -> NodeEvidence:
    apply, revert, gone = node.first("apply") or {}, node.first("revert") or {}, node.first("gone") or {}
    lacks = lacks_of(node)
    return NodeEvidence(
        **node.tally(), blocked=list(node.blocked),
        applied_s=node.felt_s("apply"), apply_resolution_ms=apply.get("resolution_ms"),
        reverted_s=node.felt_s("revert"), revert_resolution_ms=revert.get("resolution_ms"),
        traces=gone.get("traces"), proved=not lacks, lacks=lacks,
    )  # fmt: skip


def _felt(acts: Sequence[NodeActs], event: str) -> list[int]:
    entries = (node.first(event) for node in acts)
    return [
        int(entry["felt_ns"]) for entry in entries if entry and isinstance(entry.get("felt_ns"), (int, float))
    ]


def _skew_ms(acts: Sequence[NodeActs], event: str) -> float | None:
    """Return the ms between the first and the last node that observed an event; None unless every node did.

    A node whose first check already found the change (`resolution_ms` null) has no exact time, and is left
    out.
    """
    sharp = [node for node in acts if _has_exact_time(node.first(event) or {})]
    felt_ns = _felt(sharp, event)
    if len(_felt(acts, event)) != len(acts) or not felt_ns:
        return None
    return round((max(felt_ns) - min(felt_ns)) / 1e6, 3)


def _has_exact_time(entry: Entry) -> bool:
    return "resolution_ms" not in entry or entry["resolution_ms"] is not None


def may_not_have_ended(fault: JudgedFault) -> bool:
    """Return whether a fault was applied, but its end was not observed or it left traces."""
    nodes = fault.evidence.nodes.values()
    return bool(nodes) and (fault.reverted_s is None or any(node.traces for node in nodes))
