# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a planned boot of a node means for the proof of its other faults. Pure."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import replace

from ..records.ledger_entry import Entry, number
from .node_acts import ACT_S, NodeActs

Span = tuple[float, float]
WITHOUT_POWER = "it was down as planned"


def across_boots(
    own: Sequence[NodeActs], boots: Sequence[NodeActs], ledger: Sequence[Entry]
) -> list[NodeActs]:
    """Return the acts of a fault that boots restore: the nodes that stay up prove it, or else all do."""
    resumed = [entry for entry in ledger if entry.get("event") == "resumed"]
    down = {node.node: _down(node, boots, resumed) for node in own}
    has_witness = any(node.blocked and node.idle is None and not down[node.node] for node in own)
    return [_across(node, down[node.node], has_witness) if down[node.node] else node for node in own]


def _across(node: NodeActs, down: tuple[Span, ...], has_witness: bool) -> NodeActs:
    restored, load = node.first("restored"), node.first("load")
    kept_out = restored or load is None or down[-1][1] >= node.end_s
    if has_witness and kept_out and not any(map(_is_trouble, node.entries)):
        return replace(node, entries=({"event": "idle", "reason": WITHOUT_POWER}, *node.entries))
    if restored is None:
        return node
    # The node's records may begin only after its boot.
    loaded_s = number((load or {}).get("t_s"), node.start_s)
    start_s = loaded_s if loaded_s >= number(restored.get("t_s"), 0.0) else node.start_s
    return replace(node, start_s=max(node.start_s, start_s), off=down)


def _is_trouble(entry: Entry) -> bool:
    is_missing = entry.get("event") == "evidence" and entry.get("present") is not True
    return is_missing or entry.get("event") == "error" or bool(entry.get("traces") or entry.get("reasons"))


def _down(node: NodeActs, boots: Sequence[NodeActs], resumed: Sequence[Entry]) -> tuple[Span, ...]:
    """Return when the node was down or booting during the fault, or just after it."""
    back_s = [number(entry.get("t_s"), math.inf) for entry in resumed if entry.get("node") == node.node]
    spans = []
    for boot in boots:
        cut_s = _began_s(boot, node)
        if cut_s is None:
            continue
        up_s = min((at_s for at_s in back_s if at_s > cut_s), default=math.inf)
        if cut_s <= node.end_s + ACT_S and node.start_s <= up_s + ACT_S:
            spans.append((cut_s, up_s))
    return tuple(sorted(spans))


def _began_s(boot: NodeActs, node: NodeActs) -> float | None:
    """Return the earliest time at which a fault can have taken the node down; None if it did not."""
    felt_s, apply = boot.felt_s("apply"), boot.first("apply")
    if boot.node != node.node or felt_s is None or apply is None:
        return None
    return felt_s - number(apply.get("resolution_ms"), 0.0) / 1000.0


def cut_as_planned(node: NodeActs, boots: Sequence[NodeActs]) -> NodeActs:
    """Return the acts, ended by the reboot if another fault of the plan rebooted the node."""
    if node.first("interrupted") is None:
        return node
    for boot in reversed(boots) if node.off else boots:
        began_s = _began_s(boot, node)
        if began_s is not None and node.start_s <= began_s <= node.end_s + ACT_S:
            # The exact time is unknown, so this node does not count for the skew.
            end = {**(boot.first("apply") or {}), "event": "revert", "resolution_ms": None}
            return replace(
                node, end_s=min(node.end_s, began_s), entries=(*node.entries, end), cut_as_planned=True
            )
    return node
