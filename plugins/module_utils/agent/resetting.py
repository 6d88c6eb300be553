# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take this node's steps of a reset. A reset that has begun is finished, even if the controller dies."""

from __future__ import annotations

import contextlib
import os
import resource
import subprocess
from pathlib import Path
from typing import Optional, Union

from ..checks.executing import run_step
from ..linux import service_units
from ..paths import STATE
from .claim import NodeBusy, claimed
from .heal import heal
from .problems import TaskFailed

COMMAND_S = 300.0
IO_ACCOUNTING = Path("/proc/self/io")
"""Exists if the kernel counts what each process writes."""

Step = Union[list[str], dict[str, list[str]]]
"""Words in which `$NAME` and `~` are expanded, as by Ansible; or exact ones, as `{"argv": words}`."""
_LEFT: list[Step] = []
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


def take_step(command: Step, rest: list[Step]) -> bool:
    """Run one command, and remember the rest; raises TaskFailed.

    Returns whether the command may have written to a file. A server that it starts through systemd is no
    child of it, and does not count.
    """
    _LEFT.clear()
    before = _blocks_written_by_children()
    _run(command)
    _LEFT.extend(rest)
    return _blocks_written_by_children() > before or not IO_ACCOUNTING.exists()


def _blocks_written_by_children() -> int:
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_oublock


def sync_if_stopped(units: list[str]) -> bool:
    """Sync the node's disk if none of these units runs or is about to; returns whether it did."""
    states = service_units.show(units)
    if not states or any(state.wanted or state.job for state in states):
        return False
    return subprocess.run(["sync", "--file-system", str(STATE)], check=False).returncode == 0


def finish() -> None:
    """Run what is left of a reset, so that no server stays stopped."""
    with contextlib.suppress(TaskFailed):
        while _LEFT:
            _run(_LEFT.pop(0))


def _run(step: Step) -> None:
    if isinstance(step, dict):
        words = written = step["argv"]
    else:
        written = step
        words = [os.path.expanduser(os.path.expandvars(word)) for word in step]  # noqa: PTH111
    ended = run_step(words, COMMAND_S)
    if ended.status is None:
        raise TaskFailed(f"`{' '.join(written)}`: {ended.words}")
    if ended.status:
        raise TaskFailed(f"`{' '.join(written)}` ended with status {ended.status}: {ended.errors[-300:]}")
