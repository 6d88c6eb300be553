# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the episodes of a campaign add up to. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from itertools import combinations

from pydantic import BaseModel, model_validator

from ...module_utils.mistake import Mistake
from ..records.judgement import Doubt
from ..records.spelling import FILE_SPELLING
from .fault_plan import DrawnFault
from .limits import MOST, Amount, Count
from .outcome import REDEPLOYED, Outcome
from .promised_faults import judges_outage
from .series import pinned_hits
from .space import Space
from .trial import Episode


class Totals(BaseModel):
    """Counts of episodes; all but `episodes` and `busy` are of those that searched."""

    model_config = FILE_SPELLING

    episodes: Count = 0
    busy: Amount = 0.0
    searched: Count = 0
    passed: Count = 0
    accepted: Count = 0
    """The judged episodes whose failures all match `accepted_failures`."""
    faults: Count = 0
    """The proved faults of the judged episodes."""
    inconclusive: Counter[str] = Counter()
    inconclusive_reasons: dict[str, str] = {}
    """The first reason of each cause."""
    proved: Counter[str] = Counter()
    outages: Counter[str] = Counter()
    """By variant, the episodes in which `longest_outage` was judged."""
    pairs: Counter[str] = Counter()
    """The episodes in which faults of two variants were proved, by `a b`."""
    planted: Counter[str] = Counter()
    caught: Counter[str] = Counter()
    remarks: Counter[str] = Counter()
    remark_examples: dict[str, str] = {}
    """By topic, the episodes in which something was excused or not checked, and the first such sentence."""
    excuses: Counter[str] = Counter()
    """Those of the `remarks` that are about an excuse."""
    exits: Count = 0
    unreached: Count = 0
    """The episodes of the sweep that did not reach their points or calls; they do not count as searched."""
    continued: Count = 0
    """The passed episodes whose chain had an earlier one that passed."""
    workloads: Counter[str] = Counter()
    """The judged episodes of each workload, if the search varies them."""
    seen: Counter[str] = Counter()
    """The episodes that have seen each named check; 0 for one that is only known to exist."""
    services: Counter[str] = Counter()
    connections: Counter[str] = Counter()
    """For an application, the judged episodes with a fault on each service alone, and on each connection."""

    @property
    def chains(self) -> int:
        """The chains with an episode that passed; only these are independent of each other."""
        return self.passed - self.continued

    def count(self, chain: Sequence[Episode], space: Space, is_accepted: bool = False) -> None:
        """Add the last episode of a chain."""
        *earlier, episode = chain
        outcome = episode.outcome
        self.episodes += 1
        self.busy += outcome.machine.busy
        for name, is_seen in outcome.search.seen.items():
            self.seen[name] += 1 if is_seen else 0
        self._count_targets(episode, space)
        if REDEPLOYED in outcome.remarks:  # it costs time in any episode
            self.remarks[REDEPLOYED] += 1
            self.remark_examples.setdefault(REDEPLOYED, outcome.remarks[REDEPLOYED])
        # The cells of a shared run that has not passed run again, and count then.
        is_set_aside = episode.trial.purpose == "shared" and bool(outcome.failures or outcome.inconclusive)
        if is_set_aside or not episode.trial.searches:
            return
        if outcome.inconclusive == Doubt.UNREACHED and episode.trial.purpose in ("sweep", "call"):
            self.unreached += 1
            return
        self.searched += 1
        self.exits += outcome.search.exits
        if outcome.inconclusive:
            self.inconclusive[outcome.inconclusive] += 1
            self.inconclusive_reasons.setdefault(outcome.inconclusive, outcome.reason)
            return
        if not outcome.failures:
            self.passed += 1
            if any(not before.outcome.inconclusive for before in earlier):
                self.continued += 1
        elif is_accepted:
            self.accepted += 1
        self._count_judged(episode, space)

    def _count_judged(self, episode: Episode, space: Space) -> None:
        """Count what an episode that searched and was not inconclusive has covered."""
        outcome = episode.outcome
        if space.subject.draws_load:
            self.workloads[episode.plan.load.type or space.subject.workloads[0]] += 1
        self.remarks.update(topic for topic in outcome.remarks if topic != REDEPLOYED)
        self.excuses.update(outcome.excuses)
        self.remark_examples = outcome.remarks | self.remark_examples
        variants = sorted(
            fault.variant
            for fault in episode.plan.faults
            if not space.is_swept(fault) and not _was_refused(fault, outcome)
        )
        self.faults += len(variants) + sum(len(pinned_hits(fault)) for fault in episode.plan.faults)
        self.proved.update(set(variants))
        if judges_outage(episode.plan, space):
            self.outages.update(set(variants))
        drawn = [name for name in variants if name in space.variants]
        self.pairs.update({f"{one} {other}" for one, other in combinations(drawn, 2)})
        self.planted.update({detection.violation: detection.planted for detection in outcome.search.caught})
        self.caught.update({detection.violation: detection.caught for detection in outcome.search.caught})

    def _count_targets(self, episode: Episode, space: Space) -> None:
        """Count the services and connections that an episode has hit, and list the others with 0."""
        is_counted = (
            episode.trial.searches and episode.trial.purpose != "call" and not episode.outcome.inconclusive
        )
        faults = episode.plan.faults if is_counted else ()
        for is_pair, counts in ((False, self.services), (True, self.connections)):
            hit = {
                space.services.name(fault.nodes)
                for fault in faults
                if space.choices[fault.variant].variant.is_pair == is_pair
            }
            for name in space.services.targets(is_pair):
                counts[name] += 1 if name in hit else 0

    @model_validator(mode="after")
    def _sound(self) -> Totals:
        for name, counts in self:
            if isinstance(counts, Counter) and not all(0 <= count <= MOST for count in counts.values()):
                raise Mistake(name, given="a count out of range", allowed=f"from 0 to {MOST}")
        if not self.passed + self.accepted + self.inconclusive.total() <= self.searched <= self.episodes:
            raise Mistake(
                "searched", given=str(self.searched), allowed="from passed and inconclusive to episodes"
            )
        if self.continued >= max(self.passed, 1):
            raise Mistake("continued", given=str(self.continued), allowed="fewer than passed")
        if self.busy > self.episodes:
            raise Mistake("busy", given=str(self.busy), allowed="at most episodes")
        if set(self.inconclusive) - set(self.inconclusive_reasons):
            raise Mistake(
                "inconclusive_reasons", given="too few", allowed="one for each cause in inconclusive"
            )
        if 0 in self.planted.values() or self.caught - self.planted:
            raise Mistake("planted", given="0, or fewer than were caught", allowed="more")
        return self

    def __add__(self, other: Totals) -> Totals:
        texts = {
            name: getattr(other, name) | getattr(self, name)
            for name in ("inconclusive_reasons", "remark_examples")
        }
        sums = {name: value + getattr(other, name) for name, value in self if name not in texts}
        for name in ("seen", "services", "connections"):  # a sum of counters drops their zeros
            sums[name].update(dict.fromkeys([*getattr(self, name), *getattr(other, name)], 0))
        return Totals.model_construct(**sums, **texts)


def _was_refused(fault: DrawnFault, outcome: Outcome) -> bool:
    """Return whether the system refused a fault, or its turn on one node, whose id has a suffix."""
    return any(
        refused == fault.id or refused.startswith(f"{fault.id}-") for refused in outcome.search.refused
    )
