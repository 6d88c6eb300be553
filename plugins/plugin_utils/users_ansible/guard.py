# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run a command, and kill it with all its processes at a time limit, at SIGTERM, or when the parent dies.

Each worker of Ansible has a session of its own, so killing a process group would leave its task running.
This file is started as a script, so it imports only the standard library.
Usage: guard.py TERMS_AS_JSON COMMAND...
"""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

KILLED = 128 + signal.SIGKILL
HEED_EVERY_S = 0.05


def _parents() -> dict[int, int]:
    """Return the parent of each process."""
    if not Path("/proc/self/stat").exists():
        table = subprocess.check_output(["ps", "-A", "-o", "pid=", "-o", "ppid="], text=True)
        return {int(pid): int(parent) for pid, parent in map(str.split, table.splitlines())}
    parents = {}
    for folder in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):  # it has just ended
            parents[int(folder.name)] = int((folder / "stat").read_bytes().rpartition(b")")[2].split()[1])
    return parents


def _send(number: int, pids: set[int]) -> None:
    for pid in pids:
        with contextlib.suppress(OSError):
            os.kill(pid, number)


def kill_tree(root: int) -> None:
    """Kill a process and its descendants. All are stopped first, so that none starts another."""
    stopped: set[int] = set()
    found = {root}
    while found:
        _send(signal.SIGSTOP, found)
        stopped |= found
        found = {pid for pid, parent in _parents().items() if parent in stopped} - stopped
    _send(signal.SIGKILL, stopped)


def main(command: Sequence[str], parent: int, limit_s: float, identity: dict[str, Any]) -> int:
    """Run the command as the user in `identity`, and return its exit status."""
    signals: list[int] = []
    signal.signal(signal.SIGTERM, lambda number, _frame: signals.append(number))
    deadline_s = time.monotonic() + limit_s
    with subprocess.Popen(command, **identity) as child:
        while child.poll() is None:
            if signals or os.getppid() != parent or time.monotonic() >= deadline_s:
                kill_tree(child.pid)
                return KILLED
            time.sleep(HEED_EVERY_S)
    return child.returncode


if __name__ == "__main__":
    sys.exit(main(sys.argv[2:], **json.loads(sys.argv[1])))
