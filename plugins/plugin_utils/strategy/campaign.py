# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What a campaign knows, and which episode it wants next. Pure."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from copy import copy
from typing import Any

from .budget import Budget
from .chains import Chains
from .episode_scenario import scenario_of
from .fault_plan import FaultPlan
from .findings.cause import cause_of
from .findings.failure_kind import FailureKind
from .findings.finding import Finding
from .findings.short_waits import ShortWaits, with_wait
from .grid.grid_results import MAX_CELLS, GridResults
from .profile import StageName
from .promised_faults import judges_outage
from .space import Space
from .stages.accepting import Accepting
from .stages.calls import Calls, FirstCalls
from .stages.cell_findings import CellFindings
from .stages.findings import WorkOnFindings
from .stages.grid import Grid
from .stages.hangs import Hangs
from .stages.inherited import InheritedFindings
from .stages.measuring import Measuring
from .stages.random_search import RandomSearch
from .stages.single_faults import ServiceSurvey, SingleFaults
from .stages.stage import Slot, Stage
from .stages.suspects import Suspects
from .stages.sweeping import Sweeping
from .stages.turns import Turns
from .sweep.sweep import Sweep
from .totals import Totals
from .trial import Episode, derive_seed

MAPPED_EPISODES = 8
"""Their maps show the connections to a search that has no grid."""


