# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage for the findings of a campaign that another release began. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping

from ..fault_plan import FaultPlan
from ..findings.confirming import CONFIRMING_RUNS
from ..trial import Episode, Trial
from .stage import Slot


class InheritedFindings:
    """Takes over the findings of another release, whose episodes this release does not replay.

    A certified finding needs no more work, so the failures of its kind are only counted, whatever their
    cause. The plan of an unfinished finding runs again until it fails, which starts a new finding and adds
    to `seen_kinds`. It gets `CONFIRMING_RUNS` at most.
    """

    def __init__(self, certified: Collection[str], seen_kinds: Collection[str]):
        self.seen_again = dict.fromkeys(certified, 0)
        """How often each certified kind of failure has occurred since."""
        self._seen_kinds = seen_kinds
        self._unfinished: Mapping[str, FaultPlan] = {}
        self._runs = Counter[Trial]()

    def retry(self, unfinished: Mapping[str, FaultPlan]) -> None:
        """Begin again with the plans of the unfinished findings, which are given by kind."""
        self._unfinished = unfinished
        self._runs.clear()

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return a run of an unfinished finding that has not shown up again."""
        for kind, plan in self._unfinished.items():
            trial = Trial("retry", plan)
            is_open = kind not in self._seen_kinds and kind not in self.seen_again
            if is_open and self._runs[trial] + slot.running[trial] < CONFIRMING_RUNS:
                return slot.fill(trial)
        return None

    def record(self, episode: Episode) -> None:
        """Count a retry, and any failure of a certified kind."""
        if episode.trial.purpose == "retry":
            self._runs[episode.trial] += 1
        for kind in episode.outcome.failures:
            if kind in self.seen_again:
                self.seen_again[kind] += 1
