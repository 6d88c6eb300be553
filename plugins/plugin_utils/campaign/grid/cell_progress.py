# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The episodes of one cell of the grid, and what they have shown. Pure."""

from __future__ import annotations

import zlib
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from ...records.judgement import OUTAGE
from ...records.run_options import RunOptions
from ...strategy.cell_id import CONFIRMING_FAILURES
from ...strategy.promised_faults import is_exempt
from ...strategy.space import Space
from ...strategy.trial import Episode, Trial
from .grid_results import CellState

MAX_INCONCLUSIVE_RUNS = 3


class CellRun(NamedTuple):
    """A trial of a cell, and how its lab must run it."""

    trial: Trial
    options: RunOptions


@dataclass
class CellProgress:
    """The episodes of one cell: those that were `judged`, and those that were `inconclusive`.

    Cells follow each other without a reset, so a first failure may be due to an earlier cell. It is repeated
    from a reset until it has failed twice, or has passed. That is not needed if recorded settings explain it,
    and once is enough if the facts name the same cause again.
    """

    space: Space
    counts_only_fresh_runs: bool = False
    """Whether only the failures count that came straight after a reset."""
    judged: list[Episode] = field(default_factory=list)
    inconclusive: list[Episode] = field(default_factory=list)
    suspect: Episode | None = None
    """An inconclusive episode that would have failed, unless one was judged after it."""

    def record(self, episode: Episode) -> None:
        """Take one of the cell's episodes. An outage that began before its fault says nothing about it.

        Nor has a run passed whose unit was still stopping at the heal, as it was never really down.
        """
        outcome = episode.outcome
        was_down = outcome.site.began_in_outage
        own_failures = [kind for kind in outcome.failures if kind != OUTAGE or not was_down]
        if own_failures or not (outcome.inconclusive or was_down or outcome.site.slow_stop_s):
            self.judged.append(episode)
            self.suspect = None
            return
        self.inconclusive.append(episode)
        if outcome.has_only_unclear_answers:
            self.suspect = None
        elif outcome.suspected or was_too_long(episode, self.space):
            self.suspect = episode

    @property
    def has_run(self) -> bool:
        """Whether it has any episode."""
        return bool(self.judged or self.inconclusive)

    @property
    def failed(self) -> list[Episode]:
        """The episodes that have failed."""
        return [episode for episode in self.judged if episode.outcome.failures]

    @property
    def slow_stop_ms(self) -> int:
        """The longest stop that has outlasted its fault in any run; 0 if none has."""
        runs = (*self.judged, *self.inconclusive)
        return round(1000 * max((run.outcome.site.slow_stop_s for run in runs), default=0.0))

    @property
    def _unclear(self) -> Episode | None:
        """An episode whose answers may have been error pages. Only `contains` settles that, no repeat."""
        return next((run for run in self.inconclusive if run.outcome.has_only_unclear_answers), None)

    @property
    def _evidence(self) -> list[Episode]:
        """The episodes from the first failure on that show whether the failure is the cell's own."""
        if not self.failed:
            return []
        since_failure = self.judged[self.judged.index(self.failed[0]) :]
        return [episode for episode in since_failure if self.counts(episode)]

    def counts(self, episode: Episode) -> bool:
        """Return whether no earlier cell is suspected of an episode's result."""
        return not (self.counts_only_fresh_runs and episode.follows) or _is_due_to_settings(episode)

    @property
    def state(self) -> CellState:
        """What is known about the cell."""
        if not self.has_run:
            return CellState.NOT_TRIED
        if not self.failed:
            is_in_doubt = self.suspect or self._unclear
            return CellState.PASSED if self.judged and not is_in_doubt else CellState.INCONCLUSIVE
        is_certain = (
            self.fresh_failures >= CONFIRMING_FAILURES
            or any(map(_is_due_to_settings, self.failed))
            or all(has_recurred_after_reset(self.failed, kind) for kind in self.failed[0].outcome.failures)
        )
        return CellState.FAILED if is_certain else CellState.FAILED_ONCE

    @property
    def fresh_failures(self) -> int:
        """How many of its failures cannot be due to an earlier cell."""
        return sum(bool(episode.outcome.failures) for episode in self._evidence)

    @property
    def has_passed_since(self) -> bool:
        """Whether a repeat of its failure has passed."""
        return any(not episode.outcome.failures for episode in self._evidence)

    @property
    def unconfirmed(self) -> Episode | None:
        """The failure that has to be repeated, if there is one."""
        is_unconfirmed = self.state == CellState.FAILED_ONCE and not self.has_passed_since
        return self.failed[0] if is_unconfirmed else None

    @property
    def has_tries_left(self) -> bool:
        """Whether few enough of its episodes were inconclusive, and a further one could decide anything."""
        if self._unclear and not (self.failed or self.suspect):
            return False
        return len(self.inconclusive) < MAX_INCONCLUSIVE_RUNS

    @property
    def is_open(self) -> bool:
        """Whether the cell needs its first answer, or the repeat of a failure."""
        return (not self.judged or self.unconfirmed is not None) and self.has_tries_left

    @property
    def shown(self) -> Episode | None:
        """The episode that the grid links to: the worst one, and of equal ones the latest."""
        if not self.failed and (self.suspect or self._unclear or not self.judged):
            return self.suspect or self._unclear or next(iter(self.inconclusive), None)
        return max(reversed(self.failed or self.judged), key=severity)


def named_cause(run: Episode, kind: str) -> str:
    """Return the cause of a failure; empty if the facts name none."""
    diagnosis = run.outcome.explanations.diagnoses.get(kind)
    return diagnosis.finding_cause if diagnosis else ""


def has_recurred_after_reset(failed: Sequence[Episode], kind: str) -> bool:
    """Return whether the cause of a first failure has come back after a reset, so no earlier cell has it."""
    cause = named_cause(failed[0], kind)
    return bool(cause) and any(not run.follows and named_cause(run, kind) == cause for run in failed[1:])


def _is_due_to_settings(episode: Episode) -> bool:
    outcome = episode.outcome
    return bool(outcome.failures) and all(map(outcome.is_due_to_setting, outcome.failures))


def was_too_long(episode: Episode, space: Space) -> bool:
    """Return whether an episode had a longer outage than is promised, whatever its verdict."""
    if any(is_exempt(fault, space) for fault in episode.plan.faults):
        return False
    cost = episode.outcome.site.cost
    return bool(space.promise and cost and 1000 * cost.longest_s > space.promise.allowed_ms)


def severity(episode: Episode) -> tuple[bool, float]:
    """Rank a run after a reset above one in a chain, if both failed; and then the longer outage."""
    cost = episode.outcome.site.cost
    is_confirmed = bool(episode.outcome.failures) and not episode.follows
    return is_confirmed, cost.longest_s if cost else 0.0


def belongs_to(shard: tuple[int, int], name: str) -> bool:
    """Return whether the k-th of n shards has to try the cell of this name."""
    number, shards = shard
    return zlib.crc32(name.encode()) % shards == number - 1


def cell_records_name(episode: Episode) -> str:
    """Return the name of the folder with the records of a cell's episode; no two shards share one."""
    return f"cell-{episode.number}-{zlib.crc32(repr(episode.plan).encode()):08x}"
