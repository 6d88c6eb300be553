# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.install_agent`."""

from __future__ import annotations

from hashlib import sha256

from ansible.plugins.action import ActionBase

from ..module_utils.paths import CHECKSUM
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.node_command import run_command
from ..plugin_utils.packing.agent_archive import INSTALL, agent_archive


class ActionModule(ActionBase):
    """Install the agent on nodes that do not have this version."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        archive = agent_archive(loaded_cluster().systems)
        checksum = sha256(archive).hexdigest()
        present = run_command(self, f"cat {CHECKSUM}")["stdout"]
        if present == checksum or self._task.check_mode:
            return {**result, "changed": present != checksum, "checksum": checksum}
        done = run_command(self, INSTALL, archive)
        if done["rc"] != 0:
            return {
                **result,
                "failed": True,
                "msg": f"the agent cannot be installed: {done['stderr'].strip()}",
            }
        return {**result, "changed": True, "checksum": checksum}
