# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.regress`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ..module_utils.values import quoted
from ..plugin_utils.ansible_adapter.campaign_action import CampaignAction
from ..plugin_utils.campaign import regress
from ..plugin_utils.campaign.comparing import comparison_of
from ..plugin_utils.campaign.episode import LabUnusable
from ..plugin_utils.inputs.exit_status import STATUS_OF_VERDICT
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.records.judgement import gravest
from ..plugin_utils.strategy.findings.comparison import FEWEST_RUNS, MOST_RUNS
from ..plugin_utils.strategy.findings.regression import Regression


class ActionModule(CampaignAction):
    """Run findings again."""

    def _choose(self) -> tuple[list[Regression], list[str]]:
        """Return the findings to run, and the names of those left out; raises InputError."""
        names, miss, before, after = (self.options[key] for key in ("findings", "miss", "before", "after"))
        runs = self.whole_number("runs", FEWEST_RUNS, MOST_RUNS)
        if runs and not (before or after):
            raise InputError([f"runs: given {runs}; allowed: only with before or after; otherwise set miss"])
        if miss is not None and (before or after):
            raise InputError([f"miss: given {quoted(miss)}; allowed: none with before or after; set runs"])
        chosen, left_out = regress.choose(
            names, Path(self.options["findings_dir"]), self.cluster, regress.MISS if miss is None else miss
        )
        if before or after:
            chosen = [comparison_of(each, before, after, runs, self.cluster) for each in chosen]
        return chosen, left_out

    def carry_out(self) -> dict[str, Any]:
        chosen, left_out = self._choose()
        for each in chosen:
            self.live.say(each.planned_words)
        if self._task.check_mode:
            return {"changed": False}
        self.confirm_erasing()
        folder, statuses = self.new_folder("regress"), dict(STATUS_OF_VERDICT)
        work = regress.Regressions(chosen, folder, self.live)
        with self.labs(folder, chosen[0].data) as labs:
            if objections := labs.check({each.name: each.data for each in chosen}):
                raise InputError(
                    [f"{name}: cannot be applied: {reason}" for name, reason in objections.items()]
                )
            try:
                labs.carry_out(work, self.interrupted)
            except LabUnusable as error:
                self.live.say(f"Ended early. {error.reason}")
                statuses["unknown"] = error.status
        work.publish(left_out, self.inventory_option)
        verdicts = [each.verdict for each in chosen]
        verdict = gravest(verdicts)
        return {
            "changed": True,
            "failed": verdict != "pass",
            "msg": f"verdict {verdict} for {verdicts.count(verdict)} of {len(verdicts)} findings",
            "verdict": verdict,
            "folder": str(folder),
            "testbed_exit": int(statuses[verdict]),
        }
