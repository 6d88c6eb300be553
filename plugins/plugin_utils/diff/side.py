# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""One of the two labs of a diff, with the copy of the repository from which it is deployed.

A revision is deployed by the testbed's usual playbooks, in that copy. The base and the change take turns in
one folder, as a playbook may write its own path into a file.
"""

from __future__ import annotations

import contextlib
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from hashlib import sha256
from json import dumps
from pathlib import Path
from typing import Any, NamedTuple

from pydantic import BaseModel

from ...module_utils.containers import copies
from ...module_utils.containers.kept_state import remove_kept_state
from ...module_utils.containers.lab import Lab
from ...module_utils.lab.command import remove_tree
from ...module_utils.lab.lock import locked
from ...module_utils.lab.paths import LabPaths
from ..inputs.ownership import HANDS_OVER
from ..inputs.printable import printable
from ..twin import handover

TREES = Path("/var/cache/foundation-testbed-diff")
"""It lies outside the folder of the labs, which a seal hides."""
POLL_S = 0.2
EXIT_S = 30.0
SHOWN_LINES = 4
NOT_FOR_STEPS = (HANDS_OVER, "GITHUB_STEP_SUMMARY")


class Interrupted(Exception):
    """The user has stopped the diff."""


class DiffLabs(NamedTuple):
    """The labs with the `old` and with the `fresh` hosts.

    The base is the kept state of the first. The second keeps the last change, which may be the next base.
    """

    old: LabPaths
    fresh: LabPaths

    @classmethod
    def of(cls, cluster_file: Path, state_dir: Path) -> DiffLabs:
        """Return the labs for one twin of one checkout."""
        digest = sha256(os.fsencode(cluster_file.resolve())).hexdigest()[:6]
        return cls(LabPaths(state_dir, f"r{digest}-old"), LabPaths(state_dir, f"s{digest}-new"))

    @property
    def shared(self) -> Path:
        """The folder in which the steps hand things over."""
        return self.old.secrets.with_name(f"{self.old.testbed_id}.diff")

    def remove(self, keeps_base: bool) -> None:
        """Remove all that a diff makes; raises LabError or OSError."""
        for lab in self:
            remove_lab(lab)
            remove_tree(TREES / lab.testbed_id)
            shutil.rmtree(lab.failures, ignore_errors=True)
            if not keeps_base:
                remove_kept_state(lab)
        remove_tree(self.shared)
        for folder in (TREES, self.shared.parent):
            with contextlib.suppress(OSError):  # other twins may have theirs there
                folder.rmdir()


def remove_lab(lab: LabPaths) -> None:
    """Remove a lab with its copies; raises LabError or OSError."""
    copies.remove_copies(lab)
    with locked(lab):
        Lab(lab).destroy()


def playbook_command(inventory: Path, playbooks: Sequence[str], variables: Mapping[str, Any]) -> list[str]:
    """Return the command for some playbooks of the testbed. It ends if the calling thread dies."""
    program = [sys.executable, "-m", "ansible.cli.playbook", "-i", str(inventory), "-e", dumps(variables)]
    names = (f"foundation.testbed.{name}" for name in playbooks)
    return ["setpriv", "--pdeathsig", "TERM", *program, *names]


@dataclass(frozen=True)
class Step:
    """Some playbooks that run on a side."""

    process: subprocess.Popen[bytes]
    folder: Path
    log: Path
    interrupted: Callable[[], bool]

    def await_record[Record: BaseModel](self, model: type[Record]) -> Record | None:
        """Return a record as soon as it is handed over; None if the step ends without. Raises Interrupted."""
        while True:
            has_ended = self._has_ended()
            if (record := handover.take(self.folder, model)) or has_ended:
                return record
            time.sleep(POLL_S)

    def await_end(self) -> int:
        """Return the exit status; raises Interrupted."""
        while not self._has_ended():
            time.sleep(POLL_S)
        return self.process.returncode

    def stop(self) -> None:
        """End it early."""
        end_process(self.process)

    def _has_ended(self) -> bool:
        if self.interrupted():
            raise Interrupted
        return self.process.poll() is not None

    @property
    def last_words(self) -> str:
        """The end of its output, and where the rest is."""
        lines = self.log.read_text(encoding="utf-8", errors="replace").splitlines()
        own = [line.strip() for line in lines if line.strip() and not line.startswith("details: ")]
        return f"{printable(' '.join(own[-SHOWN_LINES:]), 600)} See {os.path.relpath(self.log)}"


@dataclass(frozen=True)
class Side:
    """A `lab` and its copy of the repository at `top`. `project` and `inventory` are paths from there."""

    name: str
    lab: LabPaths
    home: Path
    """The folder with all its files."""
    subnet: str
    top: Path
    project: Path
    inventory: Path
    shared: Path
    logs: Path
    interrupted: Callable[[], bool]

    @property
    def tree(self) -> Path:
        """The copy of the repository. It has as many folders above it as the original."""
        return self.home / "root" / self.top.relative_to("/")

    @property
    def next_tree(self) -> Path:
        """Where the files wait that replace the `tree` during a run."""
        return self.home / "next"

    @property
    def handover(self) -> Path:
        """The folder for the records of its steps."""
        return self.shared / self.name

    @contextlib.contextmanager
    def playing(self, *playbooks: str, request: BaseModel, **variables: Any) -> Iterator[Step]:
        """Start some playbooks of the testbed in the copy. They have ended after the block."""
        remove_tree(self.handover)
        self.handover.mkdir()
        handover.hand_over(self.handover, request)
        log = self.logs / f"{self.name}.log"
        log.touch(0o600)
        project = self.tree / self.project
        environment = {name: value for name, value in os.environ.items() if name not in NOT_FOR_STEPS}
        environment |= {
            handover.VARIABLE: str(self.handover),
            "PWD": str(project),
            "ANSIBLE_STDOUT_CALLBACK": "foundation.testbed.quiet",
            "ANSIBLE_NOCOLOR": "true",
            "TESTBED_LOG": str(self.logs / f"{self.name}-tasks.log"),
        }
        with (
            log.open("ab") as output,
            subprocess.Popen(
                playbook_command(self.tree / self.inventory, playbooks, variables),
                cwd=project,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            ) as process,
        ):
            try:
                step = Step(process, self.handover, log, self.interrupted)
                yield step
                step.await_end()
            finally:
                end_process(process)


def end_process(process: subprocess.Popen[bytes]) -> None:
    """End a playbook, if it still runs. Ansible passes the signal on to its workers."""
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(EXIT_S)
    process.kill()
