# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.grid`."""

from __future__ import annotations

from pathlib import Path
from typing import Any, ClassVar

from ..module_utils.mistake import Mistake
from ..plugin_utils.ansible_adapter.searching_action import SEARCHING_ARGUMENTS, SearchingAction
from ..plugin_utils.campaign import beginning, grid_words, journal, resuming
from ..plugin_utils.campaign.choosing_cells import only_system, read_selection
from ..plugin_utils.campaign.grid_run import URL_RATE, GridRun, opening
from ..plugin_utils.campaign.summary import Summary
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.strategy.campaign import Campaign
from ..plugin_utils.strategy.drawable import build_space
from ..plugin_utils.strategy.space import Space
from ..plugin_utils.strategy.subject import read_subject


class ActionModule(SearchingAction):
    """Try every cell of a system's grid, and repeat the broken ones."""

    ARGUMENTS: ClassVar = {
        "system": {"type": "str"},
        "only": {"type": "list", "elements": "str", "default": []},
        **SEARCHING_ARGUMENTS,
    }

    def carry_out(self) -> dict[str, Any]:
        space, summary, folder = self._prepare()
        for warning in space.subject.warnings:
            self.user.output.warning(warning)
        most_labs = self.room.most
        if self._task.check_mode:
            summary.longest_outage_s = space.subject.longest_outage_s
            summary.grid = Campaign(space, (summary.shards[0], summary.of_shards)).whole_grid
            self.live.say(f"{opening(space, summary, most_labs)}\n\n{grid_words.terminal_text(summary)}")
            return {"changed": False}
        return self.run_campaign(
            space, summary, folder, lambda own: GridRun(space, summary, own, self.live, most_labs)
        )

    def _prepare(self) -> tuple[Space, Summary, Path | None]:
        """Check all input; returns the folder only of a grid that is resumed."""
        seed = self.whole_number("seed", 0, 2**63)
        shard = beginning.parse_shard(self.options["shard"])
        subject = read_subject(
            self.options["system"] or only_system(self.cluster), self.cluster, seed, URL_RATE
        )
        space = build_space(subject, self.cluster, only_grid=True)
        beginning.require_reset(space.system, self.cluster)
        if not self.options["resume"]:
            space.selection = read_selection(self.options["only"], space, self.runs_dir)
            return space, self._new_summary(space, shard), None
        if self.options["only"]:
            raise InputError(Mistake("only", given="with resume", allowed="none, as a grid keeps its cells"))
        folder, earlier = resuming.find_earlier(self.runs_dir, subject.name, shard, "grid")
        subject.parsed.seed = earlier.seed if seed is None else seed
        space.selection = earlier.selection
        episodes = len(journal.read_episodes(folder))
        return space, resuming.resumed(self._new_summary(space, shard), earlier, None, episodes), folder

    def _new_summary(self, space: Space, shard: tuple[int, int]) -> Summary:
        own = {"command": "grid", "selection": space.selection, "budget_s": 0.0, "min_episodes": 1}
        return self.new_summary(space, shard, None).model_copy(update=own)
