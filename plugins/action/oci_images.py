# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.oci_images`."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.cluster.service_nodes import remember_services
from ..plugin_utils.images.apparmor import profile_warnings
from ..plugin_utils.images.building import NOTHING_TO_BUILD, build_images
from ..plugin_utils.images.store import store_for
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.system.systems import all_systems


class ActionModule(ActionBase):  # type: ignore[misc]
    """Fetch all images, so that a missing one is reported before any node changes."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validation, given = self.validate_argument_spec({"build": {"type": "bool", "default": False}})
        systems = loaded_cluster().systems
        of_systems = [each.containers for each in systems.values() if each.containers]
        runs_here = task_vars["testbed_provider"] == "container"
        try:
            store = store_for(task_vars, self._templar)
            builds = given["build"] and not self._task.check_mode
            if builds and not sum(
                build_images(each, Display().display, Display().warning) for each in of_systems
            ):
                Display().warning(NOTHING_TO_BUILD)
            for containers in of_systems:
                for warning in containers.pulled_instead():
                    Display().warning(warning)
                for node in () if self._task.check_mode else containers.members:
                    image, _spec = containers.prepare(node, store, runs_here)
                    for warning in profile_warnings(store.unpacked / image.id) if runs_here else ():
                        Display().warning(warning)
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
        for name, system in systems.items():
            if system.compose and not self._task.check_mode:
                remember_services(system, all_systems()[name])
        return {**result, "changed": False}
