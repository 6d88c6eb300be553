# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The base of the action plugins that run a `Campaign`: `search` and `grid`."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from ..campaign.project_name import project_name
from ..campaign.runner import Runner
from ..campaign.summary import Summary
from ..packing.agent_archive import role_checksums
from ..strategy.episode_scenario import scenario_of
from ..strategy.fault_plan import FaultPlan
from ..strategy.space import Space
from ..system.systems import read_system
from ..twin import wear
from ..twin.deployed_units import FailedRow
from ..twin.running import short_unit
from .campaign_action import CampaignAction
from .loaded_cluster import loaded_cluster
from .provider_faults import lab_of
lazy from ..campaign import publish

RESET_IS_DUE = "The twin was not reset at the end. The next `testbed up`, `run` or `grid` does that first."


class SearchingAction(CampaignAction):
    """Starts the summary of a campaign, runs its work in the labs, and publishes the results."""

    def deployed(self, space: Space) -> object:
        """Return what stands for the deployed system among the inputs of a campaign."""
        return [
            role_checksums(self.cluster.workloads, loaded_cluster().systems),
            read_system(space.system).model_dump(exclude_defaults=True, warnings=False),
            [self.variables["hostvars"][name]["testbed_checksums"]["variables"] for name in space.members],
        ]

    @staticmethod
    def failed_rows(space: Space) -> list[FailedRow]:
        """Return the units of a twin's system that had failed after its deployment."""
        comparison = loaded_cluster().comparisons.get(space.system)
        return comparison.failed_rows if comparison else []

    def run_campaign(
        self, space: Space, summary: Summary, folder: Path | None, work_in: Callable[[Path], Runner[Any]]
    ) -> dict[str, Any]:
        """Run a campaign in its `folder`, or in a new one; returns the task's result."""
        self.confirm_erasing()
        shard = f"-{summary.shards[0]}-of-{summary.of_shards}" if summary.of_shards > 1 else ""
        folder = folder or self.new_folder(f"{summary.command}-{summary.scenario}{shard}")
        summary.run = folder.name
        summary.project = project_name(Path.cwd())
        summary.inventory = self.inventory_option
        with self.labs(folder, scenario_of(FaultPlan(space.short_ms), 1, space)) as labs:
            work_in(folder).run(labs, self.interrupted)
        if not summary.is_grid:  # a grid has a cell for each
            summary.failed_units = {}
            for failure in (failure for row in self.failed_rows(space) for failure in row.failures):
                summary.failed_units.setdefault(failure.host, []).append(short_unit(failure.unit))
        if self.cluster.restores and wear.is_reset_due(lab_of(self.cluster.testbed_id, self.variables)):
            self.live.say(RESET_IS_DUE)
        publish.report_episodes(folder, summary, self.user.interrupted, self.live.show)
        self.live.clear()
        return publish.publish(
            summary, folder, Path(self.options["findings_dir"]), self.live.say, self.user.quiet
        )
