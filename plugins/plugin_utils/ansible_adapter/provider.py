# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The provider of a run's nodes, as the inventory describes it."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ...module_utils.lab.command import LabError
from ..cluster.hypervisor import GROUP
from ..cluster.power_switches import switch_settings
from ..engine.admission import Admission, refuse_living
from ..engine.answers import Answer
from ..engine.run import Run
from ..inputs.exit_status import ExitStatus
from ..plan.programs import provider_faults
from .power_client import power_client


class InventoryProvider:
    """Implements the engine's `Provider` with the power programs of a lab."""

    def __init__(self, task_vars: Mapping[str, Any]):
        self._variables = task_vars
        self.kind = str(task_vars.get("testbed_provider", "baremetal"))
        self.runs_machines_here = self.kind == "vm" and not task_vars["groups"].get(GROUP)

    def check(self, run: Run, admission: Admission) -> None:
        """Refuse a run if the provider is busy with another one, unreachable, or has a wrong clock."""
        try:
            client = power_client(run.plan.testbed_id, self._variables)
            answer = client.ask("living")
        except LabError as error:
            admission.refuse(str(error), ExitStatus.UNREACHABLE)
            return
        refuse_living(admission, answer["runs"])
        if problem := client.clock_problem(answer):
            admission.refuse(problem, ExitStatus.TESTBED_FAILED)

    def arm(self, run: Run) -> None:
        """Start the provider's faults of a run; raises LabError or OSError."""
        if faults := provider_faults(run.plan):
            hostvars = self._variables["hostvars"]
            switches = {fault["node"]: switch_settings(hostvars[fault["node"]]) for fault in faults}
            client = power_client(run.plan.testbed_id, self._variables)
            client.start(run.name, faults, switches, run.folder / "nodes", start_wall_ns=run.start_wall_ns)

    def finish(self, run: Run, early: bool) -> Answer:
        """Wait for the provider's faults to end, or end them now, and fetch their ledgers."""
        try:
            client = power_client(run.plan.testbed_id, self._variables)
            done, problem = (client.heal(run.name), None) if early else ({}, client.await_end(run.name))
            client.fetch_ledgers(run.name, run.folder / "nodes")
        except LabError as error:  # the verdict reports faults without a ledger as not proved
            done, problem = {}, str(error)
        return {"changed": False, **done, **({"failed": True, "msg": problem} if problem else {})}
