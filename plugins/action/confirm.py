# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.confirm`."""

from __future__ import annotations

import time

from ..module_utils.lab.command import LabError
from ..plugin_utils.cluster.power_switches import switch_settings
from ..plugin_utils.inputs.printable import printable
from ..plugin_utils.plan.programs import provider_faults
from ..plugin_utils.records import run_folder
from ..plugin_utils.run import main_process
from ..plugin_utils.run.admission import BEFORE_THE_START
from ..plugin_utils.run.power_client import power_client
from ..plugin_utils.run.step import Step


class ActionModule(Step):
    """Check that every host is armed, then arm the provider; otherwise the run is healed, not watched."""

    def take(self):
        answers = self.take_answers()
        unarmed = [
            f"{host} was not armed: {printable(answer.get('msg', 'it gave no answer'))}"
            for host, answer in answers.items()
            if not answer.get("armed")
        ]
        if main_process.interrupted():
            # Not recorded in `aborted`: after a second Ctrl-C, the nodes may still carry out the plan.
            run_folder.update(self.folder, stopped={"by": "user", "at_s": None, "reason": BEFORE_THE_START})
        elif not unarmed:
            try:
                self._arm_provider()
            except (LabError, OSError) as error:
                unarmed = [f"the provider was not armed: {printable(error)}"]
        declined = [host for host, answer in answers.items() if answer.get("failed")]
        run_folder.mark_step(self.folder, "run")
        run_folder.update(self.folder, aborted=unarmed, declined=declined, armed_at_ns=time.time_ns())
        return {"aborted": unarmed}

    def _arm_provider(self):
        if faults := provider_faults(self.plan):
            hostvars = self.task_vars["hostvars"]
            switches = {fault["node"]: switch_settings(hostvars[fault["node"]]) for fault in faults}
            client = power_client(self.plan.testbed_id, self.task_vars)
            client.start(
                self.folder.name, faults, switches, self.folder / "nodes", start_wall_ns=self.start_wall_ns
            )
