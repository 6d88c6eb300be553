# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.serve_lab`."""

from __future__ import annotations

import socket

from ansible.plugins.action import ActionBase

from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.scripting.holder import Holder
from ..plugin_utils.scripting.serving import serve


class ActionModule(ActionBase):
    """Keep a session with each node, and apply the faults that a Python program asks for."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        _validation, arguments = self.validate_argument_spec(
            {"descriptor": {"type": "int", "required": True}}
        )
        cluster = loaded_cluster().loose_view({**task_vars, "ansible_play_hosts": []})
        names = [name for name in cluster.nodes if "testbed_id" in task_vars["hostvars"][name]]
        if not names:
            return {
                **result,
                "failed": True,
                "msg": "testbed_id: is required but missing (docs/reference/faults.md)",
            }
        with (
            socket.socket(fileno=arguments["descriptor"]) as connection,
            connected(self, task_vars, names) as hosts,
        ):
            serve(connection, Holder(cluster, hosts.by_name, task_vars))
        return {**result, "changed": True}
