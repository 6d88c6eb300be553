# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.power_program`."""

from __future__ import annotations

from pathlib import Path

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils.lab.command import LabError
from ..module_utils.values import parse_run_name
from ..plugin_utils.records import run_folder
from ..plugin_utils.run.power_client import power_client
from ..plugin_utils.run.step import refuse_other_arguments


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
        try:
            client = power_client(options["testbed_id"], task_vars)
            if options["folder"]:
                return {
                    **result,
                    **({} if self._task.check_mode else finish(client, Path(options["folder"]))),
                }
            run = "*" if options["run"] is None else parse_run_name(options["run"])
            return {**result, **client.heal(run, self._task.check_mode)}
        except (LabError, ValueError) as error:
            return {**result, "failed": True, "msg": str(error)}


def finish(client, folder):
    """Wait for the faults of a run to end, or revert them if the run ends early; then fetch their ledgers."""
    result, problem = {"changed": False}, None
    if run_folder.ends_early(run_folder.read(folder)):
        result = client.heal(folder.name)
    else:
        problem = client.await_end(folder.name)
    try:
        client.fetch_ledgers(folder.name, folder / "nodes")
    except LabError as error:  # the verdict reports faults without a ledger as not proved
        problem = str(error)
    if problem:
        Display().warning(f"{problem}; playbooks/heal.yml reverts what may be left")
    return result
