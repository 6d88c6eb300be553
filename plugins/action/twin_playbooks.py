# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_playbooks`."""

from __future__ import annotations

import shutil
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import Any, TextIO

from ansible.utils.color import ANSIBLE_COLOR
from ansible.utils.display import Display

from ..module_utils.containers.deployed_disks import DeployedDisks
from ..module_utils.linux.files import write_json
from ..plugin_utils.ansible_adapter.download_prompt import ask_yes_or_no
from ..plugin_utils.ansible_adapter.main_process import is_attended, is_quiet, name_inner_task
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.inputs.exit_status import ExitStatus, failed_task
from ..plugin_utils.records.origins import write_origins
from ..plugin_utils.records.stood_in import read_stood_in, stood_in_lines
from ..plugin_utils.twin import handover, unfinished, wear
from ..plugin_utils.twin.authorities import LOCAL_FOLDER
from ..plugin_utils.twin.call_watch import store_calls, watching_calls
from ..plugin_utils.twin.deployed_state import PLAYBOOK_TIME
from ..plugin_utils.twin.failure import FAILURE_FILE, explain_absent_hosts, explain_failure, with_reason
from ..plugin_utils.twin.inputs import stored
from ..plugin_utils.twin.kernel_limits import settings_without_effect
from ..plugin_utils.twin.playbooks import AnsibleOutput, Deployment, PlaybookResult
from ..plugin_utils.twin.refused_calls import recording_refusals
from ..plugin_utils.twin.secret_stand_in import unused_values_warning
from ..plugin_utils.twin.standing_in import standing_in_of
from ..plugin_utils.twin.task_words import describe_changes, describe_failures
from ..plugin_utils.twin.unit_logs import HostReport, ask_hosts, describe_logs
from ..plugin_utils.users_ansible.installation import find_ansible

LOG = "playbooks.log"
LAST_LINES = 30


class Output:
    """The output of a deployment. It may have a vault's values, so only the lab's private log gets it."""

    def __init__(self, log: TextIO, is_shown: bool):
        self._log = log
        self._is_shown = is_shown
        self.shows_ansible = is_shown and not is_quiet()
        self.last_lines: deque[str] = deque(maxlen=LAST_LINES)

    def show(self, line: str) -> None:
        """Log and show a line of the testbed's."""
        print(line, file=self._log)
        if self._is_shown:
            Display().display(line, screen_only=True)

    def show_ansible(self, line: str) -> None:
        """Log a line of Ansible's, and show it only with -v."""
        self.last_lines.append(line)
        if self.shows_ansible:
            self.show(line)
        else:
            print(line, file=self._log)


