# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Remember that a twin's playbooks have stopped halfway, and decide how the next try begins.

Ansible keeps notifications only in memory. When the playbooks run again, the task that had notified a handler
changes nothing, so they can succeed although a service was never started or restarted.

So a try continues a failed one only if it runs the same files, and knows what was lost. It then notifies the
lost handlers itself. In every other case, the hosts first return to their last good state.
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from pydantic import BaseModel, ValidationError

from ...module_utils.linux.files import write_json
from ...module_utils.words import listed
from ..users_ansible.handlers import FollowUp, Handler
from .playbooks import PlaybookResult

FILE = "unfinished-playbooks.json"
FRESH_START = "For a fresh start, run `testbed down`, then `testbed up`."
MAX_NAMED = 5


class Unfinished(BaseModel):
    """The tries since the hosts were last in a good state. A lab has this record until one is complete."""

    checksum: str = ""
    """That of the repository which they have deployed."""
    was_interrupted: bool = False
    """Whether a try has ended without a result, so that its handlers are unknown."""
    handlers: list[Handler] = []
    """Those that were notified, and have not succeeded since."""
    changed_variables: list[str] = []
    """The variables in which a task has registered a change."""
    followed: list[FollowUp] = []
    """The tasks that wait for such a change, and have run."""
    changed_tasks: list[str] = []
    """The names and places of the tasks that have changed a host."""
    lost: str = ""
    """What even a try that has passed could not make up for."""

    @classmethod
    def read(cls, lab_folder: Path) -> Unfinished | None:
        """Return what a lab remembers; None if its last deployment is complete."""
        try:
            return cls.model_validate_json((lab_folder / FILE).read_bytes())
        except FileNotFoundError:
            return None
        except ValidationError:
            return cls(was_interrupted=True)

    def reason_to_start_over(self, checksum: str) -> str:
        """Return why a try with the repository of this checksum cannot continue these; empty if it can."""
        if self.was_interrupted:
            return "the last deployment was interrupted"
        if self.lost:
            return self.lost
        return "" if checksum == self.checksum else "the last deployment has failed with other files"


def remember(lab_folder: Path, unfinished: Unfinished | None) -> None:
    """Replace what a lab remembers."""
    if unfinished is None:
        (lab_folder / FILE).unlink(missing_ok=True)
    else:
        write_json(lab_folder / FILE, unfinished.model_dump(), durable=True)


def after_try(earlier: Unfinished, result: PlaybookResult, checksum: str) -> Unfinished:
    """Return what a try and the `earlier` ones have left undone. Pure."""
    handlers = [handler for handler in earlier.handlers if handler not in result.handlers.succeeded]
    if result.status:
        handlers += [handler for handler in result.handlers.pending if handler not in handlers]
    followed = [task for task in result.changes.follow_ups if task.has_run]
    changed_tasks = (f"{task.name!r} ({task.place})" for task in result.tasks if task.status == "changed")
    return Unfinished(
        checksum=checksum,
        handlers=handlers,
        changed_variables=sorted({*earlier.changed_variables, *result.changes.variables}),
        followed=list(dict.fromkeys([*earlier.followed, *followed])),
        changed_tasks=list(dict.fromkeys([*earlier.changed_tasks, *changed_tasks])),
        lost="" if result.status else _lost(earlier, result, handlers),
    )


def _lost(earlier: Unfinished, result: PlaybookResult, handlers: Sequence[Handler]) -> str:
    """Return what a try that has passed has left out because of the earlier ones."""
    if handlers:
        return f"these handlers of a failed try have not run: {name_handlers(handlers)}"
    followed = {(task.host, task.place) for task in earlier.followed}
    for task in result.changes.follow_ups:
        is_missing = not task.has_run and (task.host, task.place) not in followed
        if is_missing and not set(task.variables).isdisjoint(earlier.changed_variables):
            return f"the task {task.name!r} on {task.host} has missed a change of a failed try"
    return ""


def name_handlers(handlers: Sequence[Handler]) -> str:
    """Return the first of some handlers, each with its hosts."""
    hosts_by_name: dict[str, list[str]] = {}
    for handler in handlers:
        hosts_by_name.setdefault(handler.name, []).append(handler.host)
    parts = [f"{name!r} on {listed(hosts)}" for name, hosts in hosts_by_name.items()]
    if len(parts) > MAX_NAMED:
        parts[MAX_NAMED:] = [f"and {len(parts) - MAX_NAMED} more"]
    return "; ".join(parts)
