# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.twin_images`."""

from __future__ import annotations

from typing import Any

from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.twin_action import TwinAction
from ..plugin_utils.images.store import store_for
from ..plugin_utils.twin.host_images.building import HostImages
from ..plugin_utils.twin.inputs import stored


class ActionModule(TwinAction):
    """Make the root file systems of the hosts with `image.from`, before any node changes."""

    def carry_out(self) -> dict[str, Any]:
        store = store_for(self.variables, self._templar)
        images = HostImages(self.lab, store, self.paths.state_dir, Display().display, Display().warning)
        inputs = stored(self.original.secrets)
        nodes = {}
        for node in self.lab.cluster.node_specs():
            image = self.lab.cluster.image_of(node)
            if "from" not in image:
                continue
            packages = list(map(str, self.variables["hostvars"][node.name]["testbed_packages"]))
            if self._task.check_mode or inputs is None:
                folders = images.find(image, packages)
            else:
                folders = images.ensure(image, packages, inputs.inventory)
            nodes[node.name] = list(map(str, folders))
        return {"changed": images.has_built, "nodes": nodes}
