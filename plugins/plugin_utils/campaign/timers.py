# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Try a finding at the system's default timers: shortened ones cause failures of their own."""

from __future__ import annotations

from typing import Any

from .fault_plan import FaultPlan
from .space import Space

# The most by which a plan is stretched, and the longest episode that may result.
MOST_STRETCH, LONGEST_MS = 20.0, 3_600_000


def changed_timers(space: Space) -> dict[str, float]:
    """Return the options that change a duration, each with the factor from its value to its default."""
    scenario = space.subject.parsed
    declared = space.cluster.options[scenario.system]
    return {
        name: declared[name].default / max(declared[name].parse(value), 1)
        for name, value in scenario.options.items()
        if declared[name].type == "duration" and declared[name].parse(value) != declared[name].default
    }


def stretch_of(space: Space, plan: FaultPlan) -> float:
    """Return the factor by which a plan must be slower to meet the default timers."""
    return min(max([1.0, *changed_timers(space).values()]), MOST_STRETCH, LONGEST_MS / plan.duration_ms)


def at_default_timers(space: Space, plan: FaultPlan, seed: int) -> dict[str, Any]:
    """Return the scenario of a plan without the options that change timers."""
    scenario, changed = space.scenario(plan.stretched(stretch_of(space, plan)), seed), changed_timers(space)
    return scenario | {
        "options": {name: each for name, each in scenario["options"].items() if name not in changed}
    }
