# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a search must have tried before it can pass, and what it never draws. Pure."""

from __future__ import annotations

import math
from collections.abc import Iterator

from ...module_utils.fault import fault_class, fault_kinds
from ..scenario.search import fault_names
from .choices import is_of_calls, unswept, why_no_calls
from .drawable import CALLS, SWEEP, not_drawn_sentence
from .redeploying import redeploys, rehearses
from .space import Space

MIN_EPISODES = 20
"""The judged episodes that a pass needs by default."""
MOST_MIN_EPISODES = 10**6
"""The most that a user can ask for instead."""
FREE_EPISODES = 10
"""After so many episodes, a search draws the variants that it has not tried."""
MOST_ATTEMPTS = 8
"""It gives up on a variant that was not proved in so many episodes."""
# The factor on the estimated time until a search has its minimum.
MARGIN = 1.25


def variants_needed(min_episodes: int, variants: int) -> int:
    """Return how many variants a pass needs: all, or one for each episode of a lowered minimum."""
    return variants if min_episodes >= MIN_EPISODES else min(variants, min_episodes)


def minutes_needed(spent_s: float, episode_s: float, episodes: float) -> int:
    """Return the budget that lasts for so many further episodes."""
    return math.ceil((spent_s + MARGIN * episode_s * episodes) / 60)


def not_drawn(space: Space) -> str:
    """Return a sentence with every variant and fault type that a search does not draw, and why."""
    return not_drawn_sentence([*space.left_out.items(), *_not_chosen(space)])


def _not_chosen(space: Space) -> Iterator[tuple[str, str]]:
    if reason := unswept(space.subject.search, space.profile):
        yield SWEEP, reason
    for name, action in space.cluster.actions.get(space.system, {}).items():
        if "playbook" in action and not (action.get("in_grid") and space.grid_faults):
            yield name, "a playbook; give its name to `testbed run`"
    for kind in fault_kinds():
        variants = fault_class(kind).variants_for(space.cluster, space.system)
        chosen = (
            choice
            for choice in space.choices.values()
            if not (redeploys(choice.variant) or rehearses(choice.variant))
        )
        if any(map(is_of_calls, fault_class(kind).cells)):
            if reason := why_no_calls(space.subject.search, space.profile):
                yield CALLS, reason
        elif not variants and all(choice.type != kind for choice in chosen):
            own = "drawn only with your own parameters in search.faults"
            yield kind, "system.yml declares none" if kind in fault_names() else own
        for variant in variants:
            if variant.in_sweep or variant.name in space.choices or variant.name in space.left_out:
                continue
            if space.subject.search.faults:
                yield variant.name, "not in search.faults"
            elif variant.chance:
                yield variant.name, f"a default only for the provider {' or '.join(variant.providers)}"
            else:
                yield variant.name, "no default, as a correct system may not survive it; see search.faults"
