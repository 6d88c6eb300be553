# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.check_history`."""

from __future__ import annotations

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.check_history import check_history
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.validation import InputError


class ActionModule(ActionBase):
    """Check a history that the user already has, and write the report."""

    def run(self, tmp=None, task_vars=None):
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec(
            {
                "history": {"type": "path", "required": True},
                "model": {"type": "str", "default": ""},
                "promise": {"type": "str"},
                "initial": {"type": "str"},
                "total": {"type": "int"},
                "accounts": {"type": "str"},
                "negative_balances": {"type": "bool"},
                "rename": {"type": "str"},
                "order_by": {"type": "str"},
                "export": {"type": "path"},
                "runs_dir": {"type": "path", "required": True},
            }
        )
        try:
            return {**result, **check_history(**options, show=Display().display)}
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
