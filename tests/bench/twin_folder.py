# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the `testbed` command in the folder of a twin."""

from __future__ import annotations

import contextlib
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Self

from ansible_collections.foundation.testbed.plugins.plugin_utils.project import command
from ansible_collections.foundation.testbed.tests.bench.overhead import PROGRAMS, ROOT


class TwinFolder:
    """A twin in a `folder`, under the testbed of a `checkout`."""

    def __init__(self, folder: Path, checkout: Path = ROOT):
        self.folder = folder
        self._python = checkout / PROGRAMS / "python"
        collections = str(checkout / ".collections")
        self._environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": collections, "PYTHONPATH": collections}

    def start(self, *arguments: str) -> subprocess.Popen[bytes]:
        """Start a command, whose output goes to a log."""
        with (self.folder / "bench.log").open("a", encoding="utf-8") as log:
            return subprocess.Popen(
                [self._python, "-m", command.__name__, *arguments],
                cwd=self.folder,
                env=self._environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def call(self, name: str, *arguments: str) -> None:
        """Run a command that must succeed."""
        self._require_status(name, self.start(name, *arguments).wait(), (0,))

    def up(self) -> None:
        """Create and deploy the twin."""
        self.call("up")

    @contextlib.contextmanager
    def running(self) -> Iterator[Self]:
        """Keep the twin up."""
        try:
            self.up()
            yield self
        finally:
            self.call("down")

    def _require_status(self, name: str, status: int, allowed: tuple[int, ...]) -> None:
        if status not in allowed:
            output = (self.folder / "bench.log").read_text(encoding="utf-8")
            raise SystemExit(f"{name}: exit status {status}\n{output[-2000:]}")
