# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.examine`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.project.doctor.controller import examine_controller, examine_files
from ..plugin_utils.project.doctor.host import ExaminedHost


class ActionModule(ActionBase):  # type: ignore[misc]
    """Examine the task's host, and write the results to files whose names sort like the hosts."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        name = task_vars["inventory_hostname"]
        hostvars = task_vars["hostvars"]
        variables = hostvars[name]
        place = task_vars["ansible_play_hosts_all"].index(name)
        stem = Path(task_vars["testbed_answers_folder"], f"{place:05}")
        if name == "localhost":
            loaded = loaded_cluster()
            examinations = [
                examine_files(loaded.systems.values(), loaded.twin),
                examine_controller(variables, hostvars),
            ]
        else:
            examinations = [ExaminedHost(self, name, variables, stem.with_suffix(".keys")).examine(task_vars)]
        for number, examination in enumerate(examinations):
            stem.with_suffix(f".{number}.json").write_text(examination.model_dump_json(), encoding="utf-8")
        return {**result, "changed": False}
