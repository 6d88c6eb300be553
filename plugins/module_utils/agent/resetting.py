# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Take this node's steps of a reset. A reset that has begun is finished, even if the controller dies."""

from __future__ import annotations

import contextlib
import os
from typing import Optional, Union

from ..checks.executing import run_step
from .claim import NodeBusy, claimed
from .heal import heal
from .problems import TaskFailed

COMMAND_S = 300.0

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


def take_step(command: Step, rest: list[Step]) -> None:
    """Run one command, and remember the rest; raises TaskFailed."""
    _LEFT.clear()
    _run(command)
    _LEFT.extend(rest)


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
