# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take this node's steps of a reset. A reset that has begun is finished, even if the controller dies."""

from __future__ import annotations

import contextlib
import os
import subprocess
from typing import Optional

from .claim import NodeBusy, claimed
from .heal import heal
from .problems import TaskFailed

COMMAND_S = 300.0

Command = list[str]
_LEFT: list[Command] = []
"""The commands that are left of a reset, in the standing agent that began it."""


def require_free(run: str, previous: Optional[str]) -> None:
    """Raise Locked, or NodeBusy if any run but the `previous` one is active; that one is ended."""
    _LEFT.clear()  # of a reset that has failed on another node
    with contextlib.suppress(NodeBusy), claimed(run):
        return
    if previous:
        heal(previous)
    with claimed(run):
        return


def take_step(command: Command, rest: list[Command]) -> None:
    """Run one command, and remember the rest; raises TaskFailed."""
    _LEFT.clear()
    _run(command)
    _LEFT.extend(rest)


def finish() -> None:
    """Run what is left of a reset, so that no server stays stopped."""
    with contextlib.suppress(TaskFailed):
        while _LEFT:
            _run(_LEFT.pop(0))


def _run(command: Command) -> None:
    words = [os.path.expanduser(os.path.expandvars(word)) for word in command]  # noqa: PTH111  # as Ansible
    try:
        done = subprocess.run(words, capture_output=True, errors="replace", timeout=COMMAND_S, check=False)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise TaskFailed(str(error)) from None
    if done.returncode:
        raise TaskFailed(f"`{' '.join(command)}` ended with status {done.returncode}: {done.stderr[-300:]}")
