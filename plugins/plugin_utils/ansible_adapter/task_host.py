# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A host that is reached by one command for each request, over an action plugin's connection."""

from __future__ import annotations

import base64
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...module_utils.paths import packed_run, run_dir
from ..engine.answers import Answer
from ..engine.hosts import ANSWER_S, Host, Settings
from ..inputs.printable import printable
from ..records.node_archive import MOST_BYTES
from .node_clock import measure_clock
from .node_command import run_command
from .node_task import ask_agent

PIECE_BYTES = 2**22


class TaskHost(Host):
    """Works over every connection, and with the agent of every release. The caller limits the time."""

    def __init__(self, name: str, settings: Settings, action: Any):
        super().__init__(name, settings)
        self._action = action

    def ask(self, task: str, arguments: Mapping[str, Any], timeout_s: float = ANSWER_S) -> Answer:
        """Let the agent run a task."""
        try:
            return ask_agent(self._action, task, {"testbed_id": self.settings.testbed_id, **arguments})
        except AnsibleConnectionFailure as error:
            return {"unreachable": True, "msg": str(error)}

    def read_clock(self) -> dict[str, float]:
        """Compare the host's clock with this machine's."""
        return measure_clock(self._action)

    def fetch(self, run: str, target: Path) -> None:
        """Copy the packed records of a run to a file. A login script that prints would break sftp and scp."""
        with target.open("wb") as file:
            while file.write(self._piece(packed_run(run), file.tell() // PIECE_BYTES)) == PIECE_BYTES:
                if file.tell() > MOST_BYTES:
                    raise OSError(f"they are larger than {MOST_BYTES // 2**30} GiB")

    def _piece(self, archive: Path, number: int) -> bytes:
        read = f"dd if={archive} bs={PIECE_BYTES} skip={number} count=1 status=none"
        try:
            done = run_command(self._action, f"test -r {archive} && {read} | base64 -w0")
            if done["rc"] == 0:
                return base64.b64decode(done["stdout"], validate=True)
        except AnsibleError as error:
            raise OSError(printable(error, 500)) from None
        except ValueError:
            pass
        raise OSError("it sent no archive")

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        run_command(self._action, f"rm {packed_run(run)}; touch {run_dir(run) / 'collected'}")
