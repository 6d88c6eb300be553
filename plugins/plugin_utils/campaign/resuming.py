# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Continue a stored campaign.

The release that wrote the episodes replays them. Any other release may draw, shrink and judge differently, so
it keeps only the findings and the open hangs, and counts episodes from zero.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

from pydantic import ValidationError

from ...module_utils.words import duration
from ..inputs.validation import InputError
from ..records.run_state import RunState
from ..strategy.fault_plan import FaultPlan
from ..strategy.fitting import fits
from ..strategy.space import Space
from . import journal
from .beginning import differences
from .campaign import Campaign
from .search_campaign import SearchCampaign
from .search_summary import SearchSummary
from .stored_episode import StoredEpisode
from .summary import NAME, RECORDS, Certificate, Inherited, Summary, slug
from .summary_file import read_summary


def campaigns_of(runs_dir: Path, scenario: str, command: str = "*") -> Iterator[tuple[Path, Summary]]:
    """Yield the stored campaigns of a scenario, the newest first; raises InputError."""
    for path in sorted(runs_dir.glob(f"*-{command}-{slug(scenario)}*/{NAME}"), reverse=True):
        earlier = read_summary(path.parent)
        if earlier.scenario == slug(scenario):
            yield path.parent, earlier


def find_earlier[OwnSummary: Summary](
    runs_dir: Path, scenario: str, shard: tuple[int, int], model: type[OwnSummary]
) -> tuple[Path, OwnSummary]:
    """Return the newest grid or search of a scenario and a shard; raises InputError."""
    command = model.model_fields["command"].default
    for folder, earlier in campaigns_of(runs_dir, scenario, command):
        if isinstance(earlier, model) and (earlier.shards, earlier.of_shards) == ([shard[0]], shard[1]):
            return folder, earlier
    raise InputError(
        [f"resume: given, but {runs_dir} has no such {command} of {scenario}; allowed: a new {command}"]
    )


def resumed(
    fresh: SearchSummary,
    earlier: SearchSummary,
    budget_s: float | None,
    episodes: int,
    min_episodes: int | None = None,
) -> SearchSummary:
    """Return the summary with which a search goes on, within new limits if given. Pure; raises InputError."""
    summary = continued(fresh, earlier, episodes)
    summary.budget_s = budget_s or earlier.budget_s
    summary.min_episodes = min_episodes or earlier.min_episodes or fresh.min_episodes
    has_new_minimum = earlier.version == fresh.version and summary.min_episodes != earlier.min_episodes
    if summary.budget_s <= earlier.spent_s and not (earlier.ended_early or has_new_minimum):
        allowed = f"more than the {duration(round(earlier.spent_s))} that {earlier.run} has used"
        raise InputError([f"budget: given {duration(summary.budget_s)}; allowed: {allowed}"])
    return summary


def continued[OwnSummary: Summary](fresh: OwnSummary, earlier: OwnSummary, episodes: int) -> OwnSummary:
    """Return the summary with which a campaign of so many episodes goes on. Pure; raises InputError."""
    is_own = earlier.version == fresh.version
    # The checksum of a system covers parts of the testbed, so it differs between releases.
    inputs = {name: value for name, value in fresh.inputs.items() if is_own or name != "system"}
    if changed := differences(inputs, earlier.inputs):
        allowed = f"no change, or a new {fresh.command}"
        raise InputError([f"resume: the {changed} changed since {earlier.run}; allowed: {allowed}"])
    if is_own:
        return fresh.model_copy(update={"variants": earlier.variants, "inherited": earlier.inherited})
    inherited = Inherited(
        version=earlier.version,
        episodes=episodes,
        spent_s=earlier.spent_s,
        findings=earlier.findings,
        hangs=earlier.hangs,
        suspects=earlier.suspects,
    )
    return fresh.model_copy(update={"inherited": inherited})


def restore(campaign: Campaign, inherited: Inherited, folder: Path) -> list[StoredEpisode]:
    """Bring a new campaign to the state stored in a folder, and return the episodes; raises InputError."""
    stored = journal.read_episodes(folder)
    for episode in stored[: inherited.episodes]:
        campaign.skip(episode.number, episode.round)
    for episode in stored[inherited.episodes :]:
        try:
            campaign.record(episode.episode(campaign.space))
        except LookupError, ValidationError:
            problem = f"episode {episode.number} does not fit this search; search again without --resume"
            raise InputError([f"{folder / journal.EPISODES}: {problem}"]) from None
    return stored


def retry_unfinished(campaign: SearchCampaign, inherited: Inherited, folder: Path) -> None:
    """Give a search the plans of the findings that another release has not finished."""
    unfinished = [finding for finding in inherited.findings if not finding.is_done]
    if not unfinished:
        return
    by_number = {episode.number: episode for episode in journal.read_episodes(folder)[: inherited.episodes]}
    plans = {finding.kind: _plan_of(finding, folder, by_number, campaign.space) for finding in unfinished}
    campaign.inherited.retry({kind: plan for kind, plan in plans.items() if plan})


def _plan_of(
    finding: Certificate, folder: Path, by_number: dict[int, StoredEpisode], space: Space
) -> FaultPlan | None:
    """Return the plan of the episode whose records a finding has; None if this release cannot draw it."""
    with contextlib.suppress(OSError, LookupError, ValueError):
        name = RunState.read(folder / RECORDS / finding.records).scenario
        episode = by_number[int(name.rpartition("-")[2])].episode(space)
        return episode.plan if fits(episode.plan, space) else None
    return None
