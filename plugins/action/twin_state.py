# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_state`."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ..module_utils.containers.deployed_disks import DeployedDisks
from ..module_utils.containers.twin_state import ORIGINS
from ..module_utils.lab.command import LabError
from ..module_utils.linux.files import write_json
from ..plugin_utils.ansible_adapter.campaign_lock import await_campaigns
from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.main_process import interrupted
from ..plugin_utils.ansible_adapter.power_client import power_client
from ..plugin_utils.ansible_adapter.site_values import provide_values
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.ansible_adapter.twin_check import check_deployment
from ..plugin_utils.ansible_adapter.twin_restorer import limits_of, restorer_of
from ..plugin_utils.ansible_adapter.twin_start import reason_to_return, return_to_good_state
from ..plugin_utils.engine.admission import Admission, refuse_living
from ..plugin_utils.engine.hosts import Hosts
from ..plugin_utils.inputs.exit_status import ExitStatus, failed_task
from ..plugin_utils.inputs.printable import printable
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.twin import unfinished, wear
from ..plugin_utils.twin.deployed_state import DeployedState
from ..plugin_utils.twin.deployed_units import DeployedUnits
from ..plugin_utils.twin.failed_units import failure_lines
from ..plugin_utils.twin.failure import FAILURE_FILE
from ..plugin_utils.twin.kept import MAX_NAMED, some
from ..plugin_utils.twin.restoring import NOT_HEALTHY, UNFINISHED, Restorer
from ..plugin_utils.twin.running import ask_all
from ..plugin_utils.twin.standing_in import standing_in_of

NOT_DEPLOYED = "The last deployment has not finished. Run `testbed up`."


