# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.collect`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.collecting import collect, pack


class ActionModule(Step):
    """Make the node pack its records, then fetch and unpack them into a folder named after the host."""

    def take(self):
        if self._task.check_mode:
            return pack(self.the_run, self.host)
        return collect(self.the_run, self.host, ansible_user())