class Campaign:
    """Chooses each episode of a search from the outcomes so far.

    The stages make the decisions, and the profile of the space lists them. A free lab goes to the first stage
    that wants it, and every stage learns from every finished episode. The campaign keeps only what they
    share: the space, the totals, the failures, the chains and the time spent.

    All state follows from the episodes that were recorded, so recording them again resumes a campaign.
    `shard` is `(k, n)` for the k-th of n shards. `certified` are the kinds of failure that another release
    has certified already.
    """

    def __init__(self, space: Space, shard: tuple[int, int] = (1, 1), certified: Collection[str] = ()):
        self.space = copy(space)  # the campaign adds what it measures and sees
        self.totals = Totals()
        self.failures: dict[str, FailureKind] = {}
        self._budget = Budget()
        self._chains = Chains()
        self._short_waits = ShortWaits(self.space)
        self._episode_number = 0

        self.inherited = InheritedFindings(certified, self.failures.keys())
        self.grid = Grid(self.space, self._budget, shard, self.failures.keys())
        self.measuring = Measuring(self.space, self._budget, self._may_measure)
        self.calls = Calls(self.space, self._budget, shard)
        self.sweep = Sweep(self.space, shard)
        self.hangs = Hangs()
        self.suspects = Suspects(self.space, self.failures.keys())
        self.accepting = Accepting(self.space)
        self.cell_findings = CellFindings(self.space, self._chains, self.accepting.covers)
        self._work_on_findings = WorkOnFindings(
            self.space, self._budget, self._chains, self.failures, certified, self.accepting.covers
        )
        self._random_search = RandomSearch(self.space, shard, self.totals, self._has_known_cause)
        stages = self._stages_by_name()
        self._stages = [stages[name] for name in space.profile.stages]

    def _stages_by_name(self) -> dict[StageName, Stage]:
        """Return every stage that a profile can list."""
        single_faults = SingleFaults(self.space, self.totals)
        sweeping = Sweeping(self.space, self._budget, self.sweep)
        turns = Turns(
            self._budget, {"single": single_faults, "sweep": sweeping, "search": self._random_search}
        )
        return {
            StageName.ACCEPTING: self.accepting,
            StageName.SUSPECTS: self.suspects,
            StageName.INHERITED_FINDINGS: self.inherited,
            StageName.MEASURING: self.measuring,
            StageName.FIRST_CALLS: FirstCalls(self.calls),
            StageName.GRID: self.grid,
            StageName.SERVICE_SURVEY: ServiceSurvey(self.space, self._budget),
            StageName.WORK_ON_FINDINGS: self._work_on_findings,
            StageName.CELL_FINDINGS: self.cell_findings,
            StageName.HANGS: self.hangs,
            StageName.CALLS: self.calls,
            StageName.SINGLE_FAULTS: single_faults,
            StageName.SWEEPING: sweeping,
            StageName.RANDOM_SEARCH: self._random_search,
            StageName.TURNS: turns,
        }

    def _may_measure(self) -> bool:
        """Return whether faults may begin. A grid that will be finished first says what its load reaches."""
        return self.grid.has_baseline or not self.space.profile.finishes_grid

    @property
    def findings(self) -> list[Finding]:
        """The findings that are worked on, including those that are not reported yet."""
        return self._work_on_findings.findings

    @property
    def whole_grid(self) -> GridResults:
        """All cells, including those of calls."""
        grid = self.grid.results
        grid.cells = [*grid.cells, *self.calls.results][:MAX_CELLS]
        grid.gap = self.calls.gap
        if self.space.profile.finishes_grid:
            grid.lack = grid.gap if self.calls.unlisted else self.space.selection.lack(grid)
        return grid

    def cells_of(self, plan: FaultPlan) -> list[str]:
        """Return the names of the cells that a plan tries."""
        return [*self.grid.names_of(plan), *self.calls.names_of(plan)]

    def next_episode(
        self, running: Sequence[Episode], left_s: float, needs_reset: bool = False
    ) -> Episode | None:
        """Return the episode of the first stage that wants one; the labs have `left_s` together.

        Only a campaign that finishes its grid may have none.
        """
        episode = self.wanted_episode(running, left_s, needs_reset)
        if episode:
            self._episode_number = episode.number
        return episode

    def wanted_episode(
        self, running: Sequence[Episode], left_s: float, needs_reset: bool = False
    ) -> Episode | None:
        """Return the episode that would come next. For a grid, asking changes nothing."""
        number = self._episode_number + 1
        slot = Slot(
            number=number,
            seed=derive_seed(self.space.subject.parsed.seed, f"run/{number}"),
            running=Counter(episode.trial for episode in running),
            left_s=left_s,
            needs_reset=needs_reset,
        )
        answers = (stage.next_episode(slot) for stage in self._stages)
        episode = next((answer for answer in answers if answer is not None), None)
        if episode:
            episode.short_wait_s = self._short_waits.wait_s(episode.trial)
            if self._wants_map(episode):
                episode.watches = "map"
        return episode

    def _wants_map(self, episode: Episode) -> bool:
        """Return whether an episode is to map the site: the first one without a fault, and some before it."""
        services = self.space.services
        is_useful = not episode.plan.faults or episode.number <= MAPPED_EPISODES
        return bool(services.groups) and services.site_map is None and is_useful and not episode.watches

    def record(self, episode: Episode) -> None:
        """Take the outcome of a finished episode."""
        episode = self.accepting.unmasked(episode)
        self._episode_number = max(self._episode_number, episode.number)
        services = self.space.services.having_seen(episode.outcome.connections)
        if episode.outcome.site_map and not (services.site_map or episode.plan.faults):
            services = services.having_map(episode.outcome.site_map)
        self.space.services = services.having_holders(episode.outcome.holders, self.space.cluster)
        was_starved = bool(episode.outcome.starvation)
        self.space.cold_starts = self.space.cold_starts.having(
            episode.outcome.cold_start, was_starved, episode.at_s
        )
        self._chains.record(episode)
        is_accepted = all(self.accepting.covers(kind, episode.plan) for kind in episode.outcome.failures)
        self.totals.count(self._chains.ending_with(episode), self.space, is_accepted)
        self._budget.record(episode)
        self._short_waits.record(episode)
        for stage in self._stages:
            stage.record(episode)

    def skip(self, number: int, round_number: int | None) -> None:
        """Make further episodes come after the one with this number and round, which another release ran."""
        self._episode_number = max(self._episode_number, number)
        self._random_search.continue_after(round_number)

    def scenario(self, episode: Episode) -> dict[str, Any]:
        """Return the scenario of an episode."""
        scenario = scenario_of(episode.plan, episode.seed, self.space)
        return with_wait(scenario, episode.short_wait_s) if episode.short_wait_s else scenario

    def is_exploring(self, episode: Episode) -> bool:
        """Return whether the faults of an episode may come late. That would shorten a measured outage."""
        measures_outage = episode.trial.purpose == "cell" or judges_outage(episode.plan, self.space)
        return episode.trial.searches and not measures_outage

    def _has_known_cause(self, plan: FaultPlan) -> bool:
        cause = cause_of(plan, self.space)
        is_explained = any(finding.cause and finding.explains(cause) for finding in self.findings)
        return is_explained or self.accepting.has_known_cause(plan)
