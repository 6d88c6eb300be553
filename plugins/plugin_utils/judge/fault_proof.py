# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find what is missing from the proof of a fault on a node: its start, duration, effect or end."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise

from ..inputs.printable import printable
from ..records.ledger_entry import Entry, joined, number, total
from .fault_timing import start_of
from .node_acts import ACT_S, EDGE_S, NodeActs

GAP_S = 4.0
"""The longest time in seconds without evidence, or without a newly blocked packet, that is accepted."""

RAMP_S = 5.0
"""Seconds that a level (memory, tasks, a disk) may take to be reached."""
HELD_SHARE = 0.5
"""The minimum share of the checks that must observe a level once it was reached."""
SEEN_SHARE = 0.5
"""The minimum share of a short fault's planned length for which it must be known to be active."""


def lacks_of(node: NodeActs) -> list[str]:
    """Return everything that is missing from the proof of this fault on this node."""
    if not node.entries:
        return ["its ledger has no entry for the fault"]
    check = node.first("check") or {}
    if check.get("able") is False:
        return [f"it could not apply the fault: {joined(check.get('reasons'))}"]
    error = node.first("error")
    lacks = [f"it failed with an error: {error.get('message')}"] if error else []
    return lacks + _lacks_begin(node) + lacks_hold(node) + _lacks_end(node) or _lacks_length(node)


def _lacks_begin(node: NodeActs) -> list[str]:
    felt_s, start = node.felt_s("apply"), start_of(node)
    if node.feels and felt_s is None:
        return ["the start was not observed"]
    if node.may_be_late and node.seen_for_s() >= SEEN_SHARE * node.for_s:
        return []
    if start and start.earliest_s - node.start_s > ACT_S:  # also if the kernel got its rules too late
        return [f"it started {start.earliest_s - node.start_s:.2f} s late"]
    if not node.feels or felt_s is None:
        return []
    apply = node.first("apply") or {}
    if apply.get("resolution_ms", 0.0) is None:  # active at the first check: it may have started before
        return []
    unsure_s = number(apply.get("resolution_ms"), 0.0) / 1000.0
    late_s = felt_s - unsure_s - node.start_s
    return [f"it started {late_s:.2f} s late"] if late_s > (EDGE_S if node.by_itself else ACT_S) else []


def _lacks_length(node: NodeActs) -> list[str]:
    """Check that the tolerances for the start and the end have left enough of a short fault."""
    is_short = (node.first("check") or {}).get("short") is True
    if not is_short or not node.feels or node.cut_as_planned or node.first("until"):
        return []
    seen_s = node.seen_for_s()
    if seen_s >= SEEN_SHARE * node.for_s:
        return []
    return [f"it was observed for only {seen_s:.3f} s of the planned {node.for_s:g} s"]


def _lacks_end(node: NodeActs) -> list[str]:
    lacks = []
    felt_s, gone = node.felt_s("revert"), node.first("gone")
    interrupted, reverted = node.first("interrupted"), node.first("reverted")
    if interrupted is not None and not node.cut_as_planned:
        return ["a reboot of the node ended it early"]
    # A reboot ends the agent as well, so a revert after it is expected.
    if reverted is not None and (
        interrupted is None or number(reverted.get("t_s"), 0.0) < node.end_s - EDGE_S
    ):
        return ["its agent died, and its systemd unit reverted the fault"]
    if interrupted is not None:
        traces = interrupted.get("traces")
        return [f"traces are left: {joined(traces)}"] if traces else []
    if felt_s is None:
        lacks += ["the end was not observed"] if node.feels else []
    elif felt_s < node.end_s - EDGE_S:
        lacks.append(f"it ended at {felt_s:.2f} s, before the planned {node.end_s:g} s")
    if gone is None:
        lacks.append("there is no evidence that the fault ended")
    elif gone.get("traces"):
        lacks.append(f"traces are left: {joined(gone['traces'])}")
    elif gone.get("probe_passed") is False and not node.excused(number(gone.get("t_s"), node.end_s)):
        lacks.append("no probe passed after the removal")
    return lacks