class ActionModule(TwinAction):
    """Keep the deployed state of a twin, or return to it."""

    def carry_out(self) -> dict[str, Any]:
        state = self.options["state"]
        if state == "due":
            return self._what_is_due()
        if state == "outdated":
            return {"changed": False, "is_outdated": self._announce_deployment()}
        if state == "clean":
            return {"changed": not self._task.check_mode and self._clean()}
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
                restorer.await_deployed(interrupted)  # the playbooks may repair whatever it lacks
                return {"changed": True}
            if state == "checked":
                return self._check(restorer)
            if state == "kept":
                result = self._keep(restorer)
                unfinished.remember(self.paths.home, None)
                return result
            if state == "restored":
                return self._restore(restorer)
            if problem := restorer.await_health(interrupted):
                return failed_task(problem, ExitStatus.CLUSTER_NOT_HEALTHY)
            wear.note_repair(self.paths)
            return {"changed": False}

    @property
    def _is_repair(self) -> bool:
        return bool(self.variables.get("testbed_is_repair"))

    def _what_is_due(self) -> dict[str, Any]:
        """Return whether a reset is due, and why the twin is not healthy whatever its hosts say."""
        state = DeployedState.read(self.paths.home)
        units = DeployedUnits.read(self.paths.home)
        is_unfinished = unfinished.Unfinished.read(self.paths.home) is not None
        problems = [NOT_DEPLOYED] if is_unfinished or self._was_never_deployed else []
        comparisons = loaded_cluster().comparisons.values()
        failed = [
            one for each in comparisons for row in each.failed_rows if not row.excuse for one in row.failures
        ]
        if not comparisons:
            failed = [failure for failure in units.failed if not failure.obstacle]
        return {
            "changed": False,
            "is_due": wear.is_reset_due(self.paths) or (is_unfinished and state is not None),
            "problems": [*problems, *(f"Since the deployment: {one.diagnosis.why[0]}" for one in failed)],
        }

    def _announce_deployment(self) -> bool:
        """Say if a test has to wait for the playbooks; returns whether it has."""
        if self._task.check_mode:
            return False
        state = DeployedState.read(self.paths.home)
        # A twin has neither record if it is not up, or if Molecule deploys it.
        checksums = {DeployedUnits.read(self.paths.home).checksum, state.checksum if state else ""} - {""}
        if unfinished.Unfinished.read(self.paths.home) and not state:
            reason = "The last deployment has not finished"
        elif checksums - {self.lab.checksum}:
            reason = "The repository has changed" + (
                f" ({some(self.lab.changes)})" if self.lab.changes else ""
            )
        else:
            return False
        await_campaigns(self.variables, Display().display, interrupted)
        Display().display(f"twin      {reason}, so your playbooks run first.")
        return True

    @property
    def _was_never_deployed(self) -> bool:
        return self.paths.home.exists() and not (self.paths.home / ORIGINS).exists()

    def _clean(self) -> bool:
        """Return the hosts to their last good state if the playbooks must not build on the present one."""
        names = [node.name for node in self.lab.cluster.nodes]
        is_in_campaign = "testbed_campaign_options" in self.variables
        reason = reason_to_return(self.paths, names, self.lab.checksum, is_in_campaign or self._is_repair)
        if not reason:
            return False

        def prepare(used: Sequence[str]) -> None:
            if not is_in_campaign:
                await_campaigns(self.variables, Display().display, interrupted)
                with connected(self, self.variables, used) as hosts:
                    self._require_vacant(hosts, DeployedDisks(self.paths, used))
            Display().display(f"twin      The hosts return to their last good state, as {reason}.")

        hostvars = self.variables["hostvars"]
        has_containers = self.lab.cluster.provider == "container"
        limits = {name: limits_of(hostvars[name]) for name in names if has_containers}
        return return_to_good_state(self.paths, limits, self.lab.checksum, prepare)

    def _check(self, restorer: Restorer) -> dict[str, Any]:
        """Record the units that the playbooks have left, unless the site does not serve."""
        if self._is_repair and restorer.is_current():  # the repair waits for the site itself
            return {"changed": False}
        problems, failures = check_deployment(self, restorer)
        for line in failure_lines(failures):
            Display().display(line, screen_only=True)
        if problems:
            return self._not_serving(
                [*problems, *(failure.diagnosis.why[0] for failure in failures[:MAX_NAMED])]
            )
        return {"changed": False}

    def _not_serving(self, lines: list[str]) -> dict[str, Any]:
        tries = unfinished.Unfinished.read(self.paths.home)
        if tries and tries.changed_tasks and DeployedState.read(self.paths.home):
            lines.append(f"These tasks have made changes since it last served: {some(tries.changed_tasks)}.")
        if FAILURE_FILE in self.variables:
            write_json(Path(self.variables[FAILURE_FILE]), " ".join(lines))
        lines.append(
            "The lab stays up: look with `testbed ssh`. If the load is wrong, correct it in system.yml."
        )
        return failed_task("\n".join(lines), ExitStatus.CLUSTER_NOT_HEALTHY)

    def _keep(self, restorer: Restorer) -> dict[str, Any]:
        if not self.variables.get("testbed_restores"):
            restorer.discard()  # from before the system had reset steps
            return {"changed": False}
        if self._is_repair and restorer.is_current():
            return {"changed": False}
        began_s = time.monotonic()
        if problem := restorer.keep():
            Display().warning(f"Every reset will run the playbooks again, as {problem}")
        wear.note_deployed_state(self.paths)
        return {"changed": True, "seconds": round(time.monotonic() - began_s, 2)}

    def _restore(self, restorer: Restorer) -> dict[str, Any]:
        self._require_vacant(restorer.hosts, restorer.disks)
        if self.lab.site.twin.stand_ins.certificates:  # a killed rehearsal may have left challenges on
            with contextlib.suppress(LabError):
                standing_in_of(self.lab, self.paths, self.variables).check_challenges(0)
        restorer.confirm_companions(interrupted)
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

    def _require_vacant(self, hosts: Hosts, disks: DeployedDisks | None) -> None:
        """Raise LabError if a host is locked, or a run or a fault is active. A host may be off."""
        if not self.paths.home.exists():
            raise LabError("the lab is not up; run `testbed up`")
        if disks:
            disks.thaw()
        admission = Admission()
        refuse_living(admission, power_client(self.paths.testbed_id, self.variables).ask("living")["runs"])
        question = {"run": "reset", "previous": None}
        answers = ask_all(hosts.by_name.values(), lambda host: host.ask("vacant", question))
        taken = [
            f"{name}: {printable(answer['taken'])}" for name, answer in answers.items() if answer.get("taken")
        ]
        if reasons := [*admission.reasons, *taken]:
            raise LabError(reasons[0])
