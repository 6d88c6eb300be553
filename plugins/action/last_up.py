# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Controller side of `foundation.testbed.last_up`."""

from __future__ import annotations

import json
from collections.abc import Mapping
from hashlib import sha256
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase

from ..plugin_utils.ansible_adapter.loaded_cluster import loaded_cluster
from ..plugin_utils.ansible_adapter.node_task import ask_agent, checked_arguments
from ..plugin_utils.cluster.checksums import role_checksum
from ..plugin_utils.packing.agent_archive import ROOT, agent_checksum, role_checksums

PREPARING_ROLES = ("node", "network", "observer")
# Ansible's own variables include passwords and the verbosity.
IGNORED = ("ansible_", "testbed_last_up", "testbed_build")


class ActionModule(ActionBase):  # type: ignore[misc]
    """Give the node's agent the checksum of the inputs."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        result, given = super().run(tmp, task_vars), checked_arguments(self, task_vars)
        if task_vars.get("testbed_attached"):  # such a host gets nothing but the agent
            return {**result, "inputs": "", "prepared": True, "deployed": True}
        variables = task_vars["hostvars"][task_vars["inventory_hostname"]]
        systems = list(variables.get("testbed_applications", ()))
        inputs = given.get("record") or _inputs(variables, systems)
        request = {**given, "record": "record" in given, "inputs": inputs, "systems": systems}
        answer = ask_agent(self, "last_up", request)
        return {
            **result,
            "inputs": inputs,
            "prepared": answer.get("prepared") is True,
            "deployed": answer.get("deployed") is True and variables.get("testbed_self_contained", False),
        }


def _inputs(variables: Mapping[str, Any], systems: list[str]) -> str:
    values = {name: _text(variables, name) for name in variables if not name.startswith(IGNORED)}
    preparing = [role_checksum(ROOT / "roles" / name) for name in PREPARING_ROLES]
    described = loaded_cluster().systems
    inputs = [values, preparing, role_checksums(systems, described), agent_checksum(described)]
    return sha256(json.dumps(inputs, sort_keys=True).encode()).hexdigest()


def _text(variables: Mapping[str, Any], name: str) -> str:
    try:
        return json.dumps(variables[name], default=str)
    except AnsibleError, TypeError:  # such as a template that needs a role's defaults
        return ""
