# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a command or a playbook, and end it if its time is up.

Both write to the output of this process, which has no other children.
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any

from ...module_utils.linux.processes import everyone, matching, parent_of, send
from .job import GRACE_S

LOOK_EVERY_S = 0.5
KILLED = 254


class Ending:
    """Ends the children of this process once `due`: first as Ctrl-C does, so that they can clean up."""

    def __init__(self, due: Callable[[], object]):
        self._due = due
        self._signals = [(GRACE_S - 20, signal.SIGTERM), (0.0, signal.SIGINT)]
        self._since_s = 0.0

    def must_be_killed(self) -> bool:
        """Send the next signal if it is time; returns whether they had no effect."""
        if not self._due():
            return False
        self._since_s = self._since_s or time.monotonic()
        waited_s = time.monotonic() - self._since_s
        while self._signals and waited_s >= self._signals[-1][0]:
            _signal_children(self._signals.pop()[1])
        return waited_s >= GRACE_S


def _signal_children(number: int) -> None:
    for pid in everyone():
        if parent_of(pid) == os.getpid():
            _signal_group(pid, number)


def _signal_group(leader: int, number: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(leader, number)


def run_command(command: Sequence[str], due: Callable[[], object]) -> int:
    """Run a command and return its exit status. It is ended if this process dies, and leaves no process."""
    ending = Ending(due)
    process = subprocess.Popen(
        ["setpriv", "--pdeathsig", "TERM", *command], stdin=subprocess.DEVNULL, start_new_session=True
    )
    while process.returncode is None:
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(LOOK_EVERY_S)
        if process.returncode is not None or ending.must_be_killed():
            _signal_group(process.pid, signal.SIGKILL)
    return process.returncode


def run_playbook(
    playbook: Path, inventory: str, variables: Mapping[str, Any], due: Callable[[], object]
) -> int:
    """Run a playbook and return its exit status, or KILLED if a signal has ended it."""
    command = ["ansible-playbook", "-i", inventory, "-e", json.dumps(dict(variables)), str(playbook)]
    status = run_command(command, due)
    return KILLED if status < 0 else status


def end_playbooks(inventory: str) -> None:
    """Kill every playbook that still runs on an inventory, with its workers."""
    for process in matching(rf"ansible-playbook -i {re.escape(inventory)} "):
        send(process, signal.SIGKILL)
