# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.fault_info`: adds the provider's faults to the node's own."""

from __future__ import annotations

from ansible.plugins.action import ActionBase

from ..module_utils.lab.command import LabError
from ..plugin_utils.ansible_adapter.node_task import run_on_node
from ..plugin_utils.ansible_adapter.power_client import power_client
from ..plugin_utils.ansible_adapter.provider_faults import listed, unreachable


class ActionModule(ActionBase):
    """List the provider's faults, and the node's own unless it is off or its disk fails."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        try:
            testbed_id = self._task.args.get("testbed_id", task_vars.get("testbed_id", ""))
            client = power_client(str(testbed_id), task_vars)
            faults = listed(client.ask("faults", node=task_vars["inventory_hostname"])["faults"])
        except LabError as error:
            return {**result, "failed": True, "msg": str(error)}
        if unreachable(faults):
            return {**result, "changed": False, "faults": faults}
        result.update(run_on_node(self, task_vars))
        if "faults" in result:
            result["faults"] = [*result["faults"], *faults]
        return result
