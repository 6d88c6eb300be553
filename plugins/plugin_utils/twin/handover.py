# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What `testbed diff` and its steps hand each other. Each step is a playbook with a lab of its own.

The folders lie in /run, as they have secrets. Each lab has one, below the folder that all share.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import asdict
from pathlib import Path

from pydantic import BaseModel

from ...module_utils.linux.files import read_all, read_json, write_json, write_text
from ..users_ansible.outcome import TaskResult
from ..users_ansible.vault import VaultPassword

VARIABLE = "TESTBED_HANDOVER"
PASSWORDS = "passwords.json"


class Played(BaseModel):
    """How the user's playbooks have ended. If they have failed, the `reason` may have secrets."""

    status: int
    tasks: list[TaskResult] = []
    reason: str = ""
    obstacle: str = ""
    """A sentence if they may have failed only because the hosts are a twin's."""

    @property
    def has_changed(self) -> bool:
        """Whether any task has changed something."""
        return any(task.status == "changed" for task in self.tasks)

    @classmethod
    def of(cls, status: int, tasks: Sequence[TaskResult], last_lines: Iterable[str] = ()) -> Played:
        """Return the end of some tasks. If none has failed, Ansible's `last_lines` are the reason."""
        played = cls(status=status, tasks=list(tasks))
        if status:
            failed = [task for task in tasks if task.status in ("failed", "unreachable")]
            played.reason = failed[-1].reason if failed else "\n".join(last_lines)
            played.obstacle = failed[-1].obstacle if failed else ""
        return played


def own_folder() -> Path | None:
    """Return the folder of this step's lab; None if this process is no part of a diff."""
    return Path(os.environ[VARIABLE]) if VARIABLE in os.environ else None


def hand_over(folder: Path, record: BaseModel) -> None:
    """Leave a record, in the place of any other of its type."""
    write_text(folder / f"{type(record).__name__}.json", record.model_dump_json())


def take[Record: BaseModel](folder: Path, model: type[Record]) -> Record | None:
    """Return the record of some type, if there is one."""
    file = folder / f"{model.__name__}.json"
    return model.model_validate_json(file.read_bytes()) if file.exists() else None


def share_passwords(shared: Path, passwords: Sequence[VaultPassword]) -> None:
    """Give the steps the vaults' passwords, as they can ask neither the user nor a script's agent."""
    write_json(shared / PASSWORDS, list(map(asdict, passwords)))


def shared_passwords(shared: Path) -> list[VaultPassword]:
    """Return the passwords that the command has unlocked."""
    return [VaultPassword(**one) for one in read_json(shared / PASSWORDS)]


def share_secrets(shared: Path, values: Iterable[str]) -> None:
    """Let all further steps hide some values. Old hosts may still log those of the base."""
    write_json(shared / f"secrets-{os.getpid()}.json", list(values))


def shared_secrets(shared: Path) -> Iterator[str]:
    """Yield the secrets of all revisions that have been read so far."""
    for values in read_all(shared, "secrets-*.json"):
        yield from values
