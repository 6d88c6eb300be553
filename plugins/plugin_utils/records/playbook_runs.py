# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`playbooks.json`: what the playbooks of a run did. It has none of their output, which may hold secrets."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

from pydantic import BaseModel, FiniteFloat, TypeAdapter

from ..users_ansible.outcome import PlaybookStatus, TaskStatus

NAME = "playbooks.json"


class RunTask(BaseModel):
    """One task on one host, in the run's time."""

    host: str
    name: str
    place: str
    status: TaskStatus
    from_s: FiniteFloat
    to_s: FiniteFloat

    @property
    def words(self) -> str:
        """The task's name, file and line."""
        return f'"{self.name}" ({self.place})' if self.place else f'"{self.name}"'


class PlaybookRun(BaseModel):
    """The playbook of one fault. It stays `running` if the controller has died meanwhile."""

    fault: str
    status: PlaybookStatus | Literal["running"]
    from_s: FiniteFloat
    again_s: FiniteFloat | None = None
    """With `twice`, when the first run was over. If that has changed nothing, no second one follows."""
    to_s: FiniteFloat | None = None
    exit_status: int | None = None
    cpu_s: FiniteFloat = 0.0
    """The CPU time of Ansible on the controller."""
    problem: str = ""
    tasks: list[RunTask] = []

    def having(self, *statuses: TaskStatus) -> list[RunTask]:
        """Return the tasks with one of these statuses."""
        return [task for task in self.tasks if task.status in statuses]


class TaskCost(RunTask):
    """A task that has changed something or has not succeeded, with what followed from it."""

    stopped: list[str] = []
    """The units that were stopped or restarted while it ran."""
    failed_requests: int = 0
    """Those that failed from its start until the next such task; hosts that ran it together share them."""


class JudgedPlaybook(BaseModel):
    """A playbook in the results of a run."""

    fault: str
    title: str
    has_succeeded: bool
    ending: str
    """How it has ended, in a sentence."""
    again_s: FiniteFloat | None = None
    tasks: list[TaskCost] = []


def read_playbook_runs(folder: Path, problems: list[str]) -> dict[str, PlaybookRun]:
    """Return the playbooks that a run has started, by fault; damage is added to `problems`."""
    try:
        runs = TypeAdapter(list[PlaybookRun]).validate_json((folder / NAME).read_bytes())
    except FileNotFoundError:
        return {}
    except OSError, ValueError:
        problems.append(f"{NAME} cannot be read.")
        return {}
    return {run.fault: run for run in runs}
