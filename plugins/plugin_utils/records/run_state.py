# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""`run.json`: what the controller knows about a run. Only `RunState.write` writes the file."""

from __future__ import annotations

import contextlib
import json
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Literal

from pydantic import BaseModel, ConfigDict

from .run_options import RunOptions
from .run_records import write_json

NAME = "run.json"


class _Record(BaseModel):
    model_config = ConfigDict(extra="allow", validate_assignment=True)


class Step(_Record):
    """A step of the run's life, in seconds since the controller began."""

    name: str
    started_s: float
    ended_s: float | None = None


class Refused(_Record):
    """Why a run was not started, and the exit status for it."""

    reasons: list[str]
    status: int


class Stopped(_Record):
    """Who ended a run early, and at which of its seconds."""

    by: Literal["user", "condition", "error"]
    at_s: float | None
    reason: str


class AskedAgain(_Record):
    """From which of its seconds a hung episode got a second wait, and what it had not answered."""

    at_s: float
    reason: str


class RunState(_Record, RunOptions):
    """The file has only the fields that were set. Only an episode of a campaign has options."""

    format: int = 1
    run: str = ""
    scenario: str = ""
    seed: int | None = None
    command: str = ""
    provider: str = ""
    episode: bool = False
    """Whether the run is one of a campaign: it has no probes and metrics."""
    follows: str = ""
    """The episode before it in its chain; empty if it follows a reset."""
    fail_at_boot: list[str] = []
    """The groups that have failed in a watched boot, and run only because a reset has helped them."""
    since_wall_ns: dict[str, int] = {}
    """By node, until when that episode has judged the logs and exits."""
    synced_at_reset: list[str] = []
    """The nodes whose disks were synced before their servers started, and are not synced again."""
    records_exits: bool = False
    """Whether its nodes must record the exits of their servers; those of earlier releases did not."""
    hides_secrets: bool = False
    """Whether its records lack the known secrets. Earlier releases hid those only in their reports."""
    warnings: list[str] = []
    without_effect: dict[str, list[str]] = {}
    """By host of a twin, the kernel settings that its container cannot have."""
    stood_in: list[dict[str, str]] = []
    """What a twin has stood in for (`stood_in.py`)."""
    client_settings: Any = None
    requests: Any = None
    """The operations of a ready-made client, with their placeholders (`plan/requests.py`)."""
    versions: dict[str, Any] = {}
    agent_sha256: str = ""
    core_sha256: str = ""
    roles_sha256: dict[str, str] = {}
    to_deploy: dict[str, list[str]] = {}
    """By host, the systems whose roles had to be deployed before the run."""
    began_wall_ns: int = 0
    steps: list[Step] = []
    steady_state: dict[str, Any] = {}
    test_commands: list[tuple[str, str]] = []
    """The nodes and the names of Antithesis's test commands that were chosen for the run."""
    refused: Refused | None = None
    clock_offset_ms: dict[str, float] = {}
    clock_error_ms: dict[str, float] = {}
    start_wall_ns: int | None = None
    started_at: str = ""
    armed_at_ns: int | None = None
    aborted: list[str] = []
    """Why the run could not start, although it was admitted."""
    declined: list[str] = []
    """Hosts that refused their part, and so have no records."""
    stopped: Stopped | None = None
    asked_again: AskedAgain | None = None
    wall_s: float | None = None
    """The duration of the whole run, once it is judged."""

    @classmethod
    def read(cls, folder: Path) -> RunState:
        """Read the file of a run; raises OSError or ValueError."""
        return cls.model_validate(json.loads((folder / NAME).read_bytes()))

    def write(self, folder: Path) -> None:
        """Replace the file of a run."""
        write_json(folder / NAME, self.model_dump(exclude_unset=True))

    @property
    def ends_early(self) -> bool:
        """Whether the run could not start, or was stopped."""
        return bool(self.aborted or self.stopped)

    def begin_step(self, name: str | None) -> None:
        """End the last step now, and begin a new one unless `name` is None."""
        now_s = round(time.time() - self.began_wall_ns / 1e9, 3)
        for step in self.steps:
            step.ended_s = now_s if step.ended_s is None else step.ended_s
        self.steps = [*self.steps, *([Step(name=name, started_s=now_s)] if name else [])]


@contextlib.contextmanager
def editing(folder: Path) -> Iterator[RunState]:
    """Yield the state of a run, and then write it. Only one step of a run may do so at a time."""
    state = RunState.read(folder)
    yield state
    state.write(folder)
