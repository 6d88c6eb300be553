# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_state`."""

from __future__ import annotations

import contextlib
import time
from typing import Any, ClassVar

from ansible.utils.display import Display

from ..module_utils.lab.command import LabError
from ..plugin_utils.ansible_adapter.campaign_lock import await_campaigns
from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.main_process import interrupted
from ..plugin_utils.ansible_adapter.power_client import power_client
from ..plugin_utils.ansible_adapter.site_values import provide_values
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.ansible_adapter.twin_restorer import restorer_of
from ..plugin_utils.engine.admission import Admission, refuse_living
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.printable import printable
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.twin import wear
from ..plugin_utils.twin.restoring import NOT_HEALTHY, UNFINISHED, Restorer
from ..plugin_utils.twin.running import ask_all
from ..plugin_utils.twin.standing_in import standing_in_of


class ActionModule(TwinAction):
    """Keep the deployed state of a twin, or return to it."""

    ARGUMENTS: ClassVar = {
        "state": {
            "type": "str",
            "required": True,
            "choices": ["due", "started", "kept", "restored", "healthy"],
        }
    }

    def carry_out(self) -> dict[str, Any]:
        state = self.options["state"]
        if state == "due":
            return {"changed": False, "is_due": wear.is_reset_due(self.paths)}
        if state == "restored" and self.variables.get("ansible_limit"):
            raise InputError(["--limit: given for a twin; allowed: none, as all its hosts go back together"])
        has_nothing_to_do = state == "started" and not (self.paths.home / UNFINISHED).exists()
        if self._task.check_mode or has_nothing_to_do:
            return {"changed": state in ("kept", "restored"), "needs_playbooks": False}
        if state == "restored":
            await_campaigns(self.variables, Display().display, interrupted)
        cluster = loaded_cluster().view(self.variables)
        provide_values(self.variables)
        with connected(self, self.variables, [*cluster.nodes, *cluster.observers]) as hosts:
            restorer = restorer_of(self.variables, cluster, hosts)
            if state == "started":
                restorer.start_units()
                return {"changed": True}
            if state == "kept":
                return self._keep(restorer)
            if state == "restored":
                return self._restore(restorer)
            if problem := restorer.await_health(interrupted):
                return {"failed": True, "msg": problem, "testbed_exit": int(ExitStatus.CLUSTER_NOT_HEALTHY)}
            wear.note_repair(self.paths)
            return {"changed": False}

    def _keep(self, restorer: Restorer) -> dict[str, Any]:
        if not self.variables.get("testbed_restores"):
            restorer.discard()  # from before the system had reset steps
            return {"changed": False}
        if self.variables.get("testbed_is_repair") and restorer.is_current():
            return {"changed": False}
        began_s = time.monotonic()
        if problem := restorer.keep():
            Display().warning(f"Every reset will run the playbooks again, as {problem}")
        wear.note_deployed_state(self.paths)
        return {"changed": True, "seconds": round(time.monotonic() - began_s, 2)}

    def _restore(self, restorer: Restorer) -> dict[str, Any]:
        self._require_vacant(restorer)
        if self.lab.site.twin.stand_ins.certificates:  # a killed rehearsal may have left challenges on
            with contextlib.suppress(LabError):
                standing_in_of(self.lab, self.paths, self.variables).check_challenges(0)
        began_s = time.monotonic()
        reason = restorer.boot()
        if not reason:
            restorer.start_units()
            if lack := restorer.await_deployed(interrupted):
                reason = f"{NOT_HEALTHY}: {lack.words}"
        if reason:
            Display().display(f"Running the playbooks again, as {reason}")
        seconds = round(time.monotonic() - began_s, 2)
        if not reason:
            wear.note_deployed_state(self.paths)
            Display().display(f"{seconds:6.1f} s  Return to the deployed state")
        return {"changed": True, "needs_playbooks": bool(reason), "seconds": seconds}

    def _require_vacant(self, restorer: Restorer) -> None:
        """Raise LabError if a host is locked, or a run or a fault is active. A host may be off."""
        if not self.paths.home.exists():
            raise LabError("the lab is not up; run `testbed up`")
        if restorer.disks:
            restorer.disks.thaw()
        admission = Admission()
        refuse_living(admission, power_client(self.paths.testbed_id, self.variables).ask("living")["runs"])
        question = {"run": "reset", "previous": None}
        answers = ask_all(restorer.hosts.by_name.values(), lambda host: host.ask("vacant", question))
        taken = [
            f"{name}: {printable(answer['taken'])}" for name, answer in answers.items() if answer.get("taken")
        ]
        if reasons := [*admission.reasons, *taken]:
            raise LabError(reasons[0])
