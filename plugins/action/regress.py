# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.regress`."""

from __future__ import annotations

from pathlib import Path
from typing import Any, ClassVar

from ..plugin_utils.campaign import regress
from ..plugin_utils.campaign.episode import LabUnusable
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.run.campaign_action import CampaignAction
from ..plugin_utils.run.outcome import VERDICTS


class ActionModule(CampaignAction):
    """Run findings again."""

    ARGUMENTS: ClassVar = {
        "findings": {"type": "list", "elements": "str", "default": []},
        "miss": {"type": "str", "default": regress.MISS},
    }

    def carry_out(self) -> dict[str, Any]:
        names, miss = self.options["findings"], self.options["miss"]
        chosen, left_out = regress.choose(names, Path(self.options["findings_dir"]), self.cluster, miss)
        for each in chosen:
            self.live.say(each.planned_words)
        if self._task.check_mode:
            return {"changed": False}
        self.confirm_erasing()
        folder, statuses = self.new_folder("regress"), dict(VERDICTS)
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
        verdict = min(verdicts, key=list(VERDICTS).index)
        return {
            "changed": True,
            "failed": verdict != "pass",
            "msg": f"verdict {verdict} for {verdicts.count(verdict)} of {len(verdicts)} findings",
            "verdict": verdict,
            "folder": str(folder),
            "testbed_exit": int(statuses[verdict]),
        }
