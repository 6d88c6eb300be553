# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A host that is reached by one command for each request, over an action plugin's connection."""

from __future__ import annotations

import contextlib
import resource
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleConnectionFailure, AnsibleError

from ...module_utils.paths import packed_run, run_dir
from ..engine.answers import Answer
from ..engine.hosts import ANSWER_S, Host, Settings
from ..records.node_archive import MOST_BYTES
from .node_clock import measure_clock
from .node_task import ask_agent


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
        """Copy the packed records of a run to a file."""
        archive, connection = packed_run(run), self._action._connection
        try:
            if connection.become is not None:  # files are fetched as the login user
                self._action._low_level_execute_command(f'[ -z "$SUDO_UID" ] || chown "$SUDO_UID" {archive}')
            with file_size_limit(MOST_BYTES):
                connection.fetch_file(str(archive), str(target))
        except AnsibleError as error:
            raise OSError(str(error)) from None

    def forget(self, run: str) -> None:
        """Remove the packed records of a run."""
        self._action._low_level_execute_command(f"rm {packed_run(run)}; touch {run_dir(run) / 'collected'}")


@contextlib.contextmanager
def file_size_limit(size: int) -> Iterator[None]:
    """Limit files to `size` bytes, including those written by child processes such as sftp."""
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (size, before[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
