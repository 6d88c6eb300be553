# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""An action plugin for the user's own Ansible. It writes down how that Ansible would log in to a host.

It is copied beside a playbook, so it imports nothing of the testbed. It connects only if it gets `commands`.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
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
        settings = _ssh_settings(options, name) if connection.transport == "ssh" else {}
        for key, setting in (("remote_user", "user"), ("port", "port")):
            options[key] = options[key] or settings.get(setting, [None])[0]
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
            "ssh_words": _ssh_words(settings),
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


def _ssh_settings(options: dict[str, Any], name: str) -> dict[str, list[str]]:
    """Return what the user's own configuration of ssh says about a host; that needs no connection."""
    given = " ".join(options[key] or "" for key in ("ssh_args", "ssh_common_args", "ssh_extra_args"))
    command = ["ssh", "-G", *shlex.split(given), "--", options["host"] or name]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    settings: dict[str, list[str]] = {}
    for line in done.stdout.splitlines():
        key, _space, value = line.partition(" ")
        settings.setdefault(key, []).append(value)
    return settings


def _ssh_words(settings: dict[str, list[str]]) -> list[str]:
    """Return the arguments that ssh needs under sudo, or in the unit that reboots a host."""
    words = []
    if os.environ.get("SSH_AUTH_SOCK") and "identityagent" not in settings:
        words += ["-o", f'IdentityAgent="{os.environ["SSH_AUTH_SOCK"]}"']
    if os.environ.get("SUDO_UID") == str(os.getuid()):
        files = [("-F", "~/.ssh/config"), *(("-i", key) for key in settings.get("identityfile", ()))]
        for option, name in files:
            if Path(name).expanduser().is_file():
                words += [option, str(Path(name).expanduser())]
    return words