def lacks_hold(node: NodeActs) -> list[str]:
    """Return what is missing in the evidence that a fault held on a node."""
    if _has_rebooted(node):
        return []
    held = node.held()
    if not held:
        return ["no evidence was recorded while the fault was active"]
    lacks = []
    absent = next((entry for entry in held if entry.get("present") is not True), None)
    if absent is not None:
        why = f" ({absent['reason']})" if absent.get("reason") else ""
        lacks.append(f"it was not in place at {number(absent.get('t_s'), 0.0):.1f} s{why}")
    if gap := _gap(node, [number(entry.get("t_s"), 0.0) for entry in held]):
        lacks.append(f"there is no evidence from {gap[0]:.1f} s to {gap[1]:.1f} s")
    if node.only_receives:
        return lacks
    return lacks + (_lacks_blocked if node.blocked else _lacks_effect)(node, held)


def _has_rebooted(node: NodeActs) -> bool:
    """Return whether a node went down in time for a reboot, and came back with another boot id.

    That needs no evidence in between: a login to a host that is down can hang for longer than `GAP_S`.
    """
    start = start_of(node)
    record = node.first("record") or {}
    if (node.first("check") or {}).get("action") != "reboot" or start is None:
        return False
    before = record.get("boot_id_before")
    after = record.get("boot_id_after")
    return bool(before and after) and before != after and start.latest_s <= node.end_s


def _lacks_effect(node: NodeActs, held: Sequence[Entry]) -> list[str]:
    """Return what is missing from the evidence of the effect, by its `evidence_kind` (see fault.py)."""
    seen = [entry for entry in held if entry.get("effective") is True]
    kind = (node.first("check") or {}).get("evidence_kind")
    if not seen and (missed := held[-1].get("missed")):
        return [] if node.may_miss else [printable(missed)]
    if not seen:
        return [printable(held[-1].get("reason") or "its effect was not observed")]
    if kind == "sum" and held[-1] is not seen[-1]:  # the last one covers the longest time
        return [f"its effect differed from the plan, measured up to {number(held[-1].get('t_s'), 0.0):.1f} s"]
    if kind == "level":
        from_s = min(number(seen[0].get("t_s"), 0.0), node.start_s + RAMP_S)
        counted = [entry for entry in held if number(entry.get("t_s"), 0.0) >= from_s]
        if len(seen) < HELD_SHARE * len(counted):
            return [
                f"its effect was observed in only {len(seen)} of {len(counted)} checks from {from_s:.1f} s on"
            ]
    return []


def _lacks_blocked(node: NodeActs, held: Sequence[Entry]) -> list[str]:
    lacks = []
    first = (node.first("apply") or {}).get("probes") or {}
    passed = _growth(held, "passed", total(first.get("passed")))
    if passed is not None:
        lacks.append(f"a probe passed to a blocked peer by {passed:.1f} s")
    counts = [(number(entry.get("t_s"), 0.0), _blocked_so_far(entry)) for entry in held]
    grew_s = [
        time_s
        for (before_s, before), (time_s, after) in pairwise([(node.start_s, 0.0), *counts])
        if after and (after != before or _off_s(node, before_s, time_s))  # a boot resets the counters
    ]
    if not grew_s:
        lacks.append("it blocked no packet and no probe")
    elif gap := _gap(node, grew_s):
        lacks.append(f"it blocked no packet and no probe from {gap[0]:.1f} s to {gap[1]:.1f} s")
    return lacks


def _growth(held: Sequence[Entry], name: str, seen: float) -> float | None:
    """Return when a probe counter first grew beyond ``seen``, its count when the fault started."""
    for entry in held:
        count = total((entry.get("probes") or {}).get(name))
        if count > seen:
            return number(entry.get("t_s"), 0.0)
        seen = count
    return None


def _blocked_so_far(entry: Entry) -> float:
    return total(entry.get("packets")) + total((entry.get("probes") or {}).get("blocked"))


def _gap(node: NodeActs, times_s: Sequence[float]) -> tuple[float, float] | None:
    """Return the first part of the planned window longer than GAP_S that contains none of these times."""
    # a slow action, such as a management controller's, can be observed only after it is done
    marks = [max(node.start_s, node.felt_s("apply") or node.start_s), *times_s, node.end_s]
    return next(((a, b) for a, b in pairwise(marks) if b - a - _off_s(node, a, b) > GAP_S), None)


def _off_s(node: NodeActs, from_s: float, to_s: float) -> float:
    return sum(max(0.0, min(to_s, back_s) - max(from_s, cut_s)) for cut_s, back_s in node.off)
