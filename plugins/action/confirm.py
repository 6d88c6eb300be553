# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.confirm`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.provider import InventoryProvider
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.starting import confirm


class ActionModule(Step):
    """Check that every host is armed, then arm the provider; otherwise the run is healed, not watched."""

    def take(self):
        confirm(self.the_run, self.take_answers(), InventoryProvider(self.task_vars), ansible_user())
        return {"aborted": self.the_run.state.aborted}
