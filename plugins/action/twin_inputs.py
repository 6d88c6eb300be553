# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_inputs`."""

from __future__ import annotations

from typing import Any

from ansible.utils.display import Display

from ..module_utils.lab.image import TOOLS, require_tools
from ..module_utils.lab.site_network import TWIN_TOOLS
from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.twin import handover
from ..plugin_utils.twin.inputs import differences
from ..plugin_utils.twin.secrets import site_secrets
from ..plugin_utils.twin.way_out import try_open_hosts
from ..plugin_utils.users_ansible.installation import find_ansible


class ActionModule(TwinAction):
    """Read the user's inventory, unlock their vault and try the open hosts, before any node changes."""

    def carry_out(self) -> dict[str, Any]:
        if self.paths != self.original:  # a search's copy has the inputs of its original
            return {"changed": False}
        require_tools(TOOLS | TWIN_TOOLS)
        twin = self.lab.site.twin
        ansible = find_ansible(self.lab.folder, twin.ansible_playbook)
        inputs = self.read_inputs(ansible)
        if diff := handover.own_folder():
            handover.share_secrets(diff.parent, site_secrets(self.lab, inputs))
        for sentence in differences(self.lab, inputs.inventory):
            Display().display(sentence)
        if twin.uploads:
            images = " An image that they build trusts the twin's authority." if twin.runs_containers else ""
            Display().warning(
                f"The playbooks can write to {', '.join(twin.uploads)}. If they have real secrets for one of "
                f"these, such as a token, they can change real things there.{images}"
            )
        for sentence in try_open_hosts(self.lab, inputs.inventory):
            Display().warning(sentence)
        return {"changed": False}
