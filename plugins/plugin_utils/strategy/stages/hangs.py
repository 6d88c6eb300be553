# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that keeps track of hangs. Pure."""

from __future__ import annotations

from ..fault_plan import FaultPlan
from ..hangs import Hang
from ..trial import Episode
from .stage import Slot


class Hangs:
    """Collects the episodes in which the system stopped answering.

    The lab itself waits a second time for a system that hangs, so an episode arrives here with its final
    outcome. If the system answered then, the hang is explained. If the second wait decided nothing, the hang
    stays open and prevents a pass.
    """

    def __init__(self) -> None:
        self.open: dict[FaultPlan, Hang] = {}
        """The plans that hung for a reason not yet known."""
        self.explained = 0

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return None: a hang needs no episode of its own."""
        return None

    def record(self, episode: Episode) -> None:
        """Note whether an episode hung."""
        outcome = episode.outcome
        if outcome.hung:
            self.open.setdefault(episode.plan, Hang.of(outcome))
        elif outcome.machine.was_asked_again and not outcome.failures:
            self.explained += 1
