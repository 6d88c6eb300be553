# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.try_client`."""

from __future__ import annotations

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.project.trial import try_client


class ActionModule(ActionBase):
    """Try a client, and print one line for each attempt."""

    _supports_check_mode = False

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(
            {
                "system": {"type": "str", "required": True},
                "server": {"type": "str", "default": "127.0.0.1"},
                "timeout_s": {"type": "float", "default": 1.0},
            }
        )
        variables = task_vars["hostvars"][task_vars["inventory_hostname"]]
        try:
            return {**result, **try_client(**options, show=Display().display, variables=variables)}
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