class ActionModule(TwinAction):
    """Run the user's playbooks inside the twin's seal."""

    def carry_out(self) -> dict[str, Any]:
        if self._task.check_mode:
            return {"changed": True}
        deployment = self._deployment()
        earlier = unfinished.Unfinished.read(self.paths.home) or unfinished.Unfinished()
        standing_in = standing_in_of(self.lab, self.paths, self.variables)
        standing_in.set_up(deployment.inputs.inventory, may_open_hosts=self._can_ask)
        DeployedDisks(self.paths, deployment.lab_addresses).keep_blank()
        (self.paths.home / LOG).touch(0o600)
        with (self.paths.home / LOG).open("w", encoding="utf-8", buffering=1) as log:
            output = Output(log, self._is_shown)
            show = output.show
            if earlier.handlers:
                show(f"handlers  Left by a failed try: {unfinished.name_handlers(earlier.handlers)}")
            began_s = time.monotonic()
            wear.note_use(self.paths)
            # A kill leaves no time to note anything.
            interrupted = {"was_interrupted": True, "checksum": self.lab.checksum}
            unfinished.remember(self.paths.home, earlier.model_copy(update=interrupted))
            with (
                watching_calls(self.paths, deployment.absent) as calls,
                recording_refusals(self.paths, self.lab.site),
            ):
                result = self._deploy(deployment, output, earlier)
            undone = unfinished.after_try(earlier, result, self.lab.checksum)
            if diff := handover.own_folder():
                handover.hand_over(diff, handover.Played.of(result.status, result.tasks, output.last_lines))
            unfinished.remember(self.paths.home, undone)
            for line in settings_without_effect(self.paths, deployment.lab_addresses):
                show(line)
            standing_in.finish_deployment(result.tasks)
            if not (result.status or result.has_opened_hosts):
                standing_in.withdraw_spare_trust(deployment.inputs.inventory)
            for line in stood_in_lines(self.paths.home):
                show(line)
            if result.status:
                reports = self._show_failed_units(deployment, result, began_s, show)
                on_absent_hosts = explain_absent_hosts(result, deployment.absent, calls)
                return self._failure(result, reports, on_absent_hosts)
            given = self.lab.site.twin.stand_ins.given_secrets
            if unused := unused_values_warning(given, read_stood_in(self.paths.home)):
                show(f"warning   {unused}")
        store_calls(self.paths, calls)
        write_origins(self.paths.home, result.origins)
        write_json(self.paths.home / PLAYBOOK_TIME, round(time.monotonic() - began_s, 1))
        blocked = [refusal.host for refusal in result.blocked]
        return {"changed": True, "blocked": blocked, "must_start_over": bool(undone.lost)}

    def _failure(
        self,
        result: PlaybookResult,
        reports: dict[str, HostReport],
        on_absent_hosts: list[str],
    ) -> dict[str, Any]:
        if FAILURE_FILE in self.variables:
            write_json(Path(self.variables[FAILURE_FILE]), with_reason(result, self.lab.folder))
        log = self.paths.home / LOG
        if self.paths != self.original:  # the copy is about to be removed
            kept = self.original.home / f"copy-{LOG}"
            kept.touch(0o600)
            shutil.copyfile(log, kept)
            log = kept
        untrusted = [] if self.lab.site.twin.trusted_authorities else sorted(LOCAL_FOLDER.rglob("*.crt"))
        lines = explain_failure(result, reports, self.lab, log, on_absent_hosts, untrusted)
        return failed_task("\n".join(lines), ExitStatus.TESTBED_FAILED)

    def _deployment(self) -> Deployment:
        ansible = find_ansible(self.lab.folder, self.lab.site.twin.ansible_playbook)
        inputs = stored(self.original.secrets)
        if inputs is None or inputs.checksum != self.lab.checksum:
            inputs = self.read_inputs(ansible)
        hostvars = self.variables["hostvars"]
        addresses = {
            node.name: str(hostvars[node.name]["testbed_lab_address"]) for node in self.lab.cluster.nodes
        }
        return Deployment(self.lab, self.paths, addresses, ansible, inputs)

    @property
    def _is_shown(self) -> bool:
        return "testbed_campaign_options" not in self.variables

    @property
    def _can_ask(self) -> bool:
        return self._is_shown and is_attended()

    def _deploy(
        self, deployment: Deployment, output: Output, earlier: unfinished.Unfinished
    ) -> PlaybookResult:
        ansible = deployment.ansible
        playbooks = " ".join(self.lab.site.twin.playbooks)
        output.show(f"playbooks {playbooks}, by {ansible.program} {ansible.version}")
        ask = ask_yes_or_no if self._can_ask else None
        in_colour = output.shows_ansible and bool(ANSIBLE_COLOR)
        of_ansible = AnsibleOutput(output.show_ansible, in_colour, name_inner_task)
        result = deployment.run_playbooks(output.show, of_ansible, ask, earlier.handlers)
        if not output.shows_ansible:
            for line in describe_changes(result.tasks):
                output.show(line)
            if result.status:
                for line in describe_failures(result.tasks, result.status, output.last_lines):
                    output.show(line)
        return result

    def _show_failed_units(
        self, deployment: Deployment, result: PlaybookResult, began_s: float, show: Callable[[str], None]
    ) -> dict[str, HostReport]:
        """Show the logs of the failed hosts' failed units; returns the reports of the hosts that answer."""
        failed_hosts = [task.host for task in result.failed]
        answers = ask_hosts(self.paths, deployment.lab_addresses, failed_hosts, began_s)
        for line in describe_logs(answers):
            show(line)
        return {host: report for host, report in answers.items() if report}
