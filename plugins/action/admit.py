# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.admit`."""

from __future__ import annotations

import time

from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.connections import stood_in_for
from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.provider import InventoryProvider
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.admission import start_instant
from ..plugin_utils.engine.preflight import admit
from ..plugin_utils.engine.starting import set_start


class ActionModule(Step):
    """Choose the start instant of a run, or refuse it with the verdict `unknown` and all reasons."""

    def take(self):
        run, answers = self.the_run, self.take_answers()
        if run.plan.has_checks or run.plan.checks.verify.paths:
            return {
                "failed": True,
                "msg": "given a system with named checks; allowed: with the module carry_out",
            }
        if run.plan.store_writers:
            return {"failed": True, "msg": "given a store as the load; allowed: with the module carry_out"}
        if run.plan.playbooks:
            return {"failed": True, "msg": "given a plan with a playbook; allowed: with the module carry_out"}
        provider = InventoryProvider(self.task_vars)
        if not admit(run, answers, provider, ansible_user(), stood_in_for(self.task_vars)):
            from ..plugin_utils.ansible_adapter.conclude import conclude_run  # slow import, only needed here

            return conclude_run(run.folder, Display().display)
        now_ns, asked_ns = time.time_ns(), min(answer["asked_wall_ns"] for answer in answers.values())
        set_start(run, start_instant(now_ns, (now_ns - asked_ns) / 1e9))
        return {"start_wall_ns": run.start_wall_ns}
