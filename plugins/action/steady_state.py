# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.steady_state`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.ending import judge_steady_state


class ActionModule(Step):
    """Judge whether the steady state is back after a run, record it, and return whether to check again."""

    def take(self):
        return judge_steady_state(self.the_run, self.take_answers(), ansible_user())
