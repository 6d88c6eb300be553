# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide from the generators' progress whether to end a run early. All functions are pure."""

from __future__ import annotations

import itertools
from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils.agent.ledger import STOPPED_EARLY
from ..inputs.printable import printable
from ..records.ledger_entry import number
from ..records.plan import Plan
from ..records.plan_criteria import PlannedAbort

Sample = Mapping[str, Any]
"""What `combined` returns: totals of all generators at one time."""

UNITS = {"error_rate": "", "throughput": " operations/s", "unhealthy_nodes": " nodes"}


def combined(generators: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Add up the generators' progress (`progress.*.json`); `t_s` is the earliest of their times."""
    totals: dict[str, Any] = {
        name: sum(part[name] for part in generators)
        for name in ("sent", "answered", "dropped", "in_flight", "ops_per_s")
    }
    nodes: dict[str, dict[str, int]] = {}
    for part in generators:
        for node, counts in part.get("nodes", {}).items():
            sums = nodes.setdefault(node, {"asked": 0, "answered": 0})
            for name in sums:
                sums[name] += counts[name]
    totals["unanswered"] = totals["sent"] + totals["dropped"] - totals["in_flight"] - totals["answered"]
    phases = {part["phase"] for part in generators}
    return {
        **totals,
        "t_s": min((part["t_s"] for part in generators), default=0.0),
        "phase": phases.pop() if len(phases) == 1 else "main",
        "nodes": nodes,
    }


def ended_early(plan: Plan, run: Mapping[str, Any], ledger: Sequence[Mapping[str, Any]]) -> str | None:
    """Return why a run ended early, None if it did not; `run` is run.json.

    If the user interrupts twice, the nodes complete the whole plan: such a run did not end early.
    """
    stopped = run.get("stopped") or {}
    ended = {entry.get("node") for entry in ledger if entry.get("event") == "end"}
    cut_short = {entry.get("node") for entry in ledger if entry.get("message") == STOPPED_EARLY}
    went_on = stopped.get("by") == "user" and set(plan.hosts) <= ended - cut_short
    return None if went_on else stopped.get("reason") or _locked(ledger)


def _locked(ledger: Sequence[Mapping[str, Any]]) -> str | None:
    """Return that an operator's lock ended the run, if it did."""
    for entry in ledger:
        if entry.get("message") == STOPPED_EARLY and isinstance(lock := entry.get("lock"), Mapping):
            by, reason = (printable(lock.get(key) or "unknown", 100) for key in ("by", "reason"))
            after = f"after {number(entry.get('t_s'), 0.0):.0f} s"
            return f"The run was ended by lock.yml {after}: {by} locked the hosts ({reason})."
    return None


def abort_reason(conditions: Sequence[PlannedAbort], samples: Sequence[Sample]) -> str | None:
    """Describe the first condition that has held for its whole `for_s`; None if there is none.

    `samples` are from the load's main phase, usually one per second, the oldest first.
    """
    for condition in conditions:
        value = beyond(condition, window(samples, condition.for_s))
        if value is not None:
            return _sentence(condition, value)
    return None


def window(samples: Sequence[Sample], for_s: float) -> Sequence[Sample]:
    """Return the samples of the last `for_s` seconds; none if they do not reach back that far."""
    if not samples:
        return []
    since_s = samples[-1]["t_s"] - for_s
    first = max((i for i, sample in enumerate(samples) if sample["t_s"] <= since_s + 0.1), default=None)
    return [] if first is None else samples[first:]


def beyond(condition: PlannedAbort, samples: Sequence[Sample]) -> float | None:
    """Return the measure over the whole window if each of its steps is beyond the limit, else None.

    Steps in which no operation ended are ignored for the error rate. A node is unhealthy if it received
    requests in the window and answered none.
    """
    if len(samples) < 2:
        return None
    measure, whole = condition.measure, (samples[0], samples[-1])
    steps = [whole] if measure == "unhealthy_nodes" else list(itertools.pairwise(samples))
    values = [value for step in steps if (value := MEASURES[measure](*step)) is not None]
    if values and all(_is_beyond(condition, value) for value in values):
        return MEASURES[measure](*whole)
    return None


def silent_nodes(before: Sample, after: Sample) -> list[str]:
    """Return the nodes that received requests between two samples and answered none."""
    silent = []
    for node, counts in after["nodes"].items():
        earlier = before["nodes"].get(node, {})
        was_asked = counts["asked"] > earlier.get("asked", 0)
        if was_asked and counts["answered"] == earlier.get("answered", 0):
            silent.append(node)
    return silent


def error_rate(before: Sample, after: Sample) -> float | None:
    """Share of the operations ended between two samples that got no answer; None if none ended."""
    unanswered = after["unanswered"] - before["unanswered"]
    ended = unanswered + after["answered"] - before["answered"]
    return max(unanswered, 0) / ended if ended > 0 else None


def throughput(before: Sample, after: Sample) -> float | None:
    """Operations answered per second between two samples."""
    elapsed_s = after["t_s"] - before["t_s"]
    return (after["answered"] - before["answered"]) / elapsed_s if elapsed_s > 0 else None


def unhealthy_nodes(before: Sample, after: Sample) -> float | None:
    """Number of nodes that received requests between two samples and answered none."""
    return float(len(silent_nodes(before, after)))


MEASURES = {"error_rate": error_rate, "throughput": throughput, "unhealthy_nodes": unhealthy_nodes}


def _is_beyond(condition: PlannedAbort, value: float) -> bool:
    return (condition.above is not None and value > condition.above) or (
        condition.below is not None and value < condition.below
    )


def _sentence(condition: PlannedAbort, value: float) -> str:
    return (
        f"{condition.measure} {condition.bound_words}{UNITS[condition.measure]} for {condition.for_s:g} s "
        f"(it was {round(value, 3):g})"
    )
