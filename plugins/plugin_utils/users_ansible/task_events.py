# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible: it records each task on each host.

That Ansible gets this file's text, so it imports nothing of the testbed, and works with old versions.
"""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase

FILE = "tasks.jsonl"
MAX_CHARACTERS = 2000


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Appends a line to `FILE`, in the folder above this plugin's, when a task starts and when it ends."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_task_events"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def __init__(self, *arguments: Any, **options: Any):
        super().__init__(*arguments, **options)
        self._began_wall_s: dict[tuple[str, str], float] = {}

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        """Record that a task has started."""
        self._began_wall_s[host.get_name(), task._uuid] = time.time()
        self._record(host, task, "unfinished")

    def v2_runner_on_ok(self, result: Any) -> None:
        """Record a task that has succeeded."""
        host, task, values = _parts(result)
        self._record(host, task, "changed" if values.get("changed") else "ok")

    def v2_runner_on_skipped(self, result: Any) -> None:
        """Record a task that was skipped."""
        host, task, _values = _parts(result)
        self._record(host, task, "skipped")

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        """Record a task that has failed."""
        host, task, values = _parts(result)
        self._record(host, task, "ignored" if ignore_errors else "failed", _message(values))

    def v2_runner_on_unreachable(self, result: Any) -> None:
        """Record a task whose host could not be reached."""
        host, task, values = _parts(result)
        self._record(host, task, "ignored" if task.ignore_unreachable else "unreachable", _message(values))

    def _record(self, host: Any, task: Any, status: str, message: str = "") -> None:
        now_s = time.time()
        record = {
            "host": host.get_name(),
            "name": _written_name(task),
            "place": task.get_path() or "",
            "action": task.action,
            "status": status,
            "began_wall_s": self._began_wall_s.get((host.get_name(), task._uuid), now_s),
            "ended_wall_s": now_s,
            "message": message,
        }
        with Path(__file__).parent.with_name(FILE).open("a", encoding="utf-8", errors="replace") as file:
            file.write(json.dumps(record, ensure_ascii=False) + "\n")


def _parts(result: Any) -> tuple[Any, Any, Any]:
    """Return a result's host, task and values. Ansible 2.19 has made their names public."""
    if hasattr(result, "host"):
        return result.host, result.task, result.result
    return result._host, result._task, result._result


def _written_name(task: Any) -> str:
    """Return a task's name without the values of its templates, which may come from a vault."""
    source = getattr(task, "_ds", None)
    name = (source.get("name") if isinstance(source, dict) else task.name) or task.action
    return f"{task._role.get_name()} : {name}" if task._role else str(name)


def _message(values: Any) -> str:
    items = [item for item in values.get("results") or () if hasattr(item, "get") and item.get("failed")]
    texts = (str(one.get(key) or "") for one in (values, *items) for key in ("msg", "cmd", "stderr"))
    return "\n".join(filter(None, texts))[:MAX_CHARACTERS]
