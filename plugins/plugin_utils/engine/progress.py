# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The progress of an active run in one line."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ..plan.fault_words import detail, state_words
from ..records.plan import Plan
from ..records.plan_faults import PlannedFault


def progress_line(plan: Plan, now_s: float, sample: Mapping[str, Any] | None) -> str:
    """Return the time left, the active faults and the load; `sample` is the sum of all generators."""
    if now_s < 0:
        return when_words(plan, now_s)
    load = load_words([] if sample is None else [sample])
    errors = "" if sample is None else f", {sample['unanswered']} failed or unanswered"
    return f"{when_words(plan, now_s)} | {active_faults(plan.faults, now_s)} | {load}{errors}"


def when_words(plan: Plan, now_s: float) -> str:
    """Return the elapsed and the remaining time, or the time until the start."""
    if now_s < 0:
        return f"starts in {-now_s:.0f} s on all nodes at once"
    if running := next((fault for fault in plan.controller_faults if now_s < fault.end_s), None):
        return f"{now_s:3.0f} s, until the {'playbook' if running.playbook else 'rehearsal'} ends"
    return f"{min(now_s, plan.duration_s):3.0f} s, {max(plan.duration_s - now_s, 0):.0f} s left"


def active_faults(faults: Iterable[PlannedFault], now_s: float) -> str:
    """Return the faults that are active or waiting for a state, each with its time left."""
    active = [
        f"{fault.id} ({detail(fault)}), {_how_long(fault, now_s)}"
        for fault in faults
        if fault.start_s <= now_s < fault.end_s
    ]
    return "; ".join(active) or "no fault"


def fault_words(fault: PlannedFault, now_s: float) -> str:
    """Return what an active fault does and its time left."""
    return f"{detail(fault)}, {_how_long(fault, now_s)}"


def end_words(plan: Plan, now_s: float) -> str:
    """Return when a run was stopped early."""
    if now_s > plan.duration_s:
        return f"after its {plan.duration_s:.0f} s, before the final read of every key"
    return f"after {now_s:.0f} s of {plan.duration_s:.0f} s" if now_s > 0 else "before it started"


def _how_long(fault: PlannedFault, now_s: float) -> str:
    """Return a fault's time left; if it waits for a state, only its nodes know whether it has started."""
    left = f"{fault.end_s - now_s:.0f} s more"
    if fault.is_of_controller:
        return f"{left} at most"
    if fault.when:
        state, waits_s = state_words(fault.when), fault.start_s + (fault.when.within_s or 0.0) - now_s
        if waits_s > 0:
            return f"waiting for {state} or already started, {waits_s:.0f} s more at most"
        return f"active on nodes that reached {state}, {left} at most"
    return f"until {state_words(fault.until)}, {left} at most" if fault.until else left


def load_words(samples: Sequence[Mapping[str, Any]]) -> str:
    """Return the load's rate in the newest sample."""
    if not samples:
        return "no load"
    sample = samples[-1]
    final = ", final read of every key" if sample["phase"] == "final" else ""
    return f"{sample['ops_per_s']:.0f} operations/s, {sample['sent']} sent{final}"
