# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The stage that repeats failures which a starved machine may have caused or hidden. Pure."""

from __future__ import annotations

from collections.abc import Collection

from ...records.judgement import NO_ANSWER, SERVER_DOWN
from ...records.run_options import RunOptions
from ..fault_plan import FaultPlan
from ..plan_words import plan_words
from ..set_aside import Suspect
from ..space import Space
from ..trial import Episode, Trial
from .stage import Slot

MAX_INCONCLUSIVE_REPEATS = 2


class Suspects:
    """Repeats the plan of an excused failure before anything else and alone, until one run is judged.

    If that run fails, its kind joins `seen_kinds` and becomes a finding. Otherwise the failure stays listed.
    Each kind has one suspect at a time, so a machine that stays starved costs only a few runs. The grid
    repeats its own cells.
    """

    def __init__(self, space: Space, seen_kinds: Collection[str]):
        self._space = space
        self._seen_kinds = seen_kinds
        self._by_kind: dict[str, tuple[FaultPlan, Suspect]] = {}

    @property
    def listed(self) -> list[Suspect]:
        """The excused failures of the kinds that have no finding."""
        known = set(self._seen_kinds)
        if SERVER_DOWN in known:  # a server that stays down gives no answers either
            known.add(NO_ANSWER)
        return [suspect for _plan, suspect in self._by_kind.values() if suspect.kind not in known]

    def next_episode(self, slot: Slot) -> Episode | None:
        """Return a repeat of a suspect that no run has decided."""
        for suspect in self.listed:
            trial = Trial("repeat", self._by_kind[suspect.kind][0])
            if (
                not suspect.passed
                and suspect.inconclusive < MAX_INCONCLUSIVE_REPEATS
                and not slot.running[trial]
            ):
                return slot.fill(trial, RunOptions(runs_alone=True))
        return None

    def record(self, episode: Episode) -> None:
        """Count a repeat, or note the excused failures of another episode."""
        if episode.trial.purpose == "repeat":
            self._count_repeat(episode)
        elif episode.trial.purpose not in ("cell", "recheck"):
            for kind, sentence in episode.outcome.suspected.items():
                if kind not in self._by_kind or self._by_kind[kind][1].passed:
                    suspect = Suspect(
                        kind=kind, sentence=sentence, plan=plan_words(episode.plan, self._space)
                    )
                    self._by_kind[kind] = (episode.plan, suspect)

    def _count_repeat(self, episode: Episode) -> None:
        outcome = episode.outcome
        for kind, (plan, suspect) in list(self._by_kind.items()):
            if plan != episode.trial.plan:
                continue
            if outcome.shows(kind):
                del self._by_kind[kind]
            elif outcome.inconclusive or kind in outcome.suspected:
                suspect.inconclusive += 1
            else:
                suspect.passed += 1
