# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.stage`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.step import Question
from ..plugin_utils.engine.starting import stage


class ActionModule(Question):
    """Give a host its part of the plan, and arm it."""

    def answer(self):
        return stage(self.the_run, self.host)
