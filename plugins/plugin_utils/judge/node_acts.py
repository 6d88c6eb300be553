# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What one fault did on one node, from the ledger: when it started, was active and ended.

Times are seconds since the start instant unless a name says otherwise.
"""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

from ..records.ledger_entry import LEDGER_KEYS, Entry, number, since, total

EDGE_S = 0.1
"""Seconds of tolerance at each end of the planned window, in which packets may pass or be blocked."""
ACT_S = 1.0
"""Seconds by which a fault may be late if the agent starts and ends it, not the kernel."""


@dataclass(frozen=True, slots=True)
class NodeActs:
    """The ledger's entries for one fault on one node; ``blocked`` are the peers it must not reach.

    ``asked`` are the nodes that the probe after the removal involves, ``others`` the times at which other
    faults silenced them. ``cut_as_planned`` means that another fault of the plan ended this one by a reboot.
    """

    node: str
    start_s: float
    end_s: float
    blocked: tuple[str, ...]
    entries: tuple[Entry, ...]
    start_wall_ns: int | None = None
    asked: frozenset[str] = frozenset()
    others: tuple[tuple[float, float], ...] = ()
    cut_as_planned: bool = False
    only_receives: bool = False
    """Whether it is the receiving side of a one-way cut: the sender drops the packets before they arrive."""
    for_s: float = 0.0
    """The planned length."""
    lasts_until_reverted: bool = False
    off: tuple[tuple[float, float], ...] = ()
    """When a planned boot kept the node from recording evidence of a fault that the boot then restored."""
    may_miss: bool = False
    """Whether another fault can explain that the system refused this one."""
    may_be_late: bool = False
    """Whether a late start is accepted, as long as enough of the fault is left."""

    def excused(self, at_s: float) -> bool:
        """Whether another fault explains why no probe passed between the end of this one and ``at_s``."""
        return any(from_s <= at_s and self.end_s < to_s for from_s, to_s in self.others)

    def held_s(self) -> tuple[float, float] | None:
        """Return when the fault was active on the node according to the ledger; None if it never was."""
        if self.idle is not None or (self.first("apply") is None and self.first("load") is None):
            return None
        from_s, gone = self.felt_s("apply"), self.first("gone") or {}
        # Until its own probe passed, else only until its end: two failed probes must not excuse each other.
        to_s = number(gone.get("t_s"), self.end_s) if gone.get("probe_passed") is True else self._ended_s()
        return (self.start_s if from_s is None else from_s), to_s

    def _ended_s(self) -> float:
        ends = (self.first(event) for event in ("revert", "reverted", "interrupted", "gone"))
        last = next((entry for entry in ends if entry is not None), self.entries[-1])
        return number(last.get("t_s"), self.end_s)

    @property
    def idle(self) -> str | None:
        """Why this node took no part, because of its system's state; None if it did."""
        entry = self.first("idle")
        return None if entry is None else str(entry.get("reason"))

    @property
    def by_itself(self) -> bool:
        """Whether the kernel starts and ends the fault, not the agent."""
        return (self.first("check") or {}).get("lapses") is True

    @property
    def feels(self) -> bool:
        """Whether the node can observe when the fault starts and ends."""
        return not self.by_itself or (self.first("check") or {}).get("feels") is True

    def felt_s(self, event: str) -> float | None:
        """Return when the node observed the start ("apply") or the end ("revert") of the fault."""
        entry = self.first(event)
        if entry is None:
            return None
        if self.start_wall_ns is None or not isinstance(entry.get("felt_ns"), (int, float)):
            return number(entry.get("t_s"), self.start_s if event == "apply" else self.end_s)
        return since(int(entry["felt_ns"]), self.start_wall_ns)

    def first(self, event: str) -> Entry | None:
        """Return the first ledger entry with this event."""
        return next((entry for entry in self.entries if entry.get("event") == event), None)

    def held(self) -> list[Entry]:
        """Return the evidence from within the planned window, without its edges, or else the final counts."""
        low_s = self.start_s + EDGE_S
        high_s = self.end_s - EDGE_S if self.by_itself else self.end_s + ACT_S
        entries = (entry for entry in self.entries if entry.get("event") == "evidence")
        within = [entry for entry in entries if low_s <= number(entry.get("t_s"), -1.0) <= high_s]
        return within or self._final_counts()

    def _final_counts(self) -> list[Entry]:
        """Return what the kernel had counted by the end, if it was in place from the start."""
        check, load, record = (self.first(event) or {} for event in ("check", "load", "record"))
        in_time = number(load.get("t_s"), math.inf) <= self.start_s + EDGE_S
        counted = check.get("evidence_kind") == "count" and self.by_itself
        return [{**record, "t_s": self.end_s}] if record and counted and in_time else []

    def seen_for_s(self) -> float:
        """Return for how long the node knows that the fault was active."""
        from_s, to_s = self.felt_s("apply"), self.felt_s("revert")
        unsure_ms = number((self.first("revert") or {}).get("resolution_ms"), math.inf)
        if from_s is None or to_s is None:
            return 0.0
        expiry_s = math.inf if self.lasts_until_reverted else self.end_s
        return max(0.0, min(to_s - unsure_ms / 1000.0, expiry_s) - max(from_s, self.start_s))

    def tally(self) -> dict[str, Any]:
        """Return the node's packet and probe counts: the agent's totals, or else its last evidence."""
        entry = self.first("record") or next(
            (entry for entry in reversed(self.entries) if entry.get("event") == "evidence"), {}
        )
        probes = entry.get("probes") or {}
        names = ("sent", "blocked", "passed", "open_sent", "open_passed")
        shared = ("packets", "probes", "present", "effective", *LEDGER_KEYS)
        return (
            {"packets": int(total(entry.get("packets")))}
            | {f"probes_{name}": int(total(probes.get(name))) for name in names}
            | {"figures": {key: value for key, value in entry.items() if key not in shared}}
        )
