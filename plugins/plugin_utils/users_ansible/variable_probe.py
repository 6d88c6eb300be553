# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An action plugin for the user's own Ansible. It writes down the value of a variable, and connects nowhere.

It is copied beside a playbook, so it imports nothing of the testbed.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):  # type: ignore[misc]
    """Adds a line to `file`, as a task's result would reach the user's callbacks."""

    _requires_connection = False

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Write the variable's name and value, if that is text or a number."""
        arguments = self._task.args
        value = arguments["value"]
        if not (value is None or isinstance(value, (bool, dict, list))):
            with Path(arguments["file"]).open("a", encoding="utf-8") as file:
                file.write(json.dumps([str(arguments["name"]), str(value)]) + "\n")
        return {"changed": False}
