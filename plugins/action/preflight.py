# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.preflight`."""

from __future__ import annotations

import time

from ..plugin_utils.ansible_adapter.step import Question
from ..plugin_utils.engine.preflight import preflight


class ActionModule(Question):
    """Run the preflight checks on a host, read its steady state, and measure its clock offset."""

    def answer(self):
        return {"asked_wall_ns": time.time_ns(), **preflight(self.the_run, self.host)}
