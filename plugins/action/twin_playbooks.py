# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_playbooks`."""

from __future__ import annotations

import shutil
from typing import Any

from ansible.utils.color import ANSIBLE_COLOR
from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.twin.failure import explain_failure
from ..plugin_utils.twin.inputs import stored
from ..plugin_utils.twin.kernel_limits import settings_without_effect
from ..plugin_utils.twin.playbooks import Deployment, PlaybookResult
from ..plugin_utils.users_ansible.installation import find_ansible

LOG = "playbooks.log"


class ActionModule(TwinAction):
    """Run the user's playbooks inside the twin's seal."""

    def carry_out(self) -> dict[str, Any]:
        if self._task.check_mode:
            return {"changed": True}
        result = self._deploy(self._deployment())
        if result.status == 0:
            return {"changed": True, "blocked": result.blocked}
        log = self.paths.home / LOG
        if self.paths != self.original:  # the copy is about to be removed
            kept = self.original.home / f"copy-{LOG}"
            kept.touch(0o600)
            shutil.copyfile(log, kept)
            log = kept
        message = "\n".join(explain_failure(result, self.lab, log))
        return {"failed": True, "msg": message, "testbed_exit": int(ExitStatus.TESTBED_FAILED)}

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

    def _deploy(self, deployment: Deployment) -> PlaybookResult:
        """Run the playbooks. Their output may have a vault's values, so a search's log does not get it."""
        is_shown = "testbed_campaign_options" not in self.variables
        (self.paths.home / LOG).touch(0o600)
        with (self.paths.home / LOG).open("w", encoding="utf-8", buffering=1) as log:

            def show(line: str) -> None:
                print(line, file=log)
                if is_shown:
                    Display().display(line, screen_only=True)

            ansible = deployment.ansible
            show(
                f"playbooks {' '.join(self.lab.site.twin.playbooks)}, by {ansible.program} {ansible.version}"
            )
            result = deployment.run_playbooks(show, in_colour=is_shown and bool(ANSIBLE_COLOR))
            for line in settings_without_effect(self.paths, deployment.lab_addresses):
                show(line)
            return result
