# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.preflight`."""

from __future__ import annotations

import time

from ..plugin_utils.cluster.monitoring import queries_of
from ..plugin_utils.plan.programs import as_written, faults_to_check
from ..plugin_utils.records import run_folder
from ..plugin_utils.run.node_clock import measure_clock
from ..plugin_utils.run.step import Question


class ActionModule(Question):
    """Run the preflight checks on a host, read its steady state, and measure its clock offset."""

    def answer(self):
        plan, asked_wall_ns = self.plan, time.time_ns()
        locustfiles = (
            as_written(part.locustfile) for part in plan.load if part.host == self.host and part.locustfile
        )
        answer = self.ask(
            "preflight",
            agent_sha256=run_folder.read(self.folder)["agent_sha256"],
            systems=list(self.variables["testbed_applications"]),
            faults=faults_to_check(plan, self.host),
            prometheus=plan.monitor.prometheus,
            queries=queries_of(plan) if self.host == plan.observers[0].name else {},
            role_variables=plan.role_variables if self.host in plan.members else {},
            locustfile=next(locustfiles, None),
            **self._load_packages(),
        )
        if answer.get("failed"):
            return answer
        answer.update(asked_wall_ns=asked_wall_ns, state=self.ask_state(0.0) if plan.steady_state else {})
        if self.variables["testbed_provider"] == "container":  # containers share this machine's clock
            return {**answer, "clock": {"offset_ms": 0.0, "error_ms": 0.0}}
        try:
            return {**answer, "clock": measure_clock(self)}
        except ValueError as error:
            return {"failed": True, "msg": f"its clock cannot be read: {error}"}

    def _load_packages(self):
        """Return the packages that a created node needs only if it generates load, as an argument."""
        generates = any(part.host == self.host and not part.locustfile for part in self.plan.active_load)
        packages = self.variables.get("testbed_load_packages")
        if generates and packages and self.variables["testbed_provider"] != "baremetal":
            return {"load_packages": list(packages)}
        return {}
