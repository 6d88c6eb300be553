# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Judge a fault that is still active, by the rules for the evidence in a run. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ..judge.fault_proof import lacks_hold
from ..judge.node_acts import ACT_S, NodeActs
from ..records.ledger_entry import LEDGER_KEYS, Entry, joined, number


def evidence_in(entries: Sequence[Entry]) -> list[dict[str, Any]]:
    """Return the measurements in a ledger, oldest first."""
    looks = (entry for entry in entries if entry.get("event") == "evidence")
    return [{key: value for key, value in entry.items() if key not in LEDGER_KEYS} for entry in looks]


def why_ended(entries: Sequence[Entry]) -> str:
    """Return why a fault is no longer active; empty if its ledger shows no end."""
    for entry in entries:
        if entry.get("able") is False:
            return f"it could not be applied: {joined(entry.get('reasons'))}"
        if entry.get("event") == "error":
            return f"it ended early: {entry.get('message')}"
        if entry.get("event") in ("interrupted", "reverted", "resumed"):
            return "it ended early: its agent died, or the node rebooted"
        if entry.get("event") in ("revert", "gone", "end"):
            return "its lease ran out; give a longer `lease`"
    return ""


def missing_proof(entries: Sequence[Entry], program: Mapping[str, Any]) -> str:
    """Return what is missing from the proof up to the last evidence; empty if nothing is."""
    if ended := why_ended(entries):
        return ended
    if program.get("blocked") == {}:  # the bridge of a partition reaches all nodes
        return ""
    try:
        last_s = max((number(entry.get("t_s"), 0.0) for entry in entries), default=0.0)
        blocked, receives = tuple(program.get("blocked", ())), program.get("direction") == "in"
        acts = NodeActs("", 0.0, last_s + ACT_S, blocked, tuple(entries), only_receives=receives)
        return ", ".join(lacks_hold(acts))
    except AttributeError, TypeError, OverflowError:
        return "its ledger is damaged"
