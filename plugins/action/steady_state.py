# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.steady_state`."""

from __future__ import annotations

import time

from ..plugin_utils.judge import steady_state
from ..plugin_utils.records import run_folder
from ..plugin_utils.run import main_process
from ..plugin_utils.run.step import Step


class ActionModule(Step):
    """Judge whether the steady state is back after a run, record it, and return whether to check again."""

    def take(self):
        folder, plan = self.folder, self.plan
        after_s = time.time() - self.start_wall_ns / 1e9 - plan.duration_s
        after = steady_state.judged(plan.steady_state, plan.members, self.take_answers())
        if main_process.interrupted():
            after = [steady_state.not_awaited(entry) for entry in after]
        held = all(entry.held for entry in after)
        steady = {**run_folder.read(folder)["steady_state"], "after_s": round(after_s, 3)}
        steady["after"] = [entry.model_dump(by_alias=True) for entry in after]
        run_folder.update(folder, steady_state=steady)
        again = not held and after_s < plan.recovery_wait_s and not main_process.interrupted()
        return {"held": held, "again": again}
