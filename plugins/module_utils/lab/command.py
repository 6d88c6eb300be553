# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run commands on the hypervisor."""

from __future__ import annotations

import subprocess
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any, Optional, TypeVar

from ..linux.tools import add_system_tools

Item = TypeVar("Item")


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
    done = attempt(argv, " ".join(argv), timeout_s, input=stdin, preexec_fn=preexec)
    if done.returncode != 0:
        words = (done.stderr.strip() or done.stdout.strip()).splitlines()[-8:]
        raise CommandFailed(argv, done.returncode, " | ".join(words))
    return done.stdout


def attempt(argv: Sequence[str], title: str, timeout_s: float, **options: Any) -> CompletedProcess[str]:
    """Run a command that may fail; raises LabError if it is missing or takes too long.

    `title` names it in that error, and `options` are those of `subprocess.run`.
    """
    try:
        return subprocess.run(
            list(argv), capture_output=True, errors="replace", check=False, timeout=timeout_s, **options
        )
    except FileNotFoundError:
        raise LabError(f"the command {argv[0]!r} is not installed") from None
    except subprocess.TimeoutExpired:
        raise LabError(f"{title}: did not finish within {timeout_s:g} s") from None


def on_each(work: Callable[[Item], object], items: Iterable[Item], threads: int = 8) -> None:
    """Call `work` for all items in parallel; raises the first error once all have finished."""
    with ThreadPoolExecutor(threads) as pool:
        for done in [pool.submit(work, item) for item in items]:
            done.result()


def remove_tree(path: Path) -> None:
    """Remove a file or a folder, if it exists, but nothing that is mounted in it; raises LabError."""
    run(["rm", "--recursive", "--force", "--one-file-system", "--", str(path)])
