# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Exit status by cause."""

from __future__ import annotations

DOCUMENTATION = r"""
name: verdict
type: aggregate
short_description: Sets the exit status of the playbook by the cause of a failure
version_added: 0.1.0
author: Foundation Testbed contributors (@foundation)
description:
  - The playbooks of this collection report why they fail; this callback turns the cause into the exit status
    of C(ansible-playbook).
  - C(0) pass, C(2) the testbed failed, C(4) a host is unreachable, C(10) verdict fail, C(11) verdict unknown,
    C(12) bad input, C(13) the cluster was not healthy before the run.
requirements:
  - enabled in the configuration, as C(callbacks_enabled = foundation.testbed.verdict)
"""


import os

from ansible.plugins.callback import CallbackBase

from ..plugin_utils.ansible_adapter.main_process import exit_later
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.ownership import HANDS_OVER, hand_over_at_exit

# A hostile node may return other values, such as 256, which the shell reads as 0.
STATUSES = {str(int(status)): int(status) for status in ExitStatus}


class CallbackModule(CallbackBase):
    """Exit with the status of the first failure."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation.testbed.verdict"
    CALLBACK_NEEDS_ENABLED = True

    def __init__(self):
        super().__init__()
        self.status = 0
        if os.environ.pop(HANDS_OVER, ""):
            hand_over_at_exit()

    def v2_runner_on_failed(self, result, ignore_errors=False):
        if not ignore_errors:
            values = {**result.task.vars, **result.result}  # a `fail` task has the status in its vars
            self.status = self.status or STATUSES.get(str(values.get("testbed_exit")), 0)

    def v2_playbook_on_stats(self, stats):
        if self.status:
            exit_later(self.status)
