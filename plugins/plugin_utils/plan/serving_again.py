# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Plan the promise that a single point of failure serves again in time. Pure."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ...module_utils.fault import fault_class
from ..records.plan_criteria import LONGEST_OUTAGE, UNSTATED_LIMIT_S
from ..records.plan_site import CALM_S
from ..scenario.scenario import Scenario


def with_time_to_serve(
    scenario: Scenario, faults: Sequence[Mapping[str, Any]], single_points: Mapping[str, float]
) -> Scenario:
    """Lengthen the default `recovery_wait`, so that it does not end before a single point must be back."""
    if "recovery_wait" in scenario.model_fields_set:
        return scenario
    left_s = [
        fault["end_s"] + single_points[node] - scenario.duration
        for fault in faults
        for node in fault["targets"]
        if node in single_points
    ]
    return scenario.model_copy(update={"recovery_wait": max([scenario.recovery_wait, *left_s])})


def planned_serving_again(plan: Mapping[str, Any], single_points: Mapping[str, float]) -> dict[str, Any]:
    """Return the promise about the fault of a plan that ends last; empty if it cannot be judged.

    A plan that limits the outage itself expects another host to take over.
    """
    last = max(plan["faults"], key=lambda fault: fault["end_s"], default=None)
    if last is None or not (last["nodes"] or last.get("power")) or "site" not in plan:
        return {}
    times_s = {node: single_points[node] for node in last["targets"] if node in single_points}
    if not times_s and len(last.get("power", ())) > 1:  # as in a cold start, no host is left to take over
        times_s = dict.fromkeys(last["targets"], UNSTATED_LIMIT_S)
    limits_whole_run = any(one["name"] == LONGEST_OUTAGE and "faults" not in one for one in plan["criteria"])
    if not times_s or limits_whole_run:
        return {}
    within_s = max(times_s.values())
    is_aimed_later = "where" in last or "when" in last or "until" in last
    may_stay_down = fault_class(last["type"]).damage_may_last(last["params"])
    if is_aimed_later or may_stay_down or plan["duration_s"] < last["end_s"] + within_s + CALM_S:
        return {}
    return {"fault": last["id"], "nodes": list(times_s), "within_s": within_s}
