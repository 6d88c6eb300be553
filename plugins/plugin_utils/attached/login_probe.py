# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An action plugin for the user's own Ansible. It writes down how that Ansible would log in to a host.

It is copied beside a playbook, so it imports nothing of the testbed. It connects only if it gets `commands`.
"""

from __future__ import annotations

import json
import os
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.plugins.action import ActionBase

OF_CONNECTION = (
    "host", "port", "remote_user", "password", "private_key_file", "ssh_args", "ssh_common_args",
    "ssh_extra_args", "sftp_extra_args", "scp_extra_args", "ssh_executable", "timeout", "pipelining",
)  # fmt: skip
OF_BECOME = ("become_pass", "become_exe", "become_flags")


class ActionModule(ActionBase):  # type: ignore[misc]
    """Writes one file for each host into `folder`, as a task's result would reach the user's callbacks."""

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Write the options of the host's login, and the output of each command."""
        connection = self._connection
        name = task_vars["inventory_hostname"]
        options = {key: self._option(connection, key) for key in OF_CONNECTION}
        options.update({key: self._option(connection.become, key) for key in OF_BECOME})
        options["become_method"] = connection.become.name if connection.become else "sudo"
        options["python"] = self._task.args["python"] or constants.INTERPRETER_PYTHON
        outputs = []
        for command, as_root in self._task.args["commands"] if connection.transport == "ssh" else ():
            done = self._low_level_execute_command(
                command, sudoable=as_root and options["remote_user"] != "root"
            )
            if done["rc"]:
                return {"failed": True, "msg": done["stdout"][-300:] + done["stderr"][-300:]}
            outputs.append(done["stdout"])
        login = {
            "name": name,
            "groups": list(task_vars["group_names"]),
            "place": task_vars["groups"]["all"].index(name),
            "transport": connection.transport,
            "options": {key: str(value) for key, value in options.items() if value is not None},
            "outputs": outputs,
        }
        file = Path(self._task.args["folder"], f"{os.urandom(8).hex()}.login")
        file.write_text(json.dumps(login), encoding="utf-8")
        return {"changed": False}

    def _option(self, plugin: Any, key: str) -> Any:
        """Return a plugin's option. The command line and older versions keep some in the play's context."""
        try:
            value = plugin.get_option(key)
        except (AttributeError, KeyError):
            value = None
        return getattr(self._play_context, key, None) if value is None else value
