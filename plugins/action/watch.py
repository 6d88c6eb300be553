# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.watch`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.provider import InventoryProvider
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.following import follow


class ActionModule(Step):
    """Show the run's progress until it ends, or until the user or an abort condition stops it."""

    def take(self):
        names, provider = list(self.task_vars["ansible_play_hosts"]), InventoryProvider(self.task_vars)
        return follow(self.the_run, self.host, names, provider, ansible_user())
