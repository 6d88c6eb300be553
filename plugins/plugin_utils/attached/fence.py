# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible: it fails each task that would run on a host outside a list.

`--limit` does not hold for `delegate_to`, whose host is known only in the task's worker. So this plugin
wraps the method with which a worker gets its connection. The user's Ansible gets this file's text, so it
imports nothing of the testbed, and works with old versions.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.callback import CallbackBase

ALLOWED_FILE = "allowed.json"
"""The names and addresses of the hosts that tasks may reach; beside this plugin."""
REFUSED_FILE = "refused.jsonl"
"""Has the host and the place of each task that was refused."""
CONTROLLER = ("localhost", "127.0.0.1", "::1")
WITHOUT_CONNECTION = ("add_host", "assert", "debug", "fail", "group_by", "include_vars", "set_fact")


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Changes Ansible before it forks its first worker."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_fence"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def __init__(self, *arguments: Any, **options: Any):
        super().__init__(*arguments, **options)
        try:
            # Imported here, so that an Ansible without it ends as below.
            from ansible.executor.task_executor import TaskExecutor

            allowed = json.loads(Path(__file__).with_name(ALLOWED_FILE).read_text(encoding="utf-8"))
            TaskExecutor._get_connection = _fenced(TaskExecutor._get_connection, {*allowed, *CONTROLLER})
        except (AttributeError, ImportError, OSError, ValueError) as error:
            # After any other exception, Ansible would warn, and run the playbook without this plugin.
            raise SystemExit(f"This Ansible cannot be kept to the attached hosts: {error}") from None


def _fenced(get_connection: Any, allowed: set[str]) -> Any:
    def get_allowed_connection(executor: Any, *arguments: Any, **options: Any) -> Any:
        task, host = executor._task, executor._host.get_name()
        target = str(task.delegate_to or host)
        action = task.action.replace("ansible.builtin.", "").replace("ansible.legacy.", "")
        if target not in allowed and action not in WITHOUT_CONNECTION:
            with Path(__file__).with_name(REFUSED_FILE).open("a", encoding="utf-8") as file:
                file.write(json.dumps([host, task.get_path() or ""]) + "\n")
            raise AnsibleError(f"{target} is outside the terms on which the hosts are attached")
        return get_connection(executor, *arguments, **options)

    return get_allowed_connection
