# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of all fault modules (`plugin_routing` in meta/runtime.yml)."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils.fault import fault_class
from ..plugin_utils.ansible_adapter.fault_action import FaultAction
from ..plugin_utils.ansible_adapter.node_task import run_on_node
from ..plugin_utils.ansible_adapter.provider_action import ProviderAction


class ActionModule(ActionBase):  # type: ignore[misc]  # Ansible has no types
    """Start or revert a fault, on the node or through its provider."""

    def run(self, tmp: Any = None, task_vars: Any = None) -> dict[str, Any]:
        """Run the action for the task's fault type."""
        kind = str(self._task.action).rpartition(".")[2]
        if kind == "fault":
            return {**super().run(tmp, task_vars), **run_on_node(self, task_vars)}
        action = FaultAction if fault_class(kind).on_node else ProviderAction
        context = (self._connection, self._play_context, self._loader, self._templar, self._shared_loader_obj)
        return action(self._task, *context, kind=kind).run(tmp, task_vars)
