# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.site_map`."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils.ansible_adapter.connections import connected
from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.site_values import provide_values
from ..plugin_utils.engine.looking import Cartographer
from ..plugin_utils.engine.trying_load import loads_of
from ..plugin_utils.inputs.exit_status import ExitStatus
from ..plugin_utils.inputs.validation import InputError
from ..plugin_utils.plan.site import peer_groups
from ..plugin_utils.records.run_records import write_json
from ..plugin_utils.records.short_names import short_names
from ..plugin_utils.site_map.words import text_lines


class ActionModule(ActionBase):  # type: ignore[misc]
    """Watch the site without and with its load, and write its map to a file."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        result = super().run(tmp, task_vars)
        _validation, options = self.validate_argument_spec({"dest": {"type": "path", "required": True}})
        try:
            cluster = loaded_cluster().view(task_vars)
            provide_values(task_vars)
        except InputError as error:
            return {**result, "failed": True, "msg": str(error), "testbed_exit": int(ExitStatus.BAD_INPUT)}
        with connected(self, task_vars, [*cluster.nodes, *cluster.observers]) as hosts:
            site_map = Cartographer.of_cluster(cluster, hosts).idle_and_loaded(next(loads_of(cluster), None))
        groups = [group for system in cluster.workloads for group in peer_groups(system, cluster)]
        lines = list(text_lines(site_map, groups, short_names(list(cluster.nodes))))
        write_json(Path(options["dest"]), {"lines": lines, "map": site_map.model_dump()})
        return {**result, "changed": False}
