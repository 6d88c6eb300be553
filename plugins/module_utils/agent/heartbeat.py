# Copyright: Foundation Testbed contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Show the controller that the standing agent is working and not frozen; end an agent that is."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from pathlib import Path

BEAT, BEAT_EVERY_S = b"\0", 0.5


@contextlib.contextmanager
def beating() -> Iterator[None]:
    """Write `BEAT` to standard error while the block runs. Unlike a thread, a timer is safe with fork."""
    signal.signal(signal.SIGALRM, _beat)
    signal.setitimer(signal.ITIMER_REAL, BEAT_EVERY_S, BEAT_EVERY_S)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def _beat(_number: int, _frame: object) -> None:
    with contextlib.suppress(OSError):  # the task goes on without the controller
        os.write(2, BEAT)


def end_frozen(pid: int) -> None:
    """Kill the standing agent that this one replaces: on waking, that one would run its last request."""
    with contextlib.suppress(OSError):
        own, other = (Path(f"/proc/{each}/cmdline").read_bytes() for each in (os.getpid(), pid))
        if pid != os.getpid() and other == own:
            os.kill(pid, signal.SIGKILL)
