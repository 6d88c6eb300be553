# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Let the labs of a campaign take turns at work that would fill the machine, such as booting all hosts."""

from __future__ import annotations

import contextlib
import fcntl
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path

PROCESSORS_PER_TURN = 2
POLL_S = 0.1


@contextlib.contextmanager
def taking_turn(folder: Path, interrupted: Callable[[], bool]) -> Iterator[bool]:
    """Wait for a turn, and yield whether it came before an interrupt. A process that dies gives it up."""
    count = max(len(os.sched_getaffinity(0)) // PROCESSORS_PER_TURN, 1)
    folder.mkdir(parents=True, exist_ok=True)
    with contextlib.ExitStack() as stack:
        locks = [stack.enter_context((folder / f"turn-{number}").open("w")) for number in range(count)]
        while not any(try_to_lock(lock.fileno()) for lock in locks):
            if interrupted():
                yield False
                return
            time.sleep(POLL_S)
        yield True


def try_to_lock(descriptor: int) -> bool:
    """Lock a file, unless another process has; returns whether the caller may go on."""
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except OSError as error:  # some network file systems have no such locks
        return not isinstance(error, BlockingIOError)
    return True
