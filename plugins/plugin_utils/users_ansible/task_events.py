# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A callback plugin for the user's Ansible: it records each task on each host, and the pending handlers.

That Ansible gets this file's text, so it imports nothing of the testbed, and works with old versions.
"""

from __future__ import annotations

import json
import re
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ansible.playbook.handler import Handler
from ansible.plugins.callback import CallbackBase

FILE = "tasks.jsonl"
HANDLERS_FILE = "handlers.jsonl"
CHANGES_FILE = "changes.jsonl"
LOST_HANDLERS_FILE = "lost-handlers.json"
MAX_CHARACTERS = 2000
LAST_LINES = 10


class CallbackModule(CallbackBase):  # type: ignore[misc]
    """Appends a line to `FILE`, in the folder above this plugin's, when a task starts and when it ends.

    It appends one to `HANDLERS_FILE` when a handler is notified and when it has run. Ansible reports a
    notification only once it flushes the handlers, which a failed host never reaches. So this plugin looks
    up the handlers of each changed task itself. `CHANGES_FILE` has the same for `when: x is changed`.

    `LOST_HANDLERS_FILE` may list the handlers that a failed try has left pending. The first task that names
    one of them notifies it, although that task now changes nothing.
    """

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "foundation_testbed_task_events"
    CALLBACK_NEEDS_ENABLED = False
    CALLBACK_NEEDS_WHITELIST = False

    def __init__(self, *arguments: Any, **options: Any):
        super().__init__(*arguments, **options)
        self._began_wall_s: dict[tuple[str, str], float] = {}
        self._play: Any = None
        self._delegates: dict[tuple[str, str], list[str]] = {}
        """The hosts on which the items of a delegated loop have failed, by host and task."""
        self._failed_items: dict[tuple[str, str], list[Any]] = {}
        """By host and task. Since Ansible 2.22, a loop's result does not say which items have failed."""
        self._pending: dict[tuple[str, str], str] = {}
        """The written names of the pending handlers, by host and `_identity`."""
        lost = _path(LOST_HANDLERS_FILE)
        self._lost = set(map(tuple, json.loads(lost.read_text(encoding="utf-8")))) if lost.exists() else set()

    def v2_playbook_on_play_start(self, play: Any) -> None:
        """Keep the play, which has the handlers."""
        self._play = play

    def v2_playbook_on_notify(self, handler: Any, host: Any) -> None:
        """Record a handler that is about to run; a loop may have notified it by a name for each item."""
        self._note_pending(host.get_name(), handler)

    def v2_runner_on_start(self, host: Any, task: Any) -> None:
        """Record that a task has started."""
        self._began_wall_s[host.get_name(), task._uuid] = time.time()
        self._record(host, task, "unfinished")

    def v2_runner_on_ok(self, result: Any) -> None:
        """Record a task that has succeeded."""
        host, task, values = _parts(result)
        self._record(host, task, "changed" if values.get("changed") else "ok")
        for handler in _notified_handlers(task, self._play) if task.notify else ():
            is_lost = (host.get_name(), _written_name(handler)) in self._lost
            if is_lost:
                self._lost.remove((host.get_name(), _written_name(handler)))
            if is_lost and not values.get("changed"):
                handler.notify_host(host)
            if is_lost or values.get("changed"):
                self._note_pending(host.get_name(), handler)
        if values.get("changed") and task.register:
            names = [task.register] if isinstance(task.register, str) else task.register
            for name in names:
                _append(CHANGES_FILE, {"registered": str(name)})
        _note_follow_up(host, task, has_run=True)

    def v2_runner_on_skipped(self, result: Any) -> None:
        """Record a task that was skipped."""
        host, task, _values = _parts(result)
        self._record(host, task, "skipped")
        _note_follow_up(host, task, has_run=False)

    def v2_runner_item_on_failed(self, result: Any) -> None:
        """Note a failed item, and the host to which it was delegated."""
        host, task, values = _parts(result)
        self._failed_items.setdefault((host.get_name(), task._uuid), []).append(dict(values))
        if task.delegate_to:
            self._delegates.setdefault((host.get_name(), task._uuid), []).append(str(task.delegate_to))

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        """Record a task that has failed."""
        host, task, values = _parts(result)
        self._record(host, task, "ignored" if ignore_errors else "failed", values)

    def v2_runner_on_unreachable(self, result: Any) -> None:
        """Record a task whose host could not be reached."""
        host, task, values = _parts(result)
        self._record(host, task, "ignored" if task.ignore_unreachable else "unreachable", values)

    def _record(self, host: Any, task: Any, status: str, failure: Any = None) -> None:
        now_s = time.time()
        delegates = self._delegates.pop((host.get_name(), task._uuid), [])
        failed_items = self._failed_items.pop((host.get_name(), task._uuid), [])
        if status in ("failed", "unreachable") and task.delegate_to and not delegates:
            delegates = [str(task.delegate_to)]
        record = {
            "host": host.get_name(),
            "name": _written_name(task),
            "place": task.get_path() or "",
            "action": task.action,
            "status": status,
            "began_wall_s": self._began_wall_s.get((host.get_name(), task._uuid), now_s),
            "ended_wall_s": now_s,
            "message": _message([failure, *failed_items]) if failure else "",
            "reason": _reason([*failed_items, failure][0]) if failure else "",
            "delegates": delegates,
        }
        _append(FILE, record)
        if isinstance(task, Handler) and status in ("ok", "changed", "skipped", "ignored"):
            self._note_done(host.get_name(), task)

    def _note_pending(self, host: str, handler: Any) -> None:
        is_meta = handler.action.rpartition(".")[2] == "meta"  # Ansible reports no result of these
        if not is_meta and (host, _identity(handler)) not in self._pending:
            name = _written_name(handler)
            self._pending[host, _identity(handler)] = name
            _append(HANDLERS_FILE, {"host": host, "name": name, "is_pending": True})

    def _note_done(self, host: str, handler: Any) -> None:
        for pending_host, identity in list(self._pending):
            if identity == _identity(handler) and (pending_host == host or handler.run_once):
                name = self._pending.pop((pending_host, identity))
                _append(HANDLERS_FILE, {"host": pending_host, "name": name, "is_pending": False})


