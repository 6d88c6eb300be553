# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.carry_out`."""

from __future__ import annotations

from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.main_process import ansible_user
from ..plugin_utils.ansible_adapter.step import Step
from ..plugin_utils.engine.life import carry_out
lazy from ..plugin_utils.ansible_adapter.conclude import conclude_run


class ActionModule(Step):
    """Carry out a run with the engine; a refused run is judged at once."""

    def take(self):
        run = self.the_run
        with connected(self, self.variables, run.plan.hosts) as hosts:
            if not carry_out(run, hosts, ansible_user()):
                return {"as_planned": False, "to_deploy": run.state.to_deploy}
        if run.state.refused:
            return conclude_run(run.folder, Display().display)
        return {"changed": True, "as_planned": not run.state.ends_early}
