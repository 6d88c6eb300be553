# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.diff_step`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ..module_utils.containers.twin_state import TwinState
from ..module_utils.lab.command_lock import deciding_alone, hold
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.ansible_adapter.twin_restorer import boot_twin
from ..plugin_utils.campaign.episode import LabUnusable
from ..plugin_utils.cluster.placement import this_command
from ..plugin_utils.diff.side import TREES, DiffLabs
from ..plugin_utils.inputs.exit_status import ExitStatus, failed_task
lazy from ..plugin_utils.ansible_adapter.diff_steps import DiffSteps


class ActionModule(TwinAction):
    """Take one step of a diff, or remove what it has left."""

    def carry_out(self) -> dict[str, Any]:
        step = self.options["step"]
        if step in ("tidy", "forget"):
            return {"changed": self._remove(keeps_base=step == "tidy")}
        if step == "start":
            boot_twin(TwinState(self.paths.kept), self.variables, is_monitored=False)
            return {"changed": True}
        steps = DiffSteps(self)
        try:
            if step == "check" and not steps.check():
                return failed_task("The site does not serve.", ExitStatus.CLUSTER_NOT_HEALTHY)
            if step == "boot":
                steps.boot()
            if step == "deploy":
                steps.deploy(Path(self.options["runs_dir"]))
        except LabUnusable as error:
            return failed_task(error.reason, error.status)
        return {"changed": True}

    def _remove(self, keeps_base: bool) -> bool:
        labs = DiffLabs.of(Path(self.lab.file), self.paths.state_dir)
        has_left = any(lab.exists or (TREES / lab.testbed_id).exists() for lab in labs)
        if has_left and not self._task.check_mode:
            with deciding_alone(self.paths.state_dir):
                hold(labs.old, this_command("down"), is_exclusive=True)
            labs.remove(keeps_base)
        return has_left
