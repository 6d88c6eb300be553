# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.power_program`."""

from __future__ import annotations

from pathlib import Path

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.lab.command import LabError
from ..module_utils.values import parse_run_name
from ..plugin_utils.ansible_adapter.power_client import power_client
from ..plugin_utils.ansible_adapter.provider import InventoryProvider
from ..plugin_utils.ansible_adapter.step import refuse_other_arguments
from ..plugin_utils.engine.ending import HEAL
from ..plugin_utils.engine.run import Run


class ActionModule(ActionBase):
    """End the provider's faults: at once, or as the plan of a run says."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        refuse_other_arguments(self._task.args, ["testbed_id", "run", "folder"])
        _validation, options = self.validate_argument_spec(
            {
                "testbed_id": {"type": "str", "required": True},
                "run": {"type": "str"},
                "folder": {"type": "path"},
            },
            mutually_exclusive=[("run", "folder")],
        )
        if options["folder"]:
            provider, run = InventoryProvider(task_vars), Run(Path(options["folder"]))
            return result if self._task.check_mode else {**result, **finish(provider, run)}
        try:
            client = power_client(options["testbed_id"], task_vars)
            run = "*" if options["run"] is None else parse_run_name(options["run"])
            return {**result, **client.heal(run, self._task.check_mode)}
        except (LabError, ValueError) as error:
            return {**result, "failed": True, "msg": str(error)}


def finish(provider, run):
    """Wait for the faults of a run to end, or revert them if the run ends early; a problem is a warning."""
    result = provider.finish(run, run.state.ends_early)
    if result.pop("failed", False):
        Display().warning(f"{result.pop('msg')}; {HEAL}")
    return result
