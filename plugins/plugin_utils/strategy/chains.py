# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What came before an episode since the last reset, and the plans that replay that. Pure."""

from __future__ import annotations

import random

from .fault_plan import FaultPlan, joined
from .first_start import risks_first_start, without_sync
from .fitting import fits
from .loads import within_bytes
from .space import Space
from .trial import Episode

MAX_EPISODES = 20
REPLAYED = (2, 4, 8)
"""So many of the last plans of a chain are replayed, if the last one alone does not fail."""
GAP_MS = 1000
"""The time between two replayed plans: about as long as a lab takes between two episodes."""
OPEN_CHAINS = 256
"""So many of the latest episodes may still be followed by another."""


def may_be_chained(space: Space, episode: Episode) -> bool:
    """Return whether an episode can do without a reset before and after it."""
    if not (episode.trial.searches and space.system in space.cluster.chaining):
        return False
    tests_first_start = episode.trial.purpose == "single" and risks_first_start(episode.plan, space)
    return not (tests_first_start or episode.options.needs_reset)


def draw_length(space: Space, episode: Episode) -> int:
    """Return the most episodes of a search's chain that starts with this one; 1 if it needs resets."""
    return random.Random(episode.seed).randint(2, MAX_EPISODES) if may_be_chained(space, episode) else 1


class Chains:
    """The chains that may go on, by the number of their last episode."""

    def __init__(self) -> None:
        self._open: dict[int, list[Episode]] = {}

    def record(self, episode: Episode) -> None:
        """Add an episode to the chain that it follows, or start a new chain with it."""
        earlier = self._open.pop(episode.follows, [])
        self._open[episode.number] = [*earlier, episode]
        if len(self._open) > OPEN_CHAINS:
            oldest = next(iter(self._open))
            del self._open[oldest]

    def ending_with(self, episode: Episode) -> list[Episode]:
        """Return the chain of the episode that was just recorded."""
        return self._open[episode.number]


def replays(chain: list[Episode], space: Space) -> dict[FaultPlan, int]:
    """Return the plans that replay the end of a chain, and their numbers of episodes; shortest first."""
    plans = [episode.plan for episode in chain]
    if space.system in space.cluster.with_recovery_step:
        # That step runs only after the last fault of a plan, so nothing can follow an outage.
        outages = [place for place, plan in enumerate(plans[:-1], 1) if space.is_outage(plan)]
        plans = plans[max(outages, default=0) :]
    counts = sorted({min(count, len(plans)) for count in REPLAYED} - {1})
    joined_plans = {_replay(plans[-count:], space): count for count in counts}
    return {plan: count for plan, count in joined_plans.items() if fits(plan, space)}


def _replay(plans: list[FaultPlan], space: Space) -> FaultPlan:
    """Join plans under the last one's workload. A drawn shape of load stays only if it suits all of them."""
    plan = joined(plans, GAP_MS)
    if risks_first_start(plans[0], space):  # the sync of a later plan would now come before this one
        plan = without_sync(plan, space)
    rates_differ = len({part.load.rate for part in plans}) > 1
    if plan.load.users or (plan.load.rate and rates_differ):
        plan = plan._replace(load=plan.load._replace(users=0, rate=0, keys=0, operations_per_key=0))
    return within_bytes(plan, space.subject)
