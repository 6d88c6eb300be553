# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run tasks through a node's agent: one command over its connection, without sending a module.

If that agent is from another release, or damaged, the tasks in `RESCUED` bring their own.
"""

from __future__ import annotations

import json
import shlex
from typing import Any

from ...module_utils.paths import AGENT, ENROLMENT
from ...module_utils.remote_shell import PYTHON
from ..engine.answers import RETURNED, agent_failed, allowed
from ..packing.agent_archive import rescue_archive
from .arguments import documentation, documented_arguments
from .node_command import run_command

TASK = f"{PYTHON} {AGENT} task"
RESCUED = ("heal", "fault_info", "collect", "deployment")
# Runs the agent from standard input, on enrolled hosts only. /run is in memory: the disk may be full.
RESCUE = (
    f"test -e {ENROLMENT} && file=$(mktemp -p /run) || exit; "
    f'cat > "$file" && printf %s {{task}} | {PYTHON} "$file" task; rm -f "$file"'
)


def run_on_node(action: Any, task_vars: dict[str, Any]) -> dict[str, Any]:
    """Let the agent run an action plugin's task; returns the values that the module's documentation lists."""
    return ask_agent(action, _module(action), checked_arguments(action, task_vars))


def checked_arguments(action: Any, task_vars: dict[str, Any]) -> dict[str, Any]:
    """Return the arguments of an action plugin's task, checked against the module's documentation."""
    if "testbed_id" in task_vars:
        action._task.args.setdefault("testbed_id", task_vars["testbed_id"])
    _validation, arguments = action.validate_argument_spec(documented_arguments(_module(action)))
    return {key: value for key, value in arguments.items() if value is not None}


def _module(action: Any) -> str:
    return str(action._task.action.rpartition(".")[2])


def ask_agent(action: Any, module: str, arguments: dict[str, Any]) -> dict[str, Any]:
    """Let the agent run a module's task with these arguments, on the action plugin's host."""
    task = json.dumps({"module": module, "check": action._task.check_mode, "arguments": arguments})
    done = run_command(action, TASK, task.encode())
    answer = _answer(done, module)
    if answer is None and module in RESCUED:
        rescue = RESCUE.format(task=shlex.quote(task))
        again = run_command(action, rescue, rescue_archive())
        answer, done = _answer(again, module), again if again["stderr"].strip() else done
    return agent_failed(done["stderr"].strip() or done["stdout"]) if answer is None else answer


def _answer(done: dict[str, Any], module: str) -> dict[str, Any] | None:
    """Return the values of an agent's answer that its task may return; None if it gave no answer."""
    try:
        return allowed(
            json.loads(done["stdout"]),
            RETURNED[module] if module in RETURNED else documentation(module, "RETURN"),
        )
    except ValueError, TypeError, RecursionError:
        return None
