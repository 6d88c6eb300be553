# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible, inside the seal: it records the tasks that fail.

The seal gets this file's text, so it imports nothing of the testbed, and works with old versions of Ansible.
"""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

FILE = "failed-tasks.jsonl"
MAX_CHARACTERS = 2000


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Appends a line to `FILE`, in the folder above this plugin's, for each failure that is not ignored."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_task_events"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        """Record a task that has failed."""
        if ignore_errors:
            return
        # Ansible 2.19 has made these names public.
        task, host, values = (
            getattr(result, name, None) or getattr(result, f"_{name}") for name in ("task", "host", "result")
        )
        items = [item for item in values.get("results") or () if hasattr(item, "get") and item.get("failed")]
        texts = (str(one.get(key) or "") for one in (values, *items) for key in ("msg", "cmd", "stderr"))
        record = {
            "host": host.get_name(),
            "name": task.get_name(),
            "place": task.get_path(),
            "action": task.action,
            "message": "\n".join(filter(None, texts))[:MAX_CHARACTERS],
        }
        with Path(__file__).parent.with_name(FILE).open("a", encoding="utf-8") as file:
            file.write(json.dumps(record) + "\n")

    def v2_runner_on_unreachable(self, result: Any) -> None:
        """Record a task whose host could not be reached."""
        self.v2_runner_on_failed(result)
