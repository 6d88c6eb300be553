# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `heal` and other modules that run entirely in the agent (`plugin_routing`)."""

from __future__ import annotations

from ansible.plugins.action import ActionBase

from ..plugin_utils.ansible_adapter.node_task import run_on_node


class ActionModule(ActionBase):
    """Run the task in the node's agent."""

    def run(self, tmp=None, task_vars=None):
        return {**super().run(tmp, task_vars), **run_on_node(self, task_vars)}
