# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Members that a partition leaves without a majority, and when each reports it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

from ..records.plan_faults import PlannedFault


def applied_by(ledger: Iterable[Mapping[str, Any]]) -> dict[str, set[str]]:
    """Return the nodes that applied each fault according to the ledger, by fault id."""
    nodes: dict[str, set[str]] = {}
    for entry in ledger:
        if entry.get("event") == "apply":
            nodes.setdefault(str(entry.get("fault")), set()).add(str(entry.get("node")))
    return nodes


def without_majority(fault: PlannedFault, members: Sequence[str], applied: Collection[str] = ()) -> list[str]:
    """Return the members that a planned partition of all traffic leaves without a majority.

    Each member counts itself and those with which packets pass in both directions. If a fault selects its
    nodes when it starts (`where`), only the nodes in `applied` take part.
    """
    programs = {
        name: program for name, program in fault.nodes.items() if fault.where is None or name in applied
    }
    partial = any(program.get("ports") or program.get("protocol") for program in programs.values())
    if fault.when or partial:
        return []
    blocked = {name: set(programs.get(name, {}).get("blocked") or {}) for name in members}
    in_minority = []
    for member in members:
        has_majority = len(_reachable_from(member, members, blocked)) > len(members) / 2
        if not has_majority:
            in_minority.append(member)
    return in_minority


def _reachable_from(node: str, members: Sequence[str], blocked: Mapping[str, Collection[str]]) -> list[str]:
    """Return the members with which a node's packets pass in both directions, including the node itself."""
    return [peer for peer in members if peer not in blocked[node] and node not in blocked[peer]]


def noticed_s(
    samples: Iterable[Mapping[str, Any]], node: str, from_s: float, to_s: float, every_s: float
) -> float | None:
    """Return the seconds until a member first reported that it is unhealthy: inf if never, None if unknown.

    `samples` are from samples.jsonl, one every `every_s` seconds; times count from the start instant. The
    result is unknown if a sample is missing before that.
    """
    own = sorted((float(one["t_s"]), bool(one.get("healthy"))) for one in samples if one.get("node") == node)
    seen_s = from_s
    for at_s, healthy in own:
        if not from_s <= at_s <= to_s:
            continue
        if at_s - seen_s >= 2 * every_s:
            return None
        if not healthy:
            return at_s - from_s
        seen_s = at_s
    return float("inf") if to_s - seen_s < 2 * every_s else None
