# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run tasks through a node's agent: one command over its connection, without sending a module."""

from __future__ import annotations

import json
from importlib import import_module
from typing import Any

from ansible.module_utils.common.yaml import yaml_load

from ...module_utils.paths import AGENT
from ..inputs.printable import printable

TASK = f"/usr/bin/python3 {AGENT} task"
MODULES = f"{__name__.partition('.plugins.')[0]}.plugins.modules"
SPECIFIED = ("type", "elements", "required", "default", "choices")


def run_on_node(action: Any, task_vars: dict[str, Any]) -> dict[str, Any]:
    """Let the agent run an action plugin's task; returns the values that the module's documentation lists."""
    module = action._task.action.rpartition(".")[2]
    options = _documentation(module, "DOCUMENTATION").get("options", {})
    specification = {
        name: {key: option[key] for key in SPECIFIED if key in option} for name, option in options.items()
    }
    if "testbed_id" in task_vars:
        action._task.args.setdefault("testbed_id", task_vars["testbed_id"])
    _validation, arguments = action.validate_argument_spec(
        {"testbed_id": {"type": "str", "required": True}, **specification}
    )
    given = {key: value for key, value in arguments.items() if value is not None}
    return ask_agent(action, module, given)


def ask_agent(action: Any, module: str, arguments: dict[str, Any]) -> dict[str, Any]:
    """Let the agent run a module's task with these arguments, on the action plugin's host."""
    task = {"module": module, "check": action._task.check_mode, "arguments": arguments}
    done = action._low_level_execute_command(TASK, in_data=json.dumps(task).encode())
    try:
        answer = json.loads(done["stdout"])
        returned = {"changed", "failed", "msg", *_documentation(module, "RETURN")}
        return {key: answer[key] for key in returned if key in answer}
    except (ValueError, TypeError, RecursionError):
        reason = printable((done["stderr"] or done["stdout"]).strip()[-300:]) or "no answer"
        return {
            "failed": True,
            "msg": f"the agent on this node failed: {reason}; "
            "if it is missing or old, apply the role foundation.testbed.node (playbooks/provision.yml)",
        }


def _documentation(module: str, part: str) -> dict[str, Any]:
    return dict(yaml_load(getattr(import_module(f"{MODULES}.{module}"), part)))
