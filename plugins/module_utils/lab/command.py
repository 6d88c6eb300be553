# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run commands on the hypervisor, and wait for conditions."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Optional, TypeVar

from ..linux.tools import add_system_tools

Result = TypeVar("Result")


class LabError(Exception):
    """An operation on the hypervisor failed; the message is meant for the user."""


class CommandFailed(LabError):
    """A command has ended with an exit status other than 0; `output` are its last lines."""

    def __init__(self, argv: Sequence[str], status: int, output: str):
        super().__init__(argv, status, output)
        self.argv = argv
        self.status = status
        self.output = output

    def __str__(self) -> str:
        return f"{' '.join(self.argv)}: exit status {self.status}: {self.output}"


def run(
    argv: Sequence[str],
    stdin: Optional[str] = None,
    timeout_s: float = 600.0,
    preexec: Optional[Callable[[], None]] = None,
) -> str:
    """Run a command and return its output; raises LabError if it fails or takes too long.

    `preexec` is called in the new process before it becomes the command.
    """
    add_system_tools()
    try:
        done = subprocess.run(
            list(argv),
            input=stdin,
            capture_output=True,
            text=True,
            check=False,
            timeout=timeout_s,
            errors="replace",
            preexec_fn=preexec,
        )
    except FileNotFoundError:
        raise LabError(f"the command {argv[0]!r} is not installed") from None
    except subprocess.TimeoutExpired:
        raise LabError(f"{' '.join(argv)}: did not finish within {timeout_s:g} s") from None
    if done.returncode != 0:
        words = (done.stderr.strip() or done.stdout.strip()).splitlines()[-8:]
        raise CommandFailed(argv, done.returncode, " | ".join(words))
    return done.stdout


def wait_until(
    condition: Callable[[], Optional[Result]], timeout_s: float, interval_s: float = 0.05
) -> Optional[Result]:
    """Return the first truthy value of `condition`, or None once `timeout_s` has passed."""
    deadline = time.monotonic() + timeout_s
    while True:
        result = condition()
        if result or time.monotonic() >= deadline:
            return result or None
        time.sleep(interval_s)
