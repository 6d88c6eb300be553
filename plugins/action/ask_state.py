# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.ask_state`."""

from __future__ import annotations

from ..plugin_utils.ansible_adapter.step import Question
from ..plugin_utils.engine.preflight import ask_state


class ActionModule(Question):
    """Read a host's values of the steady state after a run."""

    def answer(self):
        return ask_state(self.the_run, self.host)