def _note_follow_up(host: Any, task: Any, has_run: bool) -> None:
    """Record a task whose condition asks about a change."""
    words = re.findall(r"[A-Za-z_]\w*", str(task.when))
    if "changed" in words or "change" in words:
        own = {"host": host.get_name(), "name": _written_name(task), "place": task.get_path() or ""}
        _append(CHANGES_FILE, {**own, "variables": words, "has_run": has_run})


def _path(name: str) -> Path:
    return Path(__file__).parent.with_name(name)


def _append(name: str, record: dict[str, Any]) -> None:
    with _path(name).open("a", encoding="utf-8", errors="replace") as file:
        file.write(json.dumps(record, ensure_ascii=False) + "\n")


def _notified_handlers(task: Any, play: Any) -> Iterator[Any]:
    """Yield the handlers that a task notifies. Of several with one name, the one that runs is first."""
    notifications = [task.notify] if isinstance(task.notify, str) else task.notify
    for block in reversed(play.handlers):
        for handler in block.block:
            if not isinstance(handler, Handler):
                continue
            topics = [handler.listen] if isinstance(handler.listen, str) else handler.listen or []
            names = [handler.name, handler.get_name(), handler.get_name(include_role_fqcn=False), *topics]
            if any(notification in names for notification in notifications):
                yield handler


def _identity(handler: Any) -> str:
    """Return what tells handlers apart: Ansible runs only one of those with the same name."""
    source = getattr(handler, "_ds", None)
    name = source.get("name") if isinstance(source, dict) else handler.name
    return str(name or handler._uuid)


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


def _message(failures: list[Any]) -> str:
    texts = (str(one.get(key) or "") for one in failures for key in ("msg", "cmd", "stderr"))
    return "\n".join(filter(None, texts))[:MAX_CHARACTERS]


def _reason(failure: Any) -> str:
    """Return why a task or an item has failed. A program usually says so at the end of its output."""
    lines = []
    for key in ("censored", "msg", "reason", "stderr", "module_stderr", "stdout", "module_stdout"):
        lines += str(failure.get(key) or "").strip().splitlines()[-LAST_LINES:]
    return "\n".join(line[:MAX_CHARACTERS] for line in lines)
